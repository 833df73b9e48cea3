"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"8bd58bcc5de07c13"
