"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"7daf246599ff6cba"
