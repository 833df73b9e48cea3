"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"48b15c81ba9a2ded"
