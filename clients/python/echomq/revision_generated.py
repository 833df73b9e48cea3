"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"4ef7ee833cb821cc"
