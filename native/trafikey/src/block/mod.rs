//! Blocking claims: a claim command followed by `BLOCK <ms>`.
//!
//! The operation first runs normally. If it claims nothing, the client blocks. It is retried for the longest-waiting
//! client when the queue changes or the reported due time arrives. Blocked clients cost nothing until then: they
//! neither poll nor pop from `wake`.
//!
//! - Keyspace notifications report changes from any client (`changes.rs`).
//! - Each client blocks on its own nonexistent key, prefixed with the queue's base key. It shares the queue's hash
//!   slot, so the server redirects the client if the slot moves or the node becomes a replica. Signalling the key
//!   retries the claim after the current operation, script or transaction ends (`wake.rs`).
//! - One client per queue is woken at a time. If it claims a job, it wakes the next. Otherwise it stays blocked, and
//!   the first client waiting for the other kind of work is woken.

mod changes;
mod waiters;
mod wake;

pub use changes::begin;
pub use waiters::Kind;
pub use wake::{Call, run_or_block};

use crate::dispatch::CommandSpec;
use crate::keyspace;
use crate::runtime::{Text, Value, whole};

/// The keyword that precedes the timeout.
const BLOCK: &[u8] = b"BLOCK";

/// The longest wait: 24 days.
const MS_MAX: i64 = 2_147_483_648;

/// A call's parsed `BLOCK` option.
pub enum Wait<'b, 'a> {
    /// The option is absent.
    No,
    /// The timeout is not an integer in range.
    Unreadable,
    /// The kind of work, the remaining arguments and the timeout in ms. 0 does not block.
    Most(Kind, &'b [Text<'a>], i64),
}

/// Splits a trailing `BLOCK <ms>` from the arguments.
///
/// This is unambiguous: without the option, a valid call's second-to-last argument is a number or an ID.
pub fn split<'b, 'a>(spec: &CommandSpec, keys: &[Text<'a>], args: &'b [Text<'a>]) -> Wait<'b, 'a> {
    let Some(kind) = spec.blocks else {
        return Wait::No;
    };
    let [own @ .., Text(BLOCK), most_ms] = args else {
        return Wait::No;
    };
    if keyspace::is_integer(most_ms.0, 0, MS_MAX) {
        return Wait::Most(kind, own, whole(most_ms.0).unwrap_or(0));
    }
    // An arity error takes precedence.
    let count = own.len() as i64;
    let fits = keys.len() as i64 == spec.keys && (count == spec.args || (spec.has_more && count > spec.args));
    if fits { Wait::Unreadable } else { Wait::No }
}

/// Whether an operation succeeded with nothing to report, so that its client can block.
///
/// `TURN` does not block if it claimed a job, rejected an acknowledgement, found its worker paused or requested no
/// jobs.
fn is_idle(kind: Kind, args: &[Text], value: Value) -> bool {
    match (kind, value) {
        (Kind::Flat, value) => is_empty(value),
        (Kind::Whole, Value::List(parts)) => {
            let is_paused = parts.len() > 4 && parts.get(4) == Value::Int(1);
            args.get(2).is_some_and(|want| want.0 != b"0")
                && is_empty(parts.get(0))
                && is_empty(parts.get(3))
                && !is_paused
        }
        _ => false,
    }
}

fn is_empty(value: Value) -> bool {
    match value {
        Value::List(list) => list.len() == 0,
        Value::Texts(list) => list.len() == 0,
        Value::Ints(list) => list.len() == 0,
        Value::Options(list) => list.len() == 0,
        Value::Lists(list) => list.len() == 0,
        _ => false,
    }
}
