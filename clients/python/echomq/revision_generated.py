"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"ce91d94fe5443114"
