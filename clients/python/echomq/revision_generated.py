"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"6797a94eb96a52ee"
