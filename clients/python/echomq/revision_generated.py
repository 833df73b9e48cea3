"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"ea9d6439bb9f63f2"
