"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"e51376b7b7abe581"
