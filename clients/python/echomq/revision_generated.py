"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"57e0dedad4226ac4"
