"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"962b6209fbbf2c01"
