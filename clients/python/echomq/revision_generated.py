"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"299bc4d9865c1dd1"
