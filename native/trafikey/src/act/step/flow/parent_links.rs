// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! Reads a job's parents and signals them.
//!
//! The job hash names the first parent (`parent`, `parent_queue`, `parent_policy`), and `job:<id>:parents` the rest. A
//! job without `parent` has none. A first parent in the same queue is updated atomically (step/flow/parent.ts). Others
//! are signalled through `flow:outbox`, because no operation touches two queues.
//!
//! A substitute for a deduplicated child uses that child's ID, stored in `parent_as` or after the parent's ID in
//! `parents`. Filling an empty outbox is announced on `control` before the first write, so a missing channel permission
//! loses nothing.

use crate::runtime::*;

/// Failure policies. Only the parent knows the last two; signals carry `id` for them.
pub const FAIL_PARENT: Text<'static> = text!(b"fp");

pub const IGNORE: Text<'static> = text!(b"id");

pub const CONTINUE: Text<'static> = text!(b"co");

pub const FORGET: Text<'static> = text!(b"rm");

/// Maximum additional parents per job.
pub const PARENTS_MAX: i64 = 1000;

/// The error for too many parents.
pub const PARENTS_FULL: Text<'static> = text!(b"EMQFULL parents of a job");

/// The parents to notify when a job finishes.
pub struct ParentLinks<'a> {
    /// The same-queue parent that is updated directly; empty for none.
    pub parent: Text<'a>,
    /// The child ID registered with that parent, and the failure policy: `fp` or `id`.
    pub child: Text<'a>,
    pub policy: Text<'a>,
    /// Parents notified by signal, as repeated (queue, parent ID, child ID, policy).
    pub far: List<'a, Text<'a>>,
    pub here: Here<'a>,
}

/// Extracts the queue name from a base key.
pub fn queue_of<'a>(base: Text<'a>) -> Text<'a> {
    return base.slice(5, -2);
}

/// The policy that a signal carries: `fp`, or `id` for all others.
pub fn policy_of<'a>(word: Option<Text<'a>>) -> Text<'a> {
    return if word == Some(text!(b"id")) { IGNORE } else { FAIL_PARENT };
}

/// Reads a job's parents. With `near`, a first parent in the same queue is updated directly.
#[cold]
pub fn read_parent_links<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, parent: Text<'a>, near: bool) -> Act<&'a ParentLinks<'a>> {
    let row: Text<'a> = s.concat(&[base, text!(b"job:"), id]);
    let own: Text<'a> = queue_of(base);
    let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(row), Arg::Word(text!(b"parent_queue")), Arg::Word(text!(b"parent_policy")), Arg::Word(text!(b"parent_as"))])?;
    let further: List<'a, Text<'a>> = s.hgetall(&[Arg::Text(s.concat(&[row, text!(b":parents")]))])?;
    let far: List<'a, Text<'a>> = s.list::<Text<'a>>(&[]);
    let child: Text<'a> = if fields.pick(2).is_none() { id } else { fields.pick(2).unwrap() };
    let policy: Text<'a> = policy_of(fields.pick(1));
    let queue: Text<'a> = if fields.pick(0).is_none() || fields.pick(0) == Some(text!(b"")) { own } else { fields.pick(0).unwrap() };
    let is_near: bool = near && queue == own;
    if s.branded(parent) && parent != id && !is_near {
        far.set(0, queue);
        far.set(1, parent);
        far.set(2, child);
        far.set(3, policy);
    }
    let stop: i64 = further.len();
    {
        let mut i: i64 = 0;
        while i < stop {
            let field: Text<'a> = further.get(i);
            let value: Text<'a> = further.get(i + 1);
            let at: i64 = far.len();
            far.set(at, if value.len() > 3 { value.from(3) } else { own });
            far.set(at + 1, field.slice(0, 14));
            far.set(at + 2, if field.len() > 14 { field.from(15) } else { id });
            far.set(at + 3, policy_of(Some(value.slice(0, 2))));
            i += 2;
        }
    }
    return Ok(s.make(ParentLinks { parent: if is_near && s.branded(parent) && parent != id { parent } else { text!(b"") }, child: child, policy: policy, far: far, here: Here::new() }));
}

/// Tracks a call's notifications to avoid duplicates.
pub struct Notified<'a> {
    /// Whether the outbox relay was notified.
    pub outbox: Cell<bool>,
    /// By `p:<id>`: whether this call already decided the parent's outcome, which later children cannot change.
    pub decided: Dict<'a, bool>,
    /// By `p:<id>`: whether the parent's keys were type-checked.
    pub read: Dict<'a, bool>,
    pub here: Here<'a>,
}

/// Creates an empty tracker.
pub fn start_notified<'a>(s: &Server<'a>) -> &'a Notified<'a> {
    return s.make(Notified { outbox: Cell::new(false), decided: s.dict(), read: s.dict(), here: Here::new() });
}

/// Announces, once, that an empty outbox is about to be filled. Call before the first write.
#[cold]
pub fn call_deliverer<'a>(s: &Server<'a>, base: Text<'a>, notified: &'a Notified<'a>) -> Act<()> {
    if notified.outbox.get() {
        return Ok(());
    }
    notified.outbox.set(true);
    if s.llen(&[Arg::Text(s.concat(&[base, text!(b"flow:outbox")]))])? == 0 {
        s.publish(&[Arg::Text(s.concat(&[base, text!(b"control")])), Arg::Word(text!(b"f"))])?;
    }
    Ok(())
}

/// Writes completion signals to the outbox. `result` is `false` for none.
#[cold]
pub fn signal_done<'a>(s: &Server<'a>, base: Text<'a>, links: &'a ParentLinks<'a>, result: Option<Text<'a>>) -> Act<()> {
    let far: List<'a, Text<'a>> = links.far;
    let stop: i64 = far.len();
    {
        let mut i: i64 = 0;
        while i < stop {
            let signalled: Text<'a> = if result.is_none() { far.get(i + 2) } else { result.unwrap() };
            s.rpush(&[Arg::Text(s.concat(&[base, text!(b"flow:outbox")])), Arg::Text(s.concat(&[far.get(i), text!(b"\x00"), far.get(i + 1), text!(b"\x00"), far.get(i + 2), text!(b"\x00"), signalled]))])?;
            i += 4;
        }
    }
    Ok(())
}

/// Writes failure signals to the outbox. A removal is ignored under any policy.
#[cold]
pub fn signal_failed<'a>(s: &Server<'a>, base: Text<'a>, links: &'a ParentLinks<'a>, error: Text<'a>, is_removed: bool) -> Act<()> {
    let far: List<'a, Text<'a>> = links.far;
    let stop: i64 = far.len();
    {
        let mut i: i64 = 0;
        while i < stop {
            let policy: Text<'a> = if is_removed { IGNORE } else { far.get(i + 3) };
            let head: Text<'a> = s.concat(&[text!(b"\x00fail\x00"), far.get(i), text!(b"\x00"), far.get(i + 1), text!(b"\x00"), far.get(i + 2)]);
            s.rpush(&[Arg::Text(s.concat(&[base, text!(b"flow:outbox")])), Arg::Text(s.concat(&[head, text!(b"\x00"), policy, text!(b"\x00"), error]))])?;
            i += 4;
        }
    }
    Ok(())
}