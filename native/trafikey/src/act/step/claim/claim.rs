// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! Claims jobs: moves them to `active` and increments their fencing tokens.
//!
//! An ID is dropped if its job hash is missing or places it elsewhere; a claim never creates a hash. One call is limited
//! to 1000 lookups or 1 MiB of payload (a single job may be larger). A delayed job in an ordered lane moves to the
//! schedule when it reaches the head, and then blocks the lane if it is still ordered.
//!
//! Hashes are read before IDs leave the set, and each pass ends by writing its leases. A `WRONGTYPE` error therefore
//! leaves every job either waiting or leased.

use crate::runtime::*;
use crate::act::step::bound::{NUMBER_MAX};
use crate::act::step::bulk::{add_at_score};
use crate::act::step::claim::ttl::{Timed, end_timed, note_timed};
use crate::act::step::claim::waiting::{move_to_lanes, take_turns};
use crate::act::step::event::event::{LIVE_ONLY, NO_AUDIENCE, emit_event, event_field, publish_event};
use crate::act::step::lane::lane::{is_ordered, occupy_lane, read_lanes};
use crate::act::step::rate_limit::limit::{Gate, Rate, affords, charge, open_gate};
use crate::act::step::remove::tokens::{book_tokens, recall_tokens};
use crate::act::step::row::{score_of};

/// Maximum IDs examined, and so claimed, per call.
pub const LOOKS_MAX: i64 = 1000;

/// Maximum payload bytes per reply, unless a single job is larger.
pub const PAYLOAD_MAX: i64 = 1048576;

/// Members per pass, well below Lua's unpack limit.
pub const PASS_MAX: i64 = 400;

/// Maximum jobs routed to name lanes per call. Each costs as much as an add.
pub const SORT_MAX: i64 = 200;

/// Maximum jobs expired per call. Each costs as much as an acknowledgement.
pub const OVERDUE_MAX: i64 = 100;

/// The working state of one claim.
pub struct Claim<'a> {
    pub base: Text<'a>,
    pub active: Text<'a>,
    /// Written to `owner`. If empty, the claimed jobs have no owner.
    pub worker: Text<'a>,
    pub lease_ms: i64,
    /// Eight items per job: id, token, payload, name, opts, lane, stalled, deferred.
    pub jobs: List<'a, Value<'a>>,
    pub taken: Cell<i64>,
    pub looks: Cell<i64>,
    pub payload: Cell<i64>,
    /// Whether the budget ran out with work remaining.
    pub full: Cell<bool>,
    /// The size of `tokens`. Set by the caller.
    pub tokens: Cell<i64>,
    /// Whether an ordered lane's head moved to the schedule and blocks the lane. The lane loop resets it.
    pub held: Cell<bool>,
    /// IDs moved to the schedule.
    pub late: List<'a, Text<'a>>,
    /// The allowance under the queue's limits.
    pub gate: Cell<&'a Gate<'a>>,
    /// The current lane's rate limit. Set by the caller.
    pub lane_rate: Cell<Option<&'a Rate<'a>>>,
    /// Whether the next job's cost exceeds a rate limit's remaining capacity. The lane loop resets it per lane.
    pub short: Cell<bool>,
    /// The number of jobs routed from `pending` to name lanes.
    pub sorted: Cell<i64>,
    /// The size of `ttl`. Set by the caller.
    pub timed: Cell<i64>,
    /// Whether the caller fails doomed jobs itself, so that the claim must not expire them.
    pub takes_doomed: Cell<bool>,
    /// The number of jobs whose TTL expired.
    pub overdue: Cell<i64>,
    /// The event subscription level. Set by the caller.
    pub audience: Cell<i64>,
    /// Whether further claims are prefetched. They are reserved, and a job that needs a free slot sets `short`.
    pub prefetches: Cell<bool>,
    /// Whether claims write `started_at`, which turns on the job's history.
    pub stamps: Cell<bool>,
    /// IDs of the claimed jobs that have stalled before.
    pub stalled: List<'a, Text<'a>>,
    pub here: Here<'a>,
}

