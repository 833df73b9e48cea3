"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"0bbc100c1b291c7f"
