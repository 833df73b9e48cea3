"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"fb41ac99242a1368"
