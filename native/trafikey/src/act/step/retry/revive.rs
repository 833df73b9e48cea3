// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! Requeues a dead job and resets its retry count.
//!
//! A parent that failed while waiting resumes waiting for unfinished children; failed children count as finished. A
//! child becomes unfinished again for a parent in the same queue. `attempts` is the fencing token and must not repeat,
//! so earlier attempts are added to `deferred` instead. `retried_after` lets readers subtract them. The history stays.

use crate::runtime::*;
use crate::act::step::bulk::{write_pairs};
use crate::act::step::claim::waiting::{place_ready, read_place};
use crate::act::step::flow::open_children::{count_open};
use crate::act::step::flow::parent::{open_in};
use crate::act::step::flow::parent_links::{queue_of};

/// Marks a child as unfinished again, if its parent is in the same queue.
#[cold]
pub fn reopen_child<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, parent: Text<'a>) -> Act<()> {
    let own: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"parent_queue")), Arg::Word(text!(b"parent_as"))])?;
    let is_near: bool = own.pick(0).is_none() || own.pick(0) == Some(text!(b"")) || own.pick(0) == Some(queue_of(base));
    if !is_near || !s.branded(parent) {
        return Ok(());
    }
    s.hdel(&[Arg::Text(s.concat(&[base, text!(b"job:"), parent, text!(b":failed")])), Arg::Text(if own.pick(1).is_none() { id } else { own.pick(1).unwrap() })])?;
    Ok(())
}

/// Counts a parent's failed children as finished, keeping their errors. Returns the number still unfinished.
pub fn accept_failures<'a>(s: &Server<'a>, row: Text<'a>) -> Act<i64> {
    let failed: List<'a, Text<'a>> = s.hgetall(&[Arg::Text(s.concat(&[row, text!(b":failed")]))])?;
    write_pairs(s, s.concat(&[row, text!(b":unsuccessful")]), failed)?;
    s.del(&[Arg::Text(s.concat(&[row, text!(b":failed")]))])?;
    let mut left: i64 = i64::max(0, open_in(s, s.get(&[Arg::Text(s.concat(&[row, text!(b":dependencies")]))])?)? - failed.len() / 2);
    // Some may have failed before they were registered.
    if s.exists(&[Arg::Text(s.concat(&[row, text!(b":children")]))])? == 1 {
        left = count_open(s, row)?;
    }
    s.set(&[Arg::Text(s.concat(&[row, text!(b":dependencies")])), Arg::Int(left)])?;
    return Ok(left);
}

/// Type-checks the keys that `acceptFailures` writes.
pub fn read_failures<'a>(s: &Server<'a>, base: Text<'a>, row: Text<'a>) -> Act<()> {
    s.hlen(&[Arg::Text(s.concat(&[row, text!(b":failed")]))])?;
    s.hlen(&[Arg::Text(s.concat(&[row, text!(b":unsuccessful")]))])?;
    s.hlen(&[Arg::Text(s.concat(&[row, text!(b":processed")]))])?;
    s.hlen(&[Arg::Text(s.concat(&[row, text!(b":children")]))])?;
    s.get(&[Arg::Text(s.concat(&[row, text!(b":dependencies")]))])?;
    s.zcard(&[Arg::Text(s.concat(&[base, text!(b"awaiting")]))])?;
    Ok(())
}

/// Resumes a failed parent's wait if it has unfinished children. Returns whether it did.
#[cold]
pub fn await_again<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>) -> Act<bool> {
    let row: Text<'a> = s.concat(&[base, text!(b"job:"), id]);
    s.hdel(&[Arg::Text(row), Arg::Word(text!(b"failed_child"))])?;
    s.zrem(&[Arg::Text(s.concat(&[base, text!(b"ttl")])), Arg::Text(id)])?;
    if accept_failures(s, row)? == 0 {
        return Ok(false);
    }
    s.hset(&[Arg::Text(row), Arg::Word(text!(b"state")), Arg::Word(text!(b"awaiting_children"))])?;
    s.zadd(&[Arg::Text(s.concat(&[base, text!(b"awaiting")])), Arg::Int(s.now()), Arg::Text(id)])?;
    return Ok(true);
}

/// Type-checks the keys needed to revive a child, or a parent that failed while waiting.
#[cold]
pub fn read_family<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, parent: Option<Text<'a>>, is_parent: bool) -> Act<()> {
    if is_parent {
        read_failures(s, base, s.concat(&[base, text!(b"job:"), id]))?;
    }
    if parent.is_some() && s.branded(parent.unwrap()) {
        s.hlen(&[Arg::Text(s.concat(&[base, text!(b"job:"), parent.unwrap(), text!(b":failed")]))])?;
    }
    s.zcard(&[Arg::Text(s.concat(&[base, text!(b"ttl")]))])?;
    Ok(())
}

/// Revives a member of `dead`, whose hash must exist. `fields` are its `attempts`, `group`, `priority`, `state`,
/// `parent` and `failed_child`.
pub fn revive_dead<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, fields: List<'a, Option<Text<'a>>>) -> Act<()> {
    let row: Text<'a> = s.concat(&[base, text!(b"job:"), id]);
    let attempts: Option<Text<'a>> = fields.pick(0);
    read_place(s, base, fields.pick(1))?;
    s.zcard(&[Arg::Text(s.concat(&[base, text!(b"expiry")]))])?;
    let parent: Option<Text<'a>> = fields.pick(4);
    let is_parent: bool = fields.pick(5).is_some();
    if is_parent || parent.is_some() {
        read_family(s, base, id, parent, is_parent)?;
    }
    s.zrem(&[Arg::Text(s.concat(&[base, text!(b"dead")])), Arg::Text(id)])?;
    s.zrem(&[Arg::Text(s.concat(&[base, text!(b"expiry")])), Arg::Text(id)])?;
    s.hdel(&[Arg::Text(row), Arg::Word(text!(b"last_error")), Arg::Word(text!(b"stalled")), Arg::Word(text!(b"cancel")), Arg::Word(text!(b"owner")), Arg::Word(text!(b"finished_at"))])?;
    if attempts.is_some() {
        s.hset(&[Arg::Text(row), Arg::Word(text!(b"state")), Arg::Word(text!(b"pending")), Arg::Word(text!(b"deferred")), Arg::Text(attempts.unwrap())])?;
    }
    if attempts.is_some() && s.hdel(&[Arg::Text(row), Arg::Word(text!(b"started_at"))])? == 1 {
        s.hset(&[Arg::Text(row), Arg::Word(text!(b"retried_after")), Arg::Text(attempts.unwrap())])?;
    }
    if attempts == Some(text!(b"0")) {
        s.hdel(&[Arg::Text(row), Arg::Word(text!(b"deferred"))])?;
    }
    if parent.is_some() {
        reopen_child(s, base, id, parent.unwrap())?;
    }
    if !is_parent || !(await_again(s, base, id)?) {
        place_ready(s, base, id, fields.pick(1), fields.pick(2))?;
    }
    Ok(())
}