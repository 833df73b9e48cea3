// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

pub mod lane;
pub mod lane_claim;
pub mod lane_index;
pub mod lane_release;
pub mod lane_scan;
pub mod round_robin;