/// Creates an empty claim.
pub fn start_claim<'a>(s: &Server<'a>, base: Text<'a>, active: Text<'a>, worker: Text<'a>, lease_ms: i64) -> &'a Claim<'a> {
    return s.make(Claim { base: base, active: active, worker: worker, lease_ms: lease_ms, jobs: s.list::<Value<'a>>(&[]), taken: Cell::new(0), looks: Cell::new(0), payload: Cell::new(0), full: Cell::new(false), tokens: Cell::new(0), held: Cell::new(false), late: s.list::<Text<'a>>(&[]), gate: Cell::new(open_gate(s, 0)), lane_rate: Cell::new(None), short: Cell::new(false), sorted: Cell::new(0), timed: Cell::new(0), takes_doomed: Cell::new(false), overdue: Cell::new(0), audience: Cell::new(NO_AUDIENCE), prefetches: Cell::new(false), stamps: Cell::new(false), stalled: s.list::<Text<'a>>(&[]), here: Here::new() });
}

/// Writes all leases with one deadline.
pub fn write_leases<'a>(s: &Server<'a>, active: Text<'a>, ids: List<'a, Text<'a>>, lease_ms: i64) -> Act<()> {
    add_at_score(s, active, s.now() + lease_ms, ids)?;
    Ok(())
}

/// Parallel lists of the jobs that one pass will lease. Skipped jobs are rare, so their lists are allocated lazily.
pub struct Pass<'a> {
    pub parent: &'a Timed<'a>,
    pub ids: List<'a, Text<'a>>,
    pub rows: List<'a, Text<'a>>,
    pub tokens: List<'a, i64>,
    /// Existing owners, which a claim without a worker must delete.
    pub owners: List<'a, Option<Text<'a>>>,
    /// The lanes of any lane jobs found in `pending`.
    pub foreign: Cell<List<'a, Text<'a>>>,
    /// IDs that are not yet due, and their due times.
    pub late: Cell<List<'a, Text<'a>>>,
    pub dues: Cell<List<'a, Text<'a>>>,
    /// IDs to route, with their lanes and priorities.
    pub sorted: Cell<List<'a, Text<'a>>>,
    pub lanes: Cell<List<'a, Text<'a>>>,
    pub scores: Cell<List<'a, i64>>,
    pub here: Here<'a>,
}

impl<'a> std::ops::Deref for Pass<'a> {
    type Target = Timed<'a>;

    fn deref(&self) -> &Self::Target {
        self.parent
    }
}

/// Whether a lane job is not yet due. `due` is the tenth field.
pub fn is_late<'a>(s: &Server<'a>, fields: List<'a, Option<Text<'a>>>) -> Act<bool> {
    let due: Option<Text<'a>> = fields.pick(9);
    return Ok(due.is_some() && s.int(due.unwrap(), 0, NUMBER_MAX) && s.num(due.unwrap())? > s.now());
}

/// Schedules jobs that left their lane but are not yet due. An ordered lane has only one, which blocks it.
#[cold]
pub fn postpone<'a>(s: &Server<'a>, lease: &'a Claim<'a>, pass: &'a Pass<'a>, lane: Text<'a>) -> Act<()> {
    let stop: i64 = pass.late.get().len();
    {
        let mut i: i64 = 0;
        while i < stop {
            let id: Text<'a> = pass.late.get().get(i);
            let row: Text<'a> = s.concat(&[lease.base, text!(b"job:"), id]);
            if lease.held.get() {
                s.hset(&[Arg::Text(row), Arg::Word(text!(b"state")), Arg::Word(text!(b"scheduled")), Arg::Word(text!(b"held")), Arg::Word(text!(b"1"))])?;
                s.hincrby(&[Arg::Text(s.concat(&[lease.base, text!(b"gactive")])), Arg::Text(lane), Arg::Int(1)])?;
            } else {
                s.hset(&[Arg::Text(row), Arg::Word(text!(b"state")), Arg::Word(text!(b"scheduled"))])?;
            }
            s.hdel(&[Arg::Text(row), Arg::Word(text!(b"owner"))])?;
            s.zadd(&[Arg::Text(s.concat(&[lease.base, text!(b"schedule")])), Arg::Text(pass.dues.get().get(i)), Arg::Text(id)])?;
            lease.late.push(id);
            i += 1;
        }
    }
    Ok(())
}

