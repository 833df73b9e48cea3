// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! The `take` steps of `CYCLE`: claims one job for each token.

use crate::runtime::*;
use crate::act::step::batch::batch::{Batch, log_change, publish_by_ref, whole_or};
use crate::act::step::batch::move_job::{promote_by_caller};
use crate::act::step::bound::{NUMBER_MAX, due_in};
use crate::act::step::claim::claim::{Claim, start_claim, write_leases};
use crate::act::step::claim::lease_encoding::{unpack_leases};
use crate::act::step::claim::wake::{push};
use crate::act::step::lane::round_robin::{claim_round};
use crate::act::step::rate_limit::lane_cooldown::{end_rests, rest_after};
use crate::act::step::rate_limit::limit::{Gate, read_gate, spend};

pub const FRESH_BYTES_MAX: i64 = 1048576;

/// Claims per call from which `unpackLeases` pays off.
pub const UNPACK_MIN: i64 = 16;

pub struct Taking<'a> {
    pub tokens: List<'a, Text<'a>>,
    /// For each job: ID, reference, payload, name, opts, and a list of further fields and values or an empty string.
    pub jobs: Cell<List<'a, Value<'a>>>,
    /// How long a rate limit lasts, in ms.
    pub limited_ms: Cell<i64>,
    /// The next poll time on the caller's clock, or 0.
    pub next_at: Cell<i64>,
    pub here: Here<'a>,
}

pub fn first_due<'a>(s: &Server<'a>, base: Text<'a>) -> Act<i64> {
    let head: List<'a, Text<'a>> = s.zrange(&[Arg::Text(s.concat(&[base, text!(b"schedule")])), Arg::Int(0), Arg::Int(0), Arg::Word(text!(b"WITHSCORES"))])?;
    return Ok(if head.len() == 0 { NUMBER_MAX } else { i64::min(s.num(head.get(1))?, NUMBER_MAX) });
}

pub fn gather_fields<'a>(into: List<'a, Text<'a>>, names: List<'a, Text<'a>>, values: List<'a, Option<Text<'a>>>, from: i64) {
    let stop: i64 = names.len();
    {
        let mut i: i64 = from;
        while i < stop {
            let value: Option<Text<'a>> = values.pick(i);
            if value.is_some() {
                into.push(names.get(i));
                into.push(value.unwrap());
            }
            i += 1;
        }
    }
}

