"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"9e61d9cd8ccf5912"
