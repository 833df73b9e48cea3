"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"0a08dc3d37189388"
