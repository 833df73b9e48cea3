"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"e53fd5d1812e8e45"
