// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! Applies a child's outcome to its parent.
//!
//! `:dependencies` counts unfinished children. A child counts once, when it first enters `:processed` or
//! `:unsuccessful`. A child missing from `:children` is recorded but not counted, since it may be registered later.
//! Parents from other implementations lack that key, and all their children count.
//!
//! Only an `awaiting_children` parent is released or failed. A deleted parent is ignored, so its keys are not recreated.
//! The latest outcome wins: a dead child that later completes is removed from the failures.

use crate::runtime::*;
use crate::act::step::bound::{NUMBER_MAX, due_in};
use crate::act::step::claim::waiting::{place_ready, read_place};
use crate::act::step::claim::wake::{push_if_claimable, push_if_head};
use crate::act::step::deduplication::dedup::{Names, read_names, release_names};
use crate::act::step::event::event::{emit_job_event, find_audience};
use crate::act::step::finish::counters::{read_tally};
use crate::act::step::finish::result::{notify_waiters, waited_until};
use crate::act::step::finish::retention::{plain_terms};
use crate::act::step::flow::parent_links::{CONTINUE, FAIL_PARENT, FORGET, IGNORE, Notified, call_deliverer, read_parent_links, signal_failed};
use crate::act::step::retry::dead_letter::{bury};

/// Replaces the policy of a detached child in `:children`.
pub const FORGOTTEN: Text<'static> = text!(b"-");

/// Whether a child entry is detached.
pub fn is_forgotten<'a>(s: &Server<'a>, known: Option<Text<'a>>) -> bool {
    return known.is_some() && s.char(known.unwrap(), 0) == FORGOTTEN;
}

/// The ignored-failure error recorded for a removed child.
pub const REMOVED_ERROR: Text<'static> = text!(b"removed");

/// Parses the unfinished child count; 0 if invalid.
pub fn open_in<'a>(s: &Server<'a>, count: Option<Text<'a>>) -> Act<i64> {
    return Ok(if count.is_some() && s.int(count.unwrap(), 0, NUMBER_MAX) { s.num(count.unwrap())? } else { 0 });
}

/// A failed child's registered policy, or else the signal's.
pub fn policy_for<'a>(known: Option<Text<'a>>, notified: Text<'a>, is_removed: bool) -> Text<'a> {
    let word: Text<'a> = if known.is_none() { notified } else { known.unwrap().slice(0, 2) };
    return if is_removed && word != FORGET { IGNORE } else { word };
}

/// Publishes a parent's failure and type-checks the affected keys.
pub fn read_kill<'a>(s: &Server<'a>, base: Text<'a>, parent: Text<'a>, fields: List<'a, Option<Text<'a>>>, error: Text<'a>, notified: &'a Notified<'a>) -> Act<()> {
    s.zcard(&[Arg::Text(s.concat(&[base, text!(b"dead")]))])?;
    s.zcard(&[Arg::Text(s.concat(&[base, text!(b"ttl")]))])?;
    read_tally(s, base, text!(b"failed"))?;
    read_names(s, base, parent, fields.pick(2), false)?;
    if fields.pick(4).is_some() {
        s.hlen(&[Arg::Text(s.concat(&[base, text!(b"job:"), parent, text!(b":parents")]))])?;
        call_deliverer(s, base, notified)?;
    }
    if waited_until(s, fields.pick(3), 0)? > 0 {
        notify_waiters(s, base, parent)?;
    }
    if find_audience(s, base)? > 0 {
        emit_job_event(s, base, text!(b"dead"), parent, fields.pick(2), s.list(&[text!(b"error"), error]))?;
    }
    Ok(())
}

