"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"43d451379ccaf18a"