/// Records a job that is not yet due, and type-checks the keys needed to schedule it.
#[cold]
pub fn note_late<'a>(s: &Server<'a>, lease: &'a Claim<'a>, pass: &'a Pass<'a>, id: Text<'a>, due: Option<Text<'a>>, lane: Text<'a>) -> Act<()> {
    let at: i64 = pass.late.get().len();
    if at == 0 {
        s.zcard(&[Arg::Text(s.concat(&[lease.base, text!(b"schedule")]))])?;
        pass.late.set(s.list::<Text<'a>>(&[]));
        pass.dues.set(s.list::<Text<'a>>(&[]));
    }
    pass.late.get().set(at, id);
    pass.dues.get().set(at, if due.is_none() { text!(b"0") } else { due.unwrap() });
    if is_ordered(s, lease.base, Some(lane))? {
        lease.held.set(true);
    }
    Ok(())
}

/// Returns the lane for a limited job name.
pub fn lane_of_name<'a>(s: &Server<'a>, name: Option<Text<'a>>) -> Text<'a> {
    return if name.is_none() { text!(b"@default") } else { s.concat(&[text!(b"@"), name.unwrap()]) };
}

/// Returns whether the job's name has a limit. If so, type-checks its lane and records it for routing.
#[cold]
pub fn note_sorted<'a>(s: &Server<'a>, lease: &'a Claim<'a>, pass: &'a Pass<'a>, id: Text<'a>, name: Option<Text<'a>>) -> Act<bool> {
    let base: Text<'a> = lease.base;
    let lane: Text<'a> = lane_of_name(s, name);
    if s.hexists(&[Arg::Text(s.concat(&[base, text!(b"rate")])), Arg::Text(s.concat(&[text!(b"m"), lane]))])? == 0 {
        return Ok(false);
    }
    read_lanes(s, base, s.list(&[lane]), 1)?;
    let at: i64 = pass.sorted.get().len();
    if at == 0 {
        pass.scores.set(s.list::<i64>(&[]));
        pass.sorted.set(s.list::<Text<'a>>(&[]));
        pass.lanes.set(s.list::<Text<'a>>(&[]));
    }
    pass.scores.get().set(at, score_of(s, s.hget(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"priority"))])?)?);
    pass.sorted.get().set(at, id);
    pass.lanes.get().set(at, lane);
    return Ok(true);
}

/// Moves jobs taken from `pending` to their name lanes. New lanes miss this call's round, so work remains.
#[cold]
pub fn sort_into_lanes<'a>(s: &Server<'a>, lease: &'a Claim<'a>, pass: &'a Pass<'a>) -> Act<()> {
    move_to_lanes(s, lease.base, pass.sorted.get(), pass.lanes.get(), pass.scores.get())?;
    lease.sorted.set(lease.sorted.get() + pass.sorted.get().len());
    if lease.sorted.get() >= SORT_MAX {
        lease.full.set(true);
    }
    Ok(())
}

/// Writes the jobs that a pass removed but did not lease.
#[cold]
pub fn place_aside<'a>(s: &Server<'a>, lease: &'a Claim<'a>, pass: &'a Pass<'a>, lane: Text<'a>) -> Act<()> {
    if pass.late.get().len() > 0 {
        postpone(s, lease, pass, lane)?;
    }
    if pass.sorted.get().len() > 0 {
        sort_into_lanes(s, lease, pass)?;
    }
    if pass.begun.get().len() + pass.overdue.get().len() > 0 {
        end_timed(s, lease.base, pass.parent)?;
    }
    lease.overdue.set(lease.overdue.get() + pass.overdue.get().len());
    if lease.overdue.get() >= OVERDUE_MAX {
        lease.full.set(true);
    }
    Ok(())
}

/// Whether a rate limit applies to the claim.
pub fn is_paying<'a>(lease: &'a Claim<'a>) -> bool {
    return lease.gate.get().rate.get().is_some() || lease.lane_rate.get().is_some();
}

/// Whether the rate limits allow this cost. The lane is checked first, so that only it is blocked.
pub fn suffices<'a>(s: &Server<'a>, lease: &'a Claim<'a>, cost: Option<Text<'a>>) -> Act<bool> {
    let of_lane: Option<&'a Rate<'a>> = lease.lane_rate.get();
    let of_queue: Option<&'a Rate<'a>> = lease.gate.get().rate.get();
    if of_lane.is_some() && !(affords(s, of_lane.unwrap(), cost)?) {
        return Ok(false);
    }
    return Ok(of_queue.is_none() || affords(s, of_queue.unwrap(), cost)?);
}