/// Type-checks the parent's keys and publishes notifications before the first write. `how` is `done`, `failed` or
/// `removed`.
#[cold]
pub fn read_parent<'a>(s: &Server<'a>, base: Text<'a>, parent: Text<'a>, child: Text<'a>, how: Text<'a>, policy: Text<'a>, error: Text<'a>, notified: &'a Notified<'a>) -> Act<()> {
    let row: Text<'a> = s.concat(&[base, text!(b"job:"), parent]);
    // Only a failure can decide the parent's outcome, so other outcomes need just one check.
    if how != text!(b"failed") && notified.read.get(s.concat(&[text!(b"p:"), parent])) == Some(true) {
        return Ok(());
    }
    notified.read.set(s.concat(&[text!(b"p:"), parent]), true);
    let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(row), Arg::Word(text!(b"state")), Arg::Word(text!(b"group")), Arg::Word(text!(b"dedup")), Arg::Word(text!(b"wait")), Arg::Word(text!(b"parent"))])?;
    if fields.pick(0).is_none() {
        return Ok(());
    }
    let known: Option<Text<'a>> = s.hget(&[Arg::Text(s.concat(&[row, text!(b":children")])), Arg::Text(child)])?;
    let is_done: bool = s.hexists(&[Arg::Text(s.concat(&[row, text!(b":processed")])), Arg::Text(child)])? == 1;
    let is_ignored: bool = s.hexists(&[Arg::Text(s.concat(&[row, text!(b":unsuccessful")])), Arg::Text(child)])? == 1;
    let is_failed: bool = s.hexists(&[Arg::Text(s.concat(&[row, text!(b":failed")])), Arg::Text(child)])? == 1;
    s.get(&[Arg::Text(s.concat(&[row, text!(b":dependencies")]))])?;
    if fields.pick(0) != Some(text!(b"awaiting_children")) {
        return Ok(());
    }
    s.zcard(&[Arg::Text(s.concat(&[base, text!(b"awaiting")]))])?;
    s.zcard(&[Arg::Text(s.concat(&[base, text!(b"schedule")]))])?;
    read_place(s, base, fields.pick(1))?;
    if how == text!(b"done") || is_done || is_ignored || is_forgotten(s, known) {
        return Ok(());
    }
    let word: Text<'a> = policy_for(known, policy, how == text!(b"removed"));
    if word != FAIL_PARENT && word != CONTINUE {
        return Ok(());
    }
    if word == FAIL_PARENT && !is_failed && notified.decided.get(s.concat(&[text!(b"p:"), parent])) != Some(true) {
        read_kill(s, base, parent, fields, error, notified)?;
    }
    notified.decided.set(s.concat(&[text!(b"p:"), parent]), true);
    Ok(())
}

/// Removes a parent from the sets where it waits for children.
pub fn stop_awaiting<'a>(s: &Server<'a>, base: Text<'a>, parent: Text<'a>) -> Act<()> {
    s.zrem(&[Arg::Text(s.concat(&[base, text!(b"awaiting")])), Arg::Text(parent)])?;
    s.zrem(&[Arg::Text(s.concat(&[base, text!(b"schedule")])), Arg::Text(parent)])?;
    Ok(())
}

/// The fields needed to release a parent.
pub fn release_fields<'a>(s: &Server<'a>) -> List<'a, Text<'a>> {
    s.list(&[text!(b"state"), text!(b"group"), text!(b"priority"), text!(b"wait_until"), text!(b"attempts"), text!(b"delay")])
}

/// Schedules a parent's own delay, which starts now that its children have finished.
pub fn delay_parent<'a>(s: &Server<'a>, base: Text<'a>, parent: Text<'a>, delay: Text<'a>) -> Act<()> {
    s.hset(&[Arg::Text(s.concat(&[base, text!(b"job:"), parent])), Arg::Word(text!(b"state")), Arg::Word(text!(b"scheduled"))])?;
    s.zadd(&[Arg::Text(s.concat(&[base, text!(b"schedule")])), Arg::Int(due_in(s, s.num(delay)?)), Arg::Text(parent)])?;
    push_if_head(s, base, parent)?;
    Ok(())
}

