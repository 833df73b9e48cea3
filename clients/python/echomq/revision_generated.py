"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"326d029d18063fcc"
