"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"021e7358c111b05a"
