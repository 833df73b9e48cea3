"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"9a710021b38fc5f1"