/// Releases a parent and clears its timeout. A first run may be delayed. With `open`, wakes a worker if the queue is
/// claimable.
pub fn release_parent<'a>(s: &Server<'a>, base: Text<'a>, parent: Text<'a>, fields: List<'a, Option<Text<'a>>>, open: bool) -> Act<()> {
    stop_awaiting(s, base, parent)?;
    let delay: Option<Text<'a>> = fields.pick(5);
    if delay.is_some() && fields.pick(4) == Some(text!(b"0")) && s.int(delay.unwrap(), 1, NUMBER_MAX) {
        delay_parent(s, base, parent, delay.unwrap())?;
        return Ok(());
    }
    if fields.pick(3).is_some() {
        s.hdel(&[Arg::Text(s.concat(&[base, text!(b"job:"), parent])), Arg::Word(text!(b"wait_until"))])?;
    }
    s.hset(&[Arg::Text(s.concat(&[base, text!(b"job:"), parent])), Arg::Word(text!(b"state")), Arg::Word(text!(b"pending"))])?;
    place_ready(s, base, parent, fields.pick(1), fields.pick(2))?;
    if open {
        push_if_claimable(s, base, true)?;
    }
    Ok(())
}

/// Fails a parent because of a child, and returns whether it has parents. They are all signalled through the outbox, so
/// one call fails one level. A `ttl` entry makes the next sweep apply retention.
#[cold]
pub fn kill_parent<'a>(s: &Server<'a>, base: Text<'a>, parent: Text<'a>, child: Text<'a>, error: Text<'a>) -> Act<bool> {
    let row: Text<'a> = s.concat(&[base, text!(b"job:"), parent]);
    let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(row), Arg::Word(text!(b"dedup")), Arg::Word(text!(b"wait")), Arg::Word(text!(b"parent"))])?;
    let names: Option<&'a Names<'a>> = read_names(s, base, parent, fields.pick(0), false)?;
    stop_awaiting(s, base, parent)?;
    s.hdel(&[Arg::Text(row), Arg::Word(text!(b"expires"))])?;
    s.hset(&[Arg::Text(row), Arg::Word(text!(b"failed_child")), Arg::Text(child)])?;
    s.zadd(&[Arg::Text(s.concat(&[base, text!(b"ttl")])), Arg::Int(s.now()), Arg::Text(parent)])?;
    bury(s, base, parent, error, plain_terms(s), waited_until(s, fields.pick(1), 0)?)?;
    let own: Option<Text<'a>> = fields.pick(2);
    if own.is_some() {
        signal_failed(s, base, read_parent_links(s, base, parent, own.unwrap(), false)?, error, false)?;
    }
    release_names(s, base, names)?;
    return Ok(own.is_some());
}

/// The unfinished child count. Every parent keeps this key, because deletion uses it to detect the others.
pub fn count_in<'a>(s: &Server<'a>, row: Text<'a>) -> Act<Option<Text<'a>>> {
    let count: Option<Text<'a>> = s.get(&[Arg::Text(s.concat(&[row, text!(b":dependencies")]))])?;
    if count.is_none() {
        s.set(&[Arg::Text(s.concat(&[row, text!(b":dependencies")])), Arg::Int(0)])?;
    }
    return Ok(count);
}

/// Decrements the unfinished child count and returns it, or -1 if nothing was counted.
pub fn count_down<'a>(s: &Server<'a>, row: Text<'a>, by: i64) -> Act<i64> {
    let count: Option<Text<'a>> = count_in(s, row)?;
    if count.is_none() || by == 0 {
        return Ok(-1);
    }
    let left: i64 = i64::max(0, open_in(s, Some(count.unwrap()))? - by);
    s.set(&[Arg::Text(s.concat(&[row, text!(b":dependencies")])), Arg::Int(left)])?;
    return Ok(left);
}

/// The collected completions of one parent's children.
pub struct Gathered<'a> {
    /// Alternating ID and result of newly completed children.
    pub pairs: List<'a, Text<'a>>,
    /// Completed children that previously had an ignored failure.
    pub healed: List<'a, Text<'a>>,
    /// The amount to subtract from the unfinished child count.
    pub counted: Cell<i64>,
    pub here: Here<'a>,
}

