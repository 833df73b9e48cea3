"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"f32afc165d287dc2"
