// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! Notifies workers on the `control` channel.
//!
//! A message is `c` plus the ID of a job to stop, or `w` plus the ID of a paused or resumed worker. It is only a hint:
//! the state is also stored in the job hash or `workers`. It is published before any write, so a missing channel
//! permission changes nothing.

use crate::runtime::*;

/// Notifies workers of a change to `name`.
pub fn notify_workers<'a>(s: &Server<'a>, base: Text<'a>, letter: Text<'a>, name: Text<'a>) -> Act<()> {
    s.publish(&[Arg::Text(s.concat(&[base, text!(b"control")])), Arg::Text(s.concat(&[letter, name]))])?;
    Ok(())
}