/// Charges a job's cost to the rate limits.
pub fn pay<'a>(s: &Server<'a>, lease: &'a Claim<'a>, cost: Option<Text<'a>>) -> Act<()> {
    let of_lane: Option<&'a Rate<'a>> = lease.lane_rate.get();
    let of_queue: Option<&'a Rate<'a>> = lease.gate.get().rate.get();
    if of_lane.is_some() {
        charge(s, of_lane.unwrap(), cost)?;
    }
    if of_queue.is_some() {
        charge(s, of_queue.unwrap(), cost)?;
    }
    Ok(())
}

/// Returns whether something prevents leasing a job, and records it after type-checking the affected keys. A job that
/// costs too much sets `short` and stays; all others leave their set.
#[cold]
pub fn set_aside<'a>(s: &Server<'a>, lease: &'a Claim<'a>, pass: &'a Pass<'a>, id: Text<'a>, fields: List<'a, Option<Text<'a>>>, lane: Text<'a>) -> Act<bool> {
    let pays: bool = is_paying(lease);
    let cost: Option<Text<'a>> = if pays { s.hget(&[Arg::Text(s.concat(&[lease.base, text!(b"job:"), id])), Arg::Word(text!(b"cost"))])? } else { None };
    let goes: bool = !pays || suffices(s, lease, cost)?;
    // An expired job is marked dead after this pass.
    if lease.timed.get() > 0 && note_timed(s, lease.base, pass.parent, id, goes, lease.takes_doomed.get())? {
        return Ok(true);
    }
    // A job with a limited name is routed to its name lane.
    let is_named: bool = lane == text!(b"") && fields.pick(5).is_none() && lease.gate.get().named.get();
    if is_named && note_sorted(s, lease, pass, id, fields.pick(3))? {
        return Ok(true);
    }
    if lane != text!(b"") && is_late(s, fields)? {
        note_late(s, lease, pass, id, fields.pick(9), lane)?;
        return Ok(true);
    }
    if pays && goes {
        pay(s, lease, cost)?;
    }
    lease.short.set(!goes);
    return Ok(lease.short.get());
}

/// Type-checks and records the lane of a job found in `pending`.
#[cold]
pub fn note_foreign<'a>(s: &Server<'a>, base: Text<'a>, pass: &'a Pass<'a>, group: Text<'a>) -> Act<()> {
    read_lanes(s, base, s.list(&[group]), 1)?;
    if pass.foreign.get().len() == 0 {
        pass.foreign.set(s.list::<Text<'a>>(&[]));
    }
    pass.foreign.get().push(group);
    Ok(())
}

/// Increments the active counts for lane jobs claimed from `pending`.
#[cold]
pub fn occupy_foreign<'a>(s: &Server<'a>, base: Text<'a>, groups: List<'a, Text<'a>>) -> Act<()> {
    for group in groups.iter() {
        occupy_lane(s, base, group)?;
    }
    Ok(())
}

/// Leases the removed IDs and fills in their tokens in the reply, starting at `from`.
pub fn lease_all<'a>(s: &Server<'a>, claim: &'a Claim<'a>, pass: &'a Pass<'a>, lane: Text<'a>, from: i64) -> Act<()> {
    let jobs: List<'a, Value<'a>> = claim.jobs;
    let ids: List<'a, Text<'a>> = pass.ids;
    let rows: List<'a, Text<'a>> = pass.rows;
    let tokens: List<'a, i64> = pass.tokens;
    let worker: Text<'a> = claim.worker;
    let stop: i64 = ids.len();
    let formers: List<'a, i64> = if claim.tokens.get() > 0 { recall_tokens(s, claim.base, ids, tokens)? } else { s.list::<i64>(&[]) };
    let started: Text<'a> = if claim.stamps.get() && stop > 0 { s.text(s.now()) } else { text!(b"") };
    let mut at: i64 = from + 1;
    {
        let mut i: i64 = 0;
        while i < stop {
            let token: i64 = tokens.get(i);
            if claim.prefetches.get() {
                s.hset(&[Arg::Text(rows.get(i)), Arg::Word(text!(b"state")), Arg::Word(text!(b"active")), Arg::Word(text!(b"attempts")), Arg::Int(token), Arg::Word(text!(b"owner")), Arg::Text(worker), Arg::Word(text!(b"started_at")), Arg::Text(started), Arg::Word(text!(b"reserved")), Arg::Int(token)])?;
            } else if claim.stamps.get() {
                s.hset(&[Arg::Text(rows.get(i)), Arg::Word(text!(b"state")), Arg::Word(text!(b"active")), Arg::Word(text!(b"attempts")), Arg::Int(token), Arg::Word(text!(b"owner")), Arg::Text(worker), Arg::Word(text!(b"started_at")), Arg::Text(started)])?;
            } else if worker != text!(b"") {
                s.hset(&[Arg::Text(rows.get(i)), Arg::Word(text!(b"state")), Arg::Word(text!(b"active")), Arg::Word(text!(b"attempts")), Arg::Int(token), Arg::Word(text!(b"owner")), Arg::Text(worker)])?;
            } else {
                if pass.owners.pick(i).is_some() {
                    s.hdel(&[Arg::Text(rows.get(i)), Arg::Word(text!(b"owner"))])?;
                }
                s.hset(&[Arg::Text(rows.get(i)), Arg::Word(text!(b"state")), Arg::Word(text!(b"active")), Arg::Word(text!(b"attempts")), Arg::Int(token)])?;
            }
            jobs.set(at, Value::from(token));
            at += 8;
            i += 1;
        }
    }
    if pass.foreign.get().len() > 0 {
        occupy_foreign(s, claim.base, pass.foreign.get())?;
    }
    if formers.len() > 0 {
        book_tokens(s, claim.base, ids, formers, jobs, from)?;
    }
    write_leases(s, claim.active, ids, claim.lease_ms)?;
    if lane != text!(b"") && stop > 0 {
        s.hincrby(&[Arg::Text(s.concat(&[claim.base, text!(b"gactive")])), Arg::Text(lane), Arg::Int(stop)])?;
    }
    Ok(())
}

