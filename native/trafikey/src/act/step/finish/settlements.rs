// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! Applies the acknowledgements in `TURN`, given as runs of (op, count, row…).
//!
//! `c` id, token: complete · `r` id, token, result: complete with a result · `f` id, token, delay ms, max, error: fail ·
//! `k` id, token, error: fail permanently · `d` id, token, ms: delay by · `a` id, token, ms: delay until · `b` id,
//! token: requeue · `l` id, token, ms: requeue and rate-limit the queue · `u` id, token: undo a reserved claim. Each is
//! validated separately, and a rejection is reported as the standalone command would report it.
//!
//! Three ops have no reply position. `t` keep_n, keep_ms, dead_n, dead_ms, result_ms sets retention for the jobs that
//! follow (step/finish/retention.ts). `s` id, token reports a start, and `p` ahead, suspect_at requests prefetch
//! (docs/protocol/prefetch.md).

use crate::runtime::*;
use crate::act::step::bound::{due_in};
use crate::act::step::claim::reservation::{confirm_starts, unclaim};
use crate::act::step::claim::routing::{Routing, hand_over, start_routing};
use crate::act::step::claim::waiting::{restore_order};
use crate::act::step::finish::complete_run::{complete_run};
use crate::act::step::finish::retention::{Terms, ask_queue};
use crate::act::step::finish::settle::{judge, read_holder};
use crate::act::step::finish::settled::{Settled, default_terms, except};
use crate::act::step::finish::settlement_syntax::{width_of};
use crate::act::step::rate_limit::limit::{start_cooldown};
use crate::act::step::retry::requeue::{defer, fail, kill, requeue_held};
use crate::act::step::row::{NO_JOB_ID, is_job_id};

/// The token mismatch error of an op's standalone command.
pub fn stale_text<'a>(op: Text<'a>) -> Text<'a> {
    if op == text!(b"b") || op == text!(b"l") || op == text!(b"u") {
        return text!(b"EMQSTALE giveback token mismatch");
    }
    return if op == text!(b"f") || op == text!(b"k") { text!(b"EMQSTALE retry token mismatch") } else { text!(b"EMQSTALE delay token mismatch") };
}

/// One run of acknowledgements other than completions.
pub struct Requeue<'a> {
    pub op: Text<'a>,
    /// The names that the worker handles; read only for delays, which is how it returns jobs of other names.
    pub routing: Option<&'a Routing<'a>>,
    /// The requeued jobs, in order.
    pub returned: List<'a, Text<'a>>,
    pub here: Here<'a>,
}

/// Delays, requeues or fails one job. Returns the verdict, or an empty string for the requested outcome.
pub fn settle_one<'a>(s: &Server<'a>, base: Text<'a>, settled: &'a Settled<'a>, run: &'a Requeue<'a>, args: List<'a, Text<'a>>, at: i64) -> Act<Text<'a>> {
    let op: Text<'a> = run.op;
    let id: Text<'a> = args.get(at);
    if (op == text!(b"d") || op == text!(b"a")) && !is_job_id(id) {
        return Ok(NO_JOB_ID);
    }
    let holder: List<'a, Option<Text<'a>>> = read_holder(s, s.concat(&[base, text!(b"job:"), id]))?;
    let refusal: Text<'a> = judge(holder, args.get(at + 1), text!(b"EMQSTALE job gone"), stale_text(op));
    if refusal != text!(b"") {
        return Ok(refusal);
    }
    if op == text!(b"u") {
        let verdict: Text<'a> = unclaim(s, base, id, holder, args.get(0))?;
        if verdict == text!(b"") {
            run.returned.push(id);
        }
        return Ok(verdict);
    }
    if op == text!(b"b") {
        requeue_held(s, base, id, holder)?;
        run.returned.push(id);
        return Ok(text!(b""));
    }
    if op == text!(b"l") {
        s.zcard(&[Arg::Text(s.concat(&[base, text!(b"rest")]))])?;
        requeue_held(s, base, id, holder)?;
        run.returned.push(id);
        start_cooldown(s, base, text!(b""), due_in(s, s.num(args.get(at + 2))?))?;
        settled.rested.set(true);
        return Ok(text!(b""));
    }
    let routing: Option<&'a Routing<'a>> = run.routing;
    if routing.is_some() && routing.unwrap().own != text!(b"") && hand_over(s, routing.unwrap(), id, holder)? {
        if holder.pick(3).is_some() {
            run.returned.push(id);
        }
        return Ok(text!(b""));
    }
    if op == text!(b"k") {
        kill(s, base, id, holder, args.get(at + 2), if settled.terms.get().is_none() { default_terms(s, settled) } else { settled.terms.get().unwrap() })?;
        return Ok(text!(b""));
    }
    if op == text!(b"f") {
        let terms: &'a Terms<'a> = if settled.terms.get().is_none() { default_terms(s, settled) } else { settled.terms.get().unwrap() };
        let word: Text<'a> = fail(s, base, id, holder, s.num(args.get(at + 2))?, s.num(args.get(at + 3))?, args.get(at + 4), terms)?;
        if word == text!(b"dead") {
            return Ok(word);
        }
    } else {
        let ms: i64 = s.num(args.get(at + 2))?;
        defer(s, base, id, holder, if op == text!(b"d") { due_in(s, ms) } else { ms }, settled.audience)?;
    }
    settled.scheduled.push(id);
    return Ok(text!(b""));
}

