"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"985bd462f25e806f"
