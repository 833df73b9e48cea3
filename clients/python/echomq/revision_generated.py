"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"63a51ca663650345"
