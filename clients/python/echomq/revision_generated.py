"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"ae2e5c55b5b33381"
