"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"5247378efbb2d16b"
