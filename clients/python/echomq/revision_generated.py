"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"f3bae638f8afed9a"
