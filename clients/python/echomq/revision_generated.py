"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"155f049e5a304181"
