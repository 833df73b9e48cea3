"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"f5103a4808dac09f"