/// Selects the unrecorded completions among up to `CHILDREN_AT_ONCE` children.
pub fn gather_news<'a>(s: &Server<'a>, row: Text<'a>, children: List<'a, Text<'a>>, results: List<'a, Text<'a>>) -> Act<&'a Gathered<'a>> {
    let known: List<'a, Option<Text<'a>>> = s.hmget(s.spread(&[Arg::Text(s.concat(&[row, text!(b":children")]))], children))?;
    let done: List<'a, Option<Text<'a>>> = s.hmget(s.spread(&[Arg::Text(s.concat(&[row, text!(b":processed")]))], children))?;
    let ignored: List<'a, Option<Text<'a>>> = s.hmget(s.spread(&[Arg::Text(s.concat(&[row, text!(b":unsuccessful")]))], children))?;
    let gathered: &'a Gathered<'a> = s.make(Gathered { pairs: s.list::<Text<'a>>(&[]), healed: s.list::<Text<'a>>(&[]), counted: Cell::new(0), here: Here::new() });
    let stop: i64 = children.len();
    let mut is_listed: i64 = -1;
    {
        let mut i: i64 = 0;
        while i < stop {
            if done.pick(i).is_none() && !is_forgotten(s, known.pick(i)) {
                gathered.pairs.push(children.get(i));
                gathered.pairs.push(results.get(i));
                if known.pick(i).is_none() && is_listed < 0 {
                    is_listed = s.exists(&[Arg::Text(s.concat(&[row, text!(b":children")]))])?;
                }
                if ignored.pick(i).is_some() {
                    gathered.healed.push(children.get(i));
                } else if known.pick(i).is_some() || is_listed == 0 {
                    gathered.counted.set(gathered.counted.get() + 1);
                }
            }
            i += 1;
        }
    }
    return Ok(gathered);
}

/// Children per chunk, well below Lua's unpack limit.
pub const CHILDREN_AT_ONCE: i64 = 200;

/// Applies distinct children's completions and returns how many were new. Works at `maxmemory`.
pub fn children_done<'a>(s: &Server<'a>, base: Text<'a>, parent: Text<'a>, children: List<'a, Text<'a>>, results: List<'a, Text<'a>>, open: bool) -> Act<i64> {
    let row: Text<'a> = s.concat(&[base, text!(b"job:"), parent]);
    let fields: List<'a, Option<Text<'a>>> = s.hmget(s.spread(&[Arg::Text(row)], release_fields(s)))?;
    if fields.pick(0).is_none() {
        return Ok(0);
    }
    let mut news: i64 = 0;
    let mut counted: i64 = 0;
    let mut part: List<'a, Text<'a>> = s.list::<Text<'a>>(&[]);
    let mut part_results: List<'a, Text<'a>> = s.list::<Text<'a>>(&[]);
    let stop: i64 = children.len();
    {
        let mut i: i64 = 0;
        while i < stop {
            part.push(children.get(i));
            part_results.push(results.get(i));
            if part.len() >= CHILDREN_AT_ONCE || i == stop - 1 {
                let gathered: &'a Gathered<'a> = gather_news(s, row, part, part_results)?;
                if gathered.pairs.len() > 0 {
                    s.hdel(s.spread(&[Arg::Text(s.concat(&[row, text!(b":failed")]))], part))?;
                    s.hset(s.spread(&[Arg::Text(s.concat(&[row, text!(b":processed")]))], gathered.pairs))?;
                    if gathered.healed.len() > 0 {
                        s.hdel(s.spread(&[Arg::Text(s.concat(&[row, text!(b":unsuccessful")]))], gathered.healed))?;
                    }
                    news += gathered.pairs.len() / 2;
                    counted += gathered.counted.get();
                }
                part = s.list::<Text<'a>>(&[]);
                part_results = s.list::<Text<'a>>(&[]);
            }
            i += 1;
        }
    }
    if news == 0 {
        return Ok(0);
    }
    let left: i64 = count_down(s, row, counted)?;
    if left == 0 && fields.pick(0) == Some(text!(b"awaiting_children")) {
        release_parent(s, base, parent, fields, open)?;
    }
    return Ok(news);
}

/// Applies one child's completion. Returns 1, or 0 for a duplicate.
#[cold]
pub fn child_done<'a>(s: &Server<'a>, base: Text<'a>, parent: Text<'a>, child: Text<'a>, result: Text<'a>, open: bool) -> Act<i64> {
    return Ok(children_done(s, base, parent, s.list(&[child]), s.list(&[result]), open)?);
}