/// Hands each claimed job to its token. Returns how many count against the caller's rate limit.
pub fn assign_tokens<'a>(s: &Server<'a>, batch: &'a Batch<'a>, taking: &'a Taking<'a>, claim: &'a Claim<'a>, args: List<'a, Text<'a>>) -> Act<i64> {
    let jobs: List<'a, Value<'a>> = taking.jobs.get();
    let usual: List<'a, Text<'a>> = s.list(&[text!(b"alias"), text!(b"doomed"), text!(b"priority"), text!(b"progress"), text!(b"parent_info"), text!(b"delay")]);
    let history: List<'a, Text<'a>> = s.list(&[text!(b"attempts"), text!(b"stalled"), text!(b"deferred"), text!(b"starts_from"), text!(b"last_error"), text!(b"stacktrace")]);
    let stop: i64 = claim.taken.get();
    let mut charged: i64 = 0;
    {
        let mut i: i64 = 0;
        while i < stop {
            let id: Text<'a> = claim.jobs.get(i * 8).text();
            let row: Text<'a> = s.concat(&[batch.base, text!(b"job:"), id]);
            let fields: List<'a, Option<Text<'a>>> = s.hmget(s.spread(&[Arg::Text(row)], usual))?;
            let ref_: Text<'a> = if fields.pick(0).is_none() { id } else { fields.pick(0).unwrap() };
            let more: List<'a, Text<'a>> = s.list::<Text<'a>>(&[]);
            gather_fields(more, usual, fields, 1);
            if claim.jobs.get(i * 8 + 1) != Value::from(1) {
                gather_fields(more, history, s.hmget(s.spread(&[Arg::Text(row)], history))?, 0);
            }
            if fields.pick(1).is_none() {
                charged += 1;
            }
            s.hset(&[Arg::Text(row), Arg::Word(text!(b"owner")), Arg::Text(taking.tokens.get(i)), Arg::Word(text!(b"started_at")), Arg::Text(args.get(0)), Arg::Word(text!(b"worker")), Arg::Text(args.get(1))])?;
            log_change(s, batch, text!(b"active"), ref_, text!(b"pending"), text!(b""));
            if batch.audience > 0 {
                publish_by_ref(s, batch, text!(b"active"), id, ref_, s.list(&[text!(b"name"), claim.jobs.get(i * 8 + 3).text(), text!(b"worker"), args.get(1)]))?;
            }
            jobs.set(i * 6, Value::from(id));
            jobs.set(i * 6 + 1, Value::from(ref_));
            jobs.set(i * 6 + 2, Value::from(claim.jobs.get(i * 8 + 2).text()));
            jobs.set(i * 6 + 3, Value::from(claim.jobs.get(i * 8 + 3).text()));
            jobs.set(i * 6 + 4, Value::from(claim.jobs.get(i * 8 + 4).text()));
            if more.len() > 0 {
                jobs.set(i * 6 + 5, Value::from(more));
            } else {
                jobs.set(i * 6 + 5, Value::from(text!(b"")));
            }
            i += 1;
        }
    }
    return Ok(charged);
}

/// Claims with lanes, limits and delayed jobs. The queue's rate limit takes precedence over the caller's. @cold
pub fn take_any<'a>(s: &Server<'a>, batch: &'a Batch<'a>, taking: &'a Taking<'a>, args: List<'a, Text<'a>>) -> Act<()> {
    let base: Text<'a> = batch.base;
    let limiter: Text<'a> = s.concat(&[base, text!(b"limiter")]);
    promote_by_caller(s, batch)?;
    let mut due: i64 = first_due(s, base)?;
    let settings: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(s.concat(&[base, text!(b"meta")])), Arg::Word(text!(b"max")), Arg::Word(text!(b"paused")), Arg::Word(text!(b"concurrency"))])?;
    let max: i64 = whole_or(s, settings.pick(0), s.num(args.get(3))?)?;
    let used: i64 = if max > 0 && s.pttl(&[Arg::Text(limiter)])? > 0 { whole_or(s, s.get(&[Arg::Text(limiter)])?, 0)? } else { 0 };
    let want: i64 = if max > 0 { i64::max(0, i64::min(taking.tokens.len(), max - used)) } else { taking.tokens.len() };
    let claim: &'a Claim<'a> = start_claim(s, base, s.concat(&[base, text!(b"active")]), text!(b"-"), s.num(args.get(2))?);
    claim.tokens.set(s.zcard(&[Arg::Text(s.concat(&[base, text!(b"tokens")]))])?);
    claim.timed.set(s.zcard(&[Arg::Text(s.concat(&[base, text!(b"ttl")]))])?);
    claim.takes_doomed.set(true);
    end_rests(s, base)?;
    let gate: &'a Gate<'a> = read_gate(s, base, want)?;
    claim.gate.set(gate);
    if gate.room.get() > 0 {
        claim_round(s, claim, gate.room.get())?;
    }
    if gate.rate.get().is_some() && gate.rate.get().unwrap().spent.get() + gate.rate.get().unwrap().lacks.get() > 0 {
        spend(s, base, gate, gate.rate.get().unwrap())?;
    }
    let charged: i64 = assign_tokens(s, batch, taking, claim, args)?;
    if max > 0 && settings.pick(0).is_none() && charged > 0 {
        s.set(&[Arg::Text(limiter), Arg::Int(used + charged), Arg::Word(text!(b"PXAT")), Arg::Int(due_in(s, i64::max(1, if used > 0 { s.pttl(&[Arg::Text(limiter)])? } else { s.num(args.get(4))? })))])?;
    }
    if max > 0 && used + charged >= max {
        taking.limited_ms.set(i64::max(0, s.pttl(&[Arg::Text(limiter)])?));
    }
    let rests: i64 = if gate.limited.get() { rest_after(s, base, gate.rested)? } else { -1 };
    if rests >= 0 {
        due = i64::min(due, batch.now + rests);
    }
    if due < NUMBER_MAX {
        taking.next_at.set(due);
    }
    Ok(())
}

