"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"046850cd20ac76f4"
