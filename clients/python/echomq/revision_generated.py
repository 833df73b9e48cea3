"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"60d96cdcfc1f0c13"