/// Reads a waiting job. `attempts` is `false` if it cannot be leased: its hash is missing or places it elsewhere, or its
/// payload would exceed the budget, which also sets `full`.
pub fn read_waiting<'a>(s: &Server<'a>, claim: &'a Claim<'a>, row: Text<'a>, lane: Text<'a>) -> Act<List<'a, Option<Text<'a>>>> {
    let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(row), Arg::Word(text!(b"state")), Arg::Word(text!(b"attempts")), Arg::Word(text!(b"payload")), Arg::Word(text!(b"name")), Arg::Word(text!(b"opts")), Arg::Word(text!(b"group")), Arg::Word(text!(b"stalled")), Arg::Word(text!(b"deferred")), Arg::Word(text!(b"owner")), Arg::Word(text!(b"due"))])?;
    if fields.pick(0) != Some(text!(b"pending")) || (lane != text!(b"") && fields.pick(5) != Some(lane)) {
        fields.set(1, None);
    } else if fields.pick(1).is_some() {
        let bytes: i64 = if fields.pick(2).is_none() { 0 } else { fields.pick(2).unwrap().len() };
        if claim.payload.get() > 0 && claim.payload.get() + bytes > PAYLOAD_MAX {
            claim.full.set(true);
            fields.set(1, None);
        } else {
            claim.payload.set(claim.payload.get() + bytes);
        }
    }
    return Ok(fields);
}

/// Writes the reply entry for a first claim. The token is filled in when the job is leased.
pub fn answer<'a>(jobs: List<'a, Value<'a>>, at: i64, id: Text<'a>, fields: List<'a, Option<Text<'a>>>) {
    jobs.set(at, Value::from(id));
    jobs.set(at + 1, Value::from(0));
    jobs.set(at + 2, Value::from(if fields.pick(2).is_none() { text!(b"") } else { fields.pick(2).unwrap() }));
    jobs.set(at + 3, Value::from(if fields.pick(3).is_none() { text!(b"") } else { fields.pick(3).unwrap() }));
    jobs.set(at + 4, Value::from(if fields.pick(4).is_none() { text!(b"") } else { fields.pick(4).unwrap() }));
    jobs.set(at + 5, Value::from(if fields.pick(5).is_none() { text!(b"") } else { fields.pick(5).unwrap() }));
    jobs.set(at + 6, Value::from(text!(b"")));
    jobs.set(at + 7, Value::from(text!(b"")));
}

/// Adds a previously claimed job's counters to its reply entry.
#[cold]
pub fn answer_counters<'a>(claim: &'a Claim<'a>, at: i64, id: Text<'a>, stalled: Option<Text<'a>>, deferred: Option<Text<'a>>) {
    if stalled.is_some() {
        claim.jobs.set(at + 6, Value::from(stalled.unwrap()));
        claim.stalled.push(id);
    }
    if deferred.is_some() {
        claim.jobs.set(at + 7, Value::from(deferred.unwrap()));
    }
}

