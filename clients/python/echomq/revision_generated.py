"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"0c9bb71bee6ed275"
