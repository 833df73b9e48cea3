"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"0dcc30b535a9f413"