/// Records a non-fatal child failure and returns whether it releases the parent.
pub fn ignore_failure<'a>(s: &Server<'a>, row: Text<'a>, child: Text<'a>, error: Text<'a>, known: Option<Text<'a>>, word: Text<'a>) -> Act<bool> {
    if word == FORGET && known.is_some() {
        s.hset(&[Arg::Text(s.concat(&[row, text!(b":children")])), Arg::Text(child), Arg::Text(s.concat(&[FORGOTTEN, known.unwrap().from(2)]))])?;
    } else {
        s.hset(&[Arg::Text(s.concat(&[row, text!(b":unsuccessful")])), Arg::Text(child), Arg::Text(error)])?;
    }
    let is_counted: bool = known.is_some() || s.exists(&[Arg::Text(s.concat(&[row, text!(b":children")]))])? == 0;
    return Ok(count_down(s, row, if is_counted { 1 } else { 0 })? == 0 || word == CONTINUE);
}

/// Applies a child's failure or removal. `policy` is used for an unregistered child. Returns 1, 2 if the parent failed
/// and signalled its own parents, or 0 for a duplicate. Works at `maxmemory`.
#[cold]
pub fn child_failed<'a>(s: &Server<'a>, base: Text<'a>, parent: Text<'a>, child: Text<'a>, error: Text<'a>, policy: Text<'a>, is_removed: bool, open: bool) -> Act<i64> {
    let row: Text<'a> = s.concat(&[base, text!(b"job:"), parent]);
    let fields: List<'a, Option<Text<'a>>> = s.hmget(s.spread(&[Arg::Text(row)], release_fields(s)))?;
    let state: Option<Text<'a>> = fields.pick(0);
    if state.is_none() || s.hexists(&[Arg::Text(s.concat(&[row, text!(b":processed")])), Arg::Text(child)])? == 1 {
        return Ok(0);
    }
    if s.hexists(&[Arg::Text(s.concat(&[row, text!(b":unsuccessful")])), Arg::Text(child)])? == 1 {
        return Ok(0);
    }
    let known: Option<Text<'a>> = s.hget(&[Arg::Text(s.concat(&[row, text!(b":children")])), Arg::Text(child)])?;
    if is_forgotten(s, known) {
        return Ok(0);
    }
    let word: Text<'a> = policy_for(known, policy, is_removed);
    // With the policy `wt`, the parent keeps waiting until the child is retried or removed.
    if word == text!(b"wt") {
        return Ok(0);
    }
    if word == FAIL_PARENT {
        if s.hexists(&[Arg::Text(s.concat(&[row, text!(b":failed")])), Arg::Text(child)])? == 1 {
            return Ok(0);
        }
        s.hdel(&[Arg::Text(s.concat(&[row, text!(b":processed")])), Arg::Text(child)])?;
        s.hset(&[Arg::Text(s.concat(&[row, text!(b":failed")])), Arg::Text(child), Arg::Text(error)])?;
        if s.exists(&[Arg::Text(s.concat(&[row, text!(b":dependencies")]))])? == 0 {
            s.set(&[Arg::Text(s.concat(&[row, text!(b":dependencies")])), Arg::Int(0)])?;
        }
        if state == Some(text!(b"awaiting_children")) && kill_parent(s, base, parent, child, error)? {
            return Ok(2);
        }
        return Ok(1);
    }
    s.hdel(&[Arg::Text(s.concat(&[row, text!(b":failed")])), Arg::Text(child)])?;
    let may_run: bool = ignore_failure(s, row, child, error, known, word)?;
    let is_waiting: bool = state == Some(text!(b"awaiting_children"));
    // A delayed parent that has run will check again whether to wait; one that never ran has not checked yet.
    let asks: bool = state == Some(text!(b"active")) || (is_waiting && fields.pick(4) != Some(text!(b"0")));
    if word == CONTINUE && asks {
        s.hset(&[Arg::Text(row), Arg::Word(text!(b"eager")), Arg::Word(text!(b"1"))])?;
    }
    if may_run && is_waiting {
        release_parent(s, base, parent, fields, open)?;
    }
    return Ok(1);
}