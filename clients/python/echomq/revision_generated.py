"""A digest of all transitions. Generated from lua/ by `npm run generate`. Do not edit."""

REVISION = b"6c60d038bbc10454"