#[cold]
pub fn read_optional<'a>(s: &Server<'a>, row: Text<'a>) -> Act<List<'a, Text<'a>>> {
    let names: List<'a, Text<'a>> = s.list(&[text!(b"group"), text!(b"doomed"), text!(b"priority"), text!(b"progress"), text!(b"parent_info"), text!(b"delay")]);
    let more: List<'a, Text<'a>> = s.list::<Text<'a>>(&[]);
    gather_fields(more, names, s.hmget(s.spread(&[Arg::Text(row)], names))?, 0);
    return Ok(more);
}

/// Claims jobs on their first attempt. Returns false, unchanged, if it meets others.
pub fn take_fresh<'a>(s: &Server<'a>, batch: &'a Batch<'a>, taking: &'a Taking<'a>, args: List<'a, Text<'a>>) -> Act<bool> {
    let base: Text<'a> = batch.base;
    let jobs: List<'a, Value<'a>> = s.list::<Value<'a>>(&[]);
    let ids: List<'a, Text<'a>> = s.zrange(&[Arg::Text(s.concat(&[base, text!(b"pending")])), Arg::Word(text!(b"0")), Arg::Int(taking.tokens.len() - 1)])?;
    let stop: i64 = ids.len();
    if stop == 0 {
        return Ok(true);
    }
    let rows: List<'a, Text<'a>> = s.list::<Text<'a>>(&[]);
    let none: List<'a, Text<'a>> = s.list::<Text<'a>>(&[]);
    let mut bytes: i64 = 0;
    {
        let mut i: i64 = 0;
        while i < stop {
            let row: Text<'a> = s.concat(&[base, text!(b"job:"), ids.get(i)]);
            let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(row), Arg::Word(text!(b"state")), Arg::Word(text!(b"attempts")), Arg::Word(text!(b"alias")), Arg::Word(text!(b"payload")), Arg::Word(text!(b"name")), Arg::Word(text!(b"opts")), Arg::Word(text!(b"dedup"))])?;
            let ref_: Option<Text<'a>> = fields.pick(2);
            let payload: Option<Text<'a>> = fields.pick(3);
            let name: Option<Text<'a>> = fields.pick(4);
            let opts: Option<Text<'a>> = fields.pick(5);
            if fields.pick(0) != Some(text!(b"pending")) || fields.pick(1) != Some(text!(b"0")) || fields.pick(6).is_none() || bytes > FRESH_BYTES_MAX {
                return Ok(false);
            }
            if ref_.is_none() || payload.is_none() || name.is_none() || opts.is_none() {
                return Ok(false);
            }
            // Counting the fields is cheaper than looking for each one that is usually absent.
            let more: List<'a, Text<'a>> = if s.hlen(&[Arg::Text(row)])? == 7 { none } else { read_optional(s, row)? };
            if more.len() > 0 && more.get(0) == text!(b"group") {
                return Ok(false);
            }
            bytes += payload.unwrap().len();
            rows.set(i, row);
            jobs.set(i * 6, Value::from(ids.get(i)));
            jobs.set(i * 6 + 1, Value::from(ref_.unwrap()));
            jobs.set(i * 6 + 2, Value::from(payload.unwrap()));
            jobs.set(i * 6 + 3, Value::from(name.unwrap()));
            jobs.set(i * 6 + 4, Value::from(opts.unwrap()));
            if more.len() > 0 {
                jobs.set(i * 6 + 5, Value::from(more));
            } else {
                jobs.set(i * 6 + 5, Value::from(text!(b"")));
            }
            i += 1;
        }
    }
    s.zremrangebyrank(&[Arg::Text(s.concat(&[base, text!(b"pending")])), Arg::Word(text!(b"0")), Arg::Int(stop - 1)])?;
    if stop >= UNPACK_MIN {
        unpack_leases(s, s.concat(&[base, text!(b"active")]))?;
    }
    write_leases(s, s.concat(&[base, text!(b"active")]), ids, s.num(args.get(2))?)?;
    {
        let mut i: i64 = 0;
        while i < stop {
            let ref_: Text<'a> = jobs.get(i * 6 + 1).text();
            let token: Text<'a> = taking.tokens.get(i);
            if args.get(1) == text!(b"") {
                s.hset(&[Arg::Text(rows.get(i)), Arg::Word(text!(b"state")), Arg::Word(text!(b"active")), Arg::Word(text!(b"attempts")), Arg::Word(text!(b"1")), Arg::Word(text!(b"owner")), Arg::Text(token), Arg::Word(text!(b"started_at")), Arg::Text(args.get(0))])?;
            } else {
                s.hset(&[Arg::Text(rows.get(i)), Arg::Word(text!(b"state")), Arg::Word(text!(b"active")), Arg::Word(text!(b"attempts")), Arg::Word(text!(b"1")), Arg::Word(text!(b"owner")), Arg::Text(token), Arg::Word(text!(b"started_at")), Arg::Text(args.get(0)), Arg::Word(text!(b"worker")), Arg::Text(args.get(1))])?;
            }
            log_change(s, batch, text!(b"active"), ref_, text!(b"pending"), text!(b""));
            if batch.audience > 0 {
                publish_by_ref(s, batch, text!(b"active"), ids.get(i), ref_, s.list(&[text!(b"name"), jobs.get(i * 6 + 3).text(), text!(b"worker"), args.get(1)]))?;
            }
            i += 1;
        }
    }
    taking.jobs.set(jobs);
    return Ok(true);
}

