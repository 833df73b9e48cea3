"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"92091fa2e87af064"
