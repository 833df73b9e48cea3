"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"05975b99bc508b05"
