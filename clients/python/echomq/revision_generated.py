"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"6245257107b3574a"
