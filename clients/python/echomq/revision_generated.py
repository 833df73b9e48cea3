"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"0da4618e3c5cb3b8"
