"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"5b590ef6ee8f0e62"
