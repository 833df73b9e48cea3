"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"bbb48dc8b7f691a1"
