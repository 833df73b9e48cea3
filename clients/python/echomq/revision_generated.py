"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"47c6369d6989f574"