/// `args` are those of `CYCLE`.
pub fn take_jobs<'a>(s: &Server<'a>, batch: &'a Batch<'a>, taking: &'a Taking<'a>, args: List<'a, Text<'a>>) -> Act<()> {
    let base: Text<'a> = batch.base;
    let due: i64 = first_due(s, base)?;
    s.zcard(&[Arg::Text(s.concat(&[base, text!(b"active")]))])?;
    let settings: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(s.concat(&[base, text!(b"meta")])), Arg::Word(text!(b"max")), Arg::Word(text!(b"paused")), Arg::Word(text!(b"concurrency"))])?;
    let is_free: bool = args.get(3) == text!(b"0") && settings.pick(0).is_none() && settings.pick(1).is_none() && settings.pick(2).is_none();
    let is_simple: bool = is_free && due > batch.now && s.exists(&[Arg::Text(s.concat(&[base, text!(b"ring")])), Arg::Text(s.concat(&[base, text!(b"rest")])), Arg::Text(s.concat(&[base, text!(b"rate")])), Arg::Text(s.concat(&[base, text!(b"tokens")])), Arg::Text(s.concat(&[base, text!(b"ttl")]))])? == 0;
    if !is_simple || !(take_fresh(s, batch, taking, args)?) {
        take_any(s, batch, taking, args)?;
    } else if due < NUMBER_MAX {
        taking.next_at.set(due);
    }
    // This worker may be busy by then, so wake an idle one to set a timer too.
    if taking.next_at.get() > 0 && taking.jobs.get().len() > 0 {
        push(s, s.concat(&[base, text!(b"wake")]))?;
    }
    Ok(())
}