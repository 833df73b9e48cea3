"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"5658f96af6530547"
