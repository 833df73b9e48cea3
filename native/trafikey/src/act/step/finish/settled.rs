// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! The working state of the acknowledgements in one `TURN`.

use crate::runtime::*;
use crate::act::step::finish::retention::{Terms, plain_terms};

/// The results of a call's acknowledgements.
pub struct Settled<'a> {
    /// Zero-based position and verdict of each unexpected outcome.
    pub exceptions: List<'a, Value<'a>>,
    /// The jobs that this operation scheduled.
    pub scheduled: List<'a, Text<'a>>,
    /// The number of acknowledgements processed.
    pub count: Cell<i64>,
    /// Whether this call rate-limited the queue.
    pub rested: Cell<bool>,
    /// The retention policy; `false` for the default, which deletes completed jobs and keeps dead ones.
    pub terms: Cell<Option<&'a Terms<'a>>>,
    /// Whether there are event subscribers.
    pub audience: i64,
    /// How many jobs the worker asks to prefetch; -1 without a `p` run.
    pub ahead: Cell<i64>,
    /// The number of stalls from which a claim is reserved; 0 for never.
    pub suspect_at: Cell<i64>,
    pub here: Here<'a>,
}

/// Records an unexpected outcome.
pub fn except<'a>(settled: &'a Settled<'a>, position: i64, verdict: Text<'a>) {
    let exceptions: List<'a, Value<'a>> = settled.exceptions;
    exceptions.push(Value::from(position));
    exceptions.push(Value::from(verdict));
}

/// The default policy for a turn.
#[cold]
pub fn default_terms<'a>(s: &Server<'a>, settled: &'a Settled<'a>) -> &'a Terms<'a> {
    let terms: &'a Terms<'a> = plain_terms(s);
    terms.audience.set(settled.audience);
    terms.wakes.set(false);
    return terms;
}