/// Delays, requeues or fails a run of jobs.
#[cold]
pub fn settle_run<'a>(s: &Server<'a>, base: Text<'a>, settled: &'a Settled<'a>, args: List<'a, Text<'a>>, from: i64, width: i64, position: i64) -> Act<()> {
    let op: Text<'a> = args.get(from - 2);
    let past: i64 = from + s.num(args.get(from - 1))? * width;
    let run: &'a Requeue<'a> = s.make(Requeue { op: op, routing: if op == text!(b"d") { Some(start_routing(s, base, args.get(0))?) } else { None }, returned: s.list::<Text<'a>>(&[]), here: Here::new() });
    let mut place: i64 = position;
    {
        let mut at: i64 = from;
        while at < past {
            let verdict: Text<'a> = settle_one(s, base, settled, run, args, at)?;
            if verdict != text!(b"") {
                except(settled, place, verdict);
            }
            place += 1;
            at += width;
        }
    }
    if run.returned.len() > 1 {
        restore_order(s, base, run.returned)?;
    }
    Ok(())
}

/// Applies the retention policy at position `at` to later runs.
pub fn take_terms<'a>(s: &Server<'a>, base: Text<'a>, settled: &'a Settled<'a>, args: List<'a, Text<'a>>, at: i64, is_bare: bool) -> Act<()> {
    let terms: &'a Terms<'a> = s.make(Terms { done_count: Cell::new(if args.get(at) == text!(b"") { -1 } else { s.num(args.get(at))? }), done_ms: Cell::new(s.num(args.get(at + 1))?), dead_count: Cell::new(s.num(args.get(at + 2))?), dead_ms: Cell::new(s.num(args.get(at + 3))?), result_ms: Cell::new(s.num(args.get(at + 4))?), audience: Cell::new(settled.audience), wakes: Cell::new(false), here: Here::new() });
    if !is_bare {
        ask_queue(s, base, terms)?;
    }
    settled.terms.set(Some(terms));
    Ok(())
}

/// Loads the queue's retention policy.
#[cold]
pub fn take_queue_terms<'a>(s: &Server<'a>, base: Text<'a>, settled: &'a Settled<'a>) -> Act<()> {
    let terms: &'a Terms<'a> = default_terms(s, settled);
    ask_queue(s, base, terms)?;
    settled.terms.set(Some(terms));
    Ok(())
}

/// Applies every run from position `from`. `isBare` means the queue has no `meta`, and so no retention settings.
/// `audience` comes from `findAudience`.
pub fn settle_all<'a>(s: &Server<'a>, base: Text<'a>, args: List<'a, Text<'a>>, from: i64, is_bare: bool, audience: i64) -> Act<&'a Settled<'a>> {
    let settled: &'a Settled<'a> = s.make(Settled { exceptions: s.list::<Value<'a>>(&[]), scheduled: s.list::<Text<'a>>(&[]), count: Cell::new(0), rested: Cell::new(false), terms: Cell::new(None), audience: audience, ahead: Cell::new(-1), suspect_at: Cell::new(0), here: Here::new() });
    if !is_bare && from < args.len() {
        take_queue_terms(s, base, settled)?;
    }
    let stop: i64 = args.len();
    let mut at: i64 = from;
    while at < stop {
        let op: Text<'a> = args.get(at);
        let count: i64 = s.num(args.get(at + 1))?;
        let width: i64 = width_of(op);
        if op == text!(b"t") {
            take_terms(s, base, settled, args, at + 2, is_bare)?;
        } else if op == text!(b"p") {
            settled.ahead.set(s.num(args.get(at + 2))?);
            settled.suspect_at.set(s.num(args.get(at + 3))?);
        } else if op == text!(b"s") {
            confirm_starts(s, base, args, at + 2, count)?;
        } else {
            if op == text!(b"c") || op == text!(b"r") {
                complete_run(s, base, settled, args, at + 2, width, settled.count.get())?;
            } else {
                settle_run(s, base, settled, args, at + 2, width, settled.count.get())?;
            }
            settled.count.set(settled.count.get() + count);
        }
        at += 2 + count * width;
    }
    return Ok(settled);
}