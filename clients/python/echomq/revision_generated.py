"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"8d7b084ddcdfc27d"
