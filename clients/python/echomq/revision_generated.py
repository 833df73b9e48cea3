"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"2807ba6f7d8c1a6d"