/// Fast path for `pending` when no job can be skipped. Returns how many IDs leave the set. It does not read the counters
/// of never-claimed jobs, or an owner that will be overwritten.
pub fn read_flat<'a>(s: &Server<'a>, claim: &'a Claim<'a>, pass: &'a Pass<'a>, waiting: List<'a, Text<'a>>) -> Act<i64> {
    let prefix: Text<'a> = s.concat(&[claim.base, text!(b"job:")]);
    let ids: List<'a, Text<'a>> = pass.ids;
    let rows: List<'a, Text<'a>> = pass.rows;
    let tokens: List<'a, i64> = pass.tokens;
    let jobs: List<'a, Value<'a>> = claim.jobs;
    let is_owned: bool = claim.worker != text!(b"");
    let stop: i64 = waiting.len();
    let mut bytes: i64 = claim.payload.get();
    let mut at: i64 = jobs.len();
    let mut next: i64 = 0;
    // Consecutive jobs usually have the same attempt count.
    let mut known: Text<'a> = text!(b"0");
    let mut token: i64 = 1;
    {
        let mut i: i64 = 0;
        while i < stop {
            let id: Text<'a> = waiting.get(i);
            let row: Text<'a> = s.concat(&[prefix, id]);
            let fields: List<'a, Option<Text<'a>>> = if is_owned { s.hmget(&[Arg::Text(row), Arg::Word(text!(b"state")), Arg::Word(text!(b"attempts")), Arg::Word(text!(b"payload")), Arg::Word(text!(b"name")), Arg::Word(text!(b"opts")), Arg::Word(text!(b"group"))])? } else { s.hmget(&[Arg::Text(row), Arg::Word(text!(b"state")), Arg::Word(text!(b"attempts")), Arg::Word(text!(b"payload")), Arg::Word(text!(b"name")), Arg::Word(text!(b"opts")), Arg::Word(text!(b"group")), Arg::Word(text!(b"owner"))])? };
            let attempts: Option<Text<'a>> = fields.pick(1);
            if fields.pick(0) == Some(text!(b"pending")) && attempts.is_some() {
                let size: i64 = if fields.pick(2).is_none() { 0 } else { fields.pick(2).unwrap().len() };
                if bytes > 0 && bytes + size > PAYLOAD_MAX {
                    claim.full.set(true);
                    claim.payload.set(bytes);
                    return Ok(i);
                }
                bytes += size;
                if attempts != Some(known) {
                    // Parse now: a non-numeric `attempts` must abort before IDs leave the set.
                    token = s.num(attempts.unwrap())? + 1;
                    known = attempts.unwrap();
                }
                ids.set(next, id);
                rows.set(next, row);
                tokens.set(next, token);
                answer(jobs, at, id, fields);
                if attempts != Some(text!(b"0")) {
                    let counters: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(row), Arg::Word(text!(b"stalled")), Arg::Word(text!(b"deferred"))])?;
                    answer_counters(claim, at, id, counters.pick(0), counters.pick(1));
                }
                let group: Option<Text<'a>> = fields.pick(5);
                if group.is_some() {
                    note_foreign(s, claim.base, pass, group.unwrap())?;
                }
                if !is_owned {
                    pass.owners.set(next, fields.pick(6));
                }
                at += 8;
                next += 1;
            }
            i += 1;
        }
    }
    claim.payload.set(bytes);
    return Ok(stop);
}

/// Slow path: reads jobs until the claim is full or a job blocks its lane. Returns how many IDs leave the set. With
/// `mayStand`, every job is checked, not just those that are not yet due.
pub fn read_choosing<'a>(s: &Server<'a>, lease: &'a Claim<'a>, pass: &'a Pass<'a>, waiting: List<'a, Text<'a>>, lane: Text<'a>, may_stand: bool) -> Act<i64> {
    let prefix: Text<'a> = s.concat(&[lease.base, text!(b"job:")]);
    let ids: List<'a, Text<'a>> = pass.ids;
    let stop: i64 = waiting.len();
    let mut looked: i64 = 0;
    while looked < stop && !lease.full.get() && !lease.held.get() && !lease.short.get() && lease.sorted.get() + pass.sorted.get().len() < SORT_MAX && lease.overdue.get() + pass.overdue.get().len() < OVERDUE_MAX {
        let row: Text<'a> = s.concat(&[prefix, waiting.get(looked)]);
        let fields: List<'a, Option<Text<'a>>> = read_waiting(s, lease, row, lane)?;
        let attempts: Option<Text<'a>> = fields.pick(1);
        let looks: bool = may_stand || (lane != text!(b"") && fields.pick(9).is_some());
        if attempts.is_some() && looks && set_aside(s, lease, pass, waiting.get(looked), fields, lane)? {
            // This pass skips the job.
        } else if attempts.is_some() {
            // Parse before the ID leaves the set, as in the fast path.
            let at: i64 = ids.len();
            pass.tokens.set(at, s.num(attempts.unwrap())? + 1);
            ids.set(at, waiting.get(looked));
            pass.rows.set(at, row);
            pass.owners.set(at, fields.pick(8));
            if lane == text!(b"") && fields.pick(5).is_some() {
                note_foreign(s, lease.base, pass, fields.pick(5).unwrap())?;
            }
            let place: i64 = lease.jobs.len();
            answer(lease.jobs, place, waiting.get(looked), fields);
            if fields.pick(6).is_some() || fields.pick(7).is_some() {
                answer_counters(lease, place, waiting.get(looked), fields.pick(6), fields.pick(7));
            }
        }
        if !lease.full.get() && !lease.short.get() {
            looked += 1;
        }
    }
    return Ok(looked);
}

/// Reads jobs to prefetch and returns how many leave the set. It stops at a job that a later add could overtake
/// (priority) or replace (deduplication), and at one that was claimed before, which may have crashed its worker.
#[cold]
pub fn read_ahead<'a>(s: &Server<'a>, claim: &'a Claim<'a>, pass: &'a Pass<'a>, waiting: List<'a, Text<'a>>) -> Act<i64> {
    let prefix: Text<'a> = s.concat(&[claim.base, text!(b"job:")]);
    let jobs: List<'a, Value<'a>> = claim.jobs;
    let from: i64 = jobs.len();
    let stop: i64 = waiting.len();
    {
        let mut i: i64 = 0;
        while i < stop {
            let id: Text<'a> = waiting.get(i);
            let row: Text<'a> = s.concat(&[prefix, id]);
            let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(row), Arg::Word(text!(b"state")), Arg::Word(text!(b"attempts")), Arg::Word(text!(b"payload")), Arg::Word(text!(b"name")), Arg::Word(text!(b"opts")), Arg::Word(text!(b"group")), Arg::Word(text!(b"priority")), Arg::Word(text!(b"dedup"))])?;
            let is_fresh: bool = fields.pick(0) == Some(text!(b"pending")) && fields.pick(1) == Some(text!(b"0"));
            let is_plain: bool = fields.pick(5).is_none() && fields.pick(6).is_none() && (fields.pick(7).is_none() || fields.pick(7) == Some(text!(b"")));
            let bytes: i64 = claim.payload.get() + (if fields.pick(2).is_none() { 0 } else { fields.pick(2).unwrap().len() });
            if !is_fresh || !is_plain || bytes > PAYLOAD_MAX {
                claim.short.set(true);
                return Ok(i);
            }
            claim.payload.set(bytes);
            pass.ids.set(i, id);
            pass.rows.set(i, row);
            pass.tokens.set(i, 1);
            answer(jobs, from + i * 8, id, fields);
            i += 1;
        }
    }
    return Ok(stop);
}

/// Reads a pass's job hashes and returns how many IDs to remove from the set.
pub fn read_pass<'a>(s: &Server<'a>, claim: &'a Claim<'a>, pass: &'a Pass<'a>, waiting: List<'a, Text<'a>>, lane: Text<'a>) -> Act<i64> {
    if claim.prefetches.get() {
        return Ok(read_ahead(s, claim, pass, waiting)?);
    }
    let may_stand: bool = claim.timed.get() > 0 || is_paying(claim) || (lane == text!(b"") && claim.gate.get().named.get());
    if lane == text!(b"") && !may_stand {
        return Ok(read_flat(s, claim, pass, waiting)?);
    }
    return Ok(read_choosing(s, claim, pass, waiting, lane, may_stand)?);
}

/// Emits claim events before the jobs leave their set. Their reply entries start at `from`.
pub fn emit_active<'a>(s: &Server<'a>, lease: &'a Claim<'a>, pass: &'a Pass<'a>, from: i64) -> Act<()> {
    let worker: Text<'a> = event_field(s, text!(b"worker"), lease.worker);
    let stop: i64 = pass.ids.len();
    {
        let mut i: i64 = 0;
        while i < stop {
            let stored: Option<Text<'a>> = s.hget(&[Arg::Text(pass.rows.get(i)), Arg::Word(text!(b"alias"))])?;
            let alias: Text<'a> = if stored.is_none() { text!(b"") } else { stored.unwrap() };
            let name: Text<'a> = lease.jobs.get(from + i * 8 + 3).text();
            let group: Text<'a> = lease.jobs.get(from + i * 8 + 5).text();
            if lease.audience.get() > LIVE_ONLY && group == text!(b"") && alias == text!(b"") {
                publish_event(s, lease.base, text!(b"active"), pass.ids.get(i), s.concat(&[event_field(s, text!(b"name"), name), worker]))?;
            } else {
                let more: List<'a, Text<'a>> = s.list(&[text!(b"name"), name, text!(b"lane"), group, text!(b"worker"), lease.worker, text!(b"alias"), alias]);
                emit_event(s, lease.base, text!(b"active"), pass.ids.get(i), more)?;
            }
            i += 1;
        }
    }
    Ok(())
}

/// Claims up to `want` jobs from one sorted set: `pending` (`lane` empty) or a lane. Returns how many; fewer than `want`
/// means that the set is empty or that the claim is `full`.
pub fn claim_from<'a>(s: &Server<'a>, claim: &'a Claim<'a>, key: Text<'a>, lane: Text<'a>, want: i64) -> Act<i64> {
    let mut taken: i64 = 0;
    while taken < want && !claim.full.get() && !claim.held.get() && !claim.short.get() {
        let room: i64 = i64::min(i64::min(want - taken, PASS_MAX), LOOKS_MAX - claim.looks.get());
        if room <= 0 {
            claim.full.set(true);
            return Ok(taken);
        }
        let waiting: List<'a, Text<'a>> = s.zrange(&[Arg::Text(key), Arg::Int(0), Arg::Int(room - 1)])?;
        let stop: i64 = waiting.len();
        if stop == 0 {
            return Ok(taken);
        }
        let pass: &'a Pass<'a> = s.make(Pass { parent: s.make(Timed { begun: Cell::new(s.list(&[])), overdue: Cell::new(s.list(&[])), here: Here::new() }), ids: s.list::<Text<'a>>(&[]), rows: s.list::<Text<'a>>(&[]), tokens: s.list::<i64>(&[]), owners: s.list::<Option<Text<'a>>>(&[]), foreign: Cell::new(s.list(&[])), late: Cell::new(s.list(&[])), dues: Cell::new(s.list(&[])), sorted: Cell::new(s.list(&[])), lanes: Cell::new(s.list(&[])), scores: Cell::new(s.list(&[])), here: Here::new() });
        let from: i64 = claim.jobs.len();
        let looked: i64 = read_pass(s, claim, pass, waiting, lane)?;
        if looked > 0 {
            if claim.audience.get() > 0 {
                emit_active(s, claim, pass, from)?;
            }
            s.zremrangebyrank(&[Arg::Text(key), Arg::Int(0), Arg::Int(looked - 1)])?;
            lease_all(s, claim, pass, lane, from)?;
            if pass.ids.len() < looked || pass.begun.get().len() > 0 {
                place_aside(s, claim, pass, lane)?;
            }
        }
        taken += pass.ids.len();
        claim.taken.set(claim.taken.get() + pass.ids.len());
        claim.looks.set(claim.looks.get() + looked);
        if stop < room {
            return Ok(taken);
        }
        // Only a job with a score above 0 can be yielding.
        if s.zcount(&[Arg::Text(key), Arg::Word(text!(b"(0")), Arg::Word(text!(b"+inf"))])? > 0 {
            take_turns(s, claim.base, lane, pass.tokens)?;
        }
    }
    return Ok(taken);
}

/// Formats claimed jobs as (id, payload, token).
pub fn plain_jobs<'a>(s: &Server<'a>, claim: &'a Claim<'a>) -> List<'a, List<'a, Value<'a>>> {
    let out: List<'a, List<'a, Value<'a>>> = s.list::<List<'a, Value<'a>>>(&[]);
    let jobs: List<'a, Value<'a>> = claim.jobs;
    let stop: i64 = jobs.len();
    {
        let mut i: i64 = 0;
        while i < stop {
            out.push(s.list(&[jobs.get(i), jobs.get(i + 2), jobs.get(i + 1)]));
            i += 8;
        }
    }
    return out;
}