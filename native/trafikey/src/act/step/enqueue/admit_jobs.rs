// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! Validates, places and writes jobs given as `ADMIT` rows.
//!
//! All validation and key type checks precede the first write. As in `ENQUEUE`, set members are written before hashes.
//! Value offsets are computed once per run, because `ADMIT` and `TURN` determine throughput.

use crate::runtime::*;
use crate::act::step::claim::ttl::{limit_time};
use crate::act::step::claim::waiting::{order_of};
use crate::act::step::claim::wake::{is_open, push, push_if_claimable};
use crate::act::step::deduplication::dedup_rows::{judge_named, place_named, write_named};
use crate::act::step::enqueue::admission::{Admission, Arrival, Run, add_letters, due_of, except, offset_of, place, state_of};
use crate::act::step::enqueue::admit_event::{emit_add_events};
use crate::act::step::enqueue::admit_order::{place_arrivals};
use crate::act::step::enqueue::admit_rows::{is_named_shape};
use crate::act::step::event::event::{LIVE_ONLY, NO_AUDIENCE};
use crate::act::step::lane::lane::{is_servable, lane_key, read_lanes};
use crate::act::step::lane::lane_index::{has_lane_index, index_lane};
use crate::act::step::row::{NO_JOB_ID, is_job_id};

/// Keys or members per call, well below Lua's unpack limit.
pub const SPREAD_MAX: i64 = 400;

/// Creates an empty run. `keys` is reused to hold the keys of its new rows.
pub fn start_run<'a>(s: &Server<'a>, shape: Text<'a>, keys: List<'a, Text<'a>>) -> &'a Run<'a> {
    return s.make(Run { shape: shape, name: offset_of(shape, text!(b"n")), priority: offset_of(shape, text!(b"p")), lane: offset_of(shape, text!(b"g")), opts: offset_of(shape, text!(b"o")), due_at: offset_of(shape, text!(b"a")), due_in: offset_of(shape, text!(b"i")), expire: offset_of(shape, text!(b"x")), cost: offset_of(shape, text!(b"c")), lifo: offset_of(shape, text!(b"f")), is_named: is_named_shape(shape), fresh: s.list::<i64>(&[]), keys: keys, here: Here::new() });
}

/// Counts existing keys, in chunks.
pub fn count_existing<'a>(s: &Server<'a>, rows: List<'a, Text<'a>>) -> Act<i64> {
    let mut part: List<'a, Text<'a>> = s.list::<Text<'a>>(&[]);
    let mut count: i64 = 0;
    let stop: i64 = rows.len();
    if stop <= SPREAD_MAX {
        return Ok(s.exists(s.spread(&[], rows))?);
    }
    {
        let mut i: i64 = 0;
        while i < stop {
            part.push(rows.get(i));
            if part.len() >= SPREAD_MAX || i == stop - 1 {
                count += s.exists(s.spread(&[], part))?;
                part = s.list::<Text<'a>>(&[]);
            }
            i += 1;
        }
    }
    return Ok(count);
}

/// Reports a row whose ID exists or appeared earlier in this call.
#[cold]
pub fn except_twin<'a>(s: &Server<'a>, admission: &'a Admission<'a>, id: Text<'a>, row: Text<'a>, position: i64) -> Act<()> {
    let own: Option<Text<'a>> = admission.admitted.get(id);
    let stored: Option<Text<'a>> = if own.is_none() { s.hget(&[Arg::Text(row), Arg::Word(text!(b"state"))])? } else { Some(own.unwrap()) };
    except(admission, position, Value::from(s.list(&[Value::from(0), Value::from(if stored.is_none() { text!(b"unknown") } else { stored.unwrap() })])));
    Ok(())
}

/// Plans the rows of a run, some of which exist if `mixed`. They start at argument `first` and reply index `position`.
/// Returns an error or an empty string.
pub fn judge_rows<'a>(s: &Server<'a>, admission: &'a Admission<'a>, run: &'a Run<'a>, args: List<'a, Text<'a>>, first: i64, position: i64, mixed: bool) -> Act<Text<'a>> {
    let width: i64 = 2 + run.shape.len();
    let past: i64 = first + s.num(args.get(first - 1))? * width;
    let admitted: Dict<'a, Text<'a>> = admission.admitted;
    let fresh: List<'a, i64> = run.fresh;
    let keys: List<'a, Text<'a>> = run.keys;
    let mut index: i64 = 0;
    {
        let mut row: i64 = first;
        while row < past {
            let id: Text<'a> = args.get(row);
            let key: Text<'a> = keys.get(index);
            if admitted.get(id).is_some() || (mixed && s.exists(&[Arg::Text(key)])? == 1) {
                except_twin(s, admission, id, key, position + index)?;
            } else if run.is_named {
                let refusal: Text<'a> = judge_named(s, admission, run, args, row, position + index)?;
                if refusal != text!(b"") {
                    return Ok(refusal);
                }
            } else {
                admitted.set(id, place(s, admission, run, args, row, id, due_of(s, run, args, row)?)?);
                keys.set(fresh.len(), key);
                fresh.push(row);
            }
            index += 1;
            row += width;
        }
    }
    return Ok(text!(b""));
}

/// Checks the rows of one run, which begins at `at`; `position` is that of its first row. Returns an error or an empty
/// string.
pub fn judge_run<'a>(s: &Server<'a>, admission: &'a Admission<'a>, args: List<'a, Text<'a>>, at: i64, position: i64) -> Act<Text<'a>> {
    let shape: Text<'a> = args.get(at);
    let width: i64 = 2 + shape.len();
    let first: i64 = at + 2;
    let past: i64 = first + s.num(args.get(at + 1))? * width;
    let prefix: Text<'a> = s.concat(&[admission.base, text!(b"job:")]);
    let keys: List<'a, Text<'a>> = s.list::<Text<'a>>(&[]);
    let mut count: i64 = 0;
    {
        let mut row: i64 = first;
        while row < past {
            let id: Text<'a> = args.get(row);
            if !is_job_id(id) {
                return Ok(NO_JOB_ID);
            }
            keys.set(count, s.concat(&[prefix, id]));
            count += 1;
            row += width;
        }
    }
    let existing: i64 = count_existing(s, keys)?;
    let run: &'a Run<'a> = start_run(s, shape, keys);
    admission.runs.push(run);
    return Ok(judge_rows(s, admission, run, args, first, position, existing > 0)?);
}

/// Writes one row that carries more than a name and options: the three initial fields, then those that apply.
pub fn write_row<'a>(s: &Server<'a>, admission: &'a Admission<'a>, run: &'a Run<'a>, key: Text<'a>, args: List<'a, Text<'a>>, at: i64) -> Act<()> {
    let id: Text<'a> = args.get(at);
    let fields: List<'a, Text<'a>> = s.list(&[text!(b"state"), state_of(admission, id), text!(b"attempts"), text!(b"0"), text!(b"payload"), args.get(at + 1)]);
    add_letters(fields, run, args, at);
    s.hset(s.spread(&[Arg::Text(key)], fields))?;
    let due: Option<i64> = admission.dues.get(id);
    if due.is_some() {
        s.hset(&[Arg::Text(key), Arg::Word(text!(b"due")), Arg::Int(due.unwrap())])?;
    }
    if run.expire > 0 {
        limit_time(s, admission.base, id, due_of(s, run, args, at)?, args.get(at + run.expire))?;
    }
    Ok(())
}

/// Writes the rows of a run that carry more than a name and options.
#[cold]
pub fn write_rows<'a>(s: &Server<'a>, admission: &'a Admission<'a>, run: &'a Run<'a>, args: List<'a, Text<'a>>) -> Act<()> {
    let stop: i64 = run.fresh.len();
    {
        let mut i: i64 = 0;
        while i < stop {
            write_row(s, admission, run, run.keys.get(i), args, run.fresh.get(i))?;
            i += 1;
        }
    }
    Ok(())
}

/// Writes the hash of a waiting job that has at most a name and options.
pub fn write_plain_row<'a>(s: &Server<'a>, key: Text<'a>, payload: Text<'a>, name: Text<'a>, opts: Text<'a>) -> Act<()> {
    if name == text!(b"") || name == text!(b"default") {
        if opts == text!(b"") {
            s.hset(&[Arg::Text(key), Arg::Word(text!(b"state")), Arg::Word(text!(b"pending")), Arg::Word(text!(b"attempts")), Arg::Word(text!(b"0")), Arg::Word(text!(b"payload")), Arg::Text(payload)])?;
        } else {
            s.hset(&[Arg::Text(key), Arg::Word(text!(b"state")), Arg::Word(text!(b"pending")), Arg::Word(text!(b"attempts")), Arg::Word(text!(b"0")), Arg::Word(text!(b"payload")), Arg::Text(payload), Arg::Word(text!(b"opts")), Arg::Text(opts)])?;
        }
    } else if opts == text!(b"") {
        s.hset(&[Arg::Text(key), Arg::Word(text!(b"state")), Arg::Word(text!(b"pending")), Arg::Word(text!(b"attempts")), Arg::Word(text!(b"0")), Arg::Word(text!(b"payload")), Arg::Text(payload), Arg::Word(text!(b"name")), Arg::Text(name)])?;
    } else {
        s.hset(&[Arg::Text(key), Arg::Word(text!(b"state")), Arg::Word(text!(b"pending")), Arg::Word(text!(b"attempts")), Arg::Word(text!(b"0")), Arg::Word(text!(b"payload")), Arg::Text(payload), Arg::Word(text!(b"name")), Arg::Text(name), Arg::Word(text!(b"opts")), Arg::Text(opts)])?;
    }
    Ok(())
}

/// Writes the rows of one run. Those with at most a name and options are written without gathering fields.
pub fn write_run<'a>(s: &Server<'a>, admission: &'a Admission<'a>, run: &'a Run<'a>, args: List<'a, Text<'a>>) -> Act<()> {
    if run.priority + run.lane + run.due_at + run.due_in + run.expire + run.cost + run.lifo > 0 {
        write_rows(s, admission, run, args)?;
        return Ok(());
    }
    let fresh: List<'a, i64> = run.fresh;
    let keys: List<'a, Text<'a>> = run.keys;
    let name_at: i64 = run.name;
    let stop: i64 = fresh.len();
    {
        let mut i: i64 = 0;
        while i < stop {
            let at: i64 = fresh.get(i);
            let name: Text<'a> = if name_at > 0 { args.get(at + name_at) } else { text!(b"") };
            let opts: Text<'a> = if run.opts > 0 { args.get(at + run.opts) } else { text!(b"") };
            write_plain_row(s, keys.get(i), args.get(at + 1), name, opts)?;
            i += 1;
        }
    }
    Ok(())
}

/// Adds scores and members to a set, in chunks.
pub fn add_members<'a>(s: &Server<'a>, set: Text<'a>, members: List<'a, Value<'a>>) -> Act<()> {
    let mut part: List<'a, Value<'a>> = s.list::<Value<'a>>(&[]);
    let stop: i64 = members.len();
    if stop > 0 && stop <= SPREAD_MAX {
        s.zadd(s.spread(&[Arg::Text(set)], members))?;
        return Ok(());
    }
    {
        let mut i: i64 = 0;
        while i < stop {
            part.push(members.get(i));
            if part.len() >= SPREAD_MAX || i == stop - 1 {
                s.zadd(s.spread(&[Arg::Text(set)], part))?;
                part = s.list::<Value<'a>>(&[]);
            }
            i += 1;
        }
    }
    Ok(())
}

/// Adds jobs to their lanes. A lane joins the ring with its first job.
#[cold]
pub fn add_to_lanes<'a>(s: &Server<'a>, admission: &'a Admission<'a>) -> Act<()> {
    let base: Text<'a> = admission.base;
    let lanes: List<'a, Text<'a>> = admission.lanes;
    let stop: i64 = lanes.len();
    {
        let mut i: i64 = 0;
        while i < stop {
            let lane: Text<'a> = lane_key(s, base, lanes.get(i));
            let added: i64 = s.zadd(&[Arg::Text(lane), Arg::Int(admission.lane_scores.get(i / 2)), Arg::Text(lanes.get(i + 1))])?;
            if added == 1 && s.zcard(&[Arg::Text(lane)])? == 1 && is_servable(s, base, lanes.get(i))? {
                s.rpush(&[Arg::Text(s.concat(&[base, text!(b"ring")])), Arg::Text(lanes.get(i))])?;
            }
            i += 2;
        }
    }
    if !(has_lane_index(s, base)?) {
        return Ok(());
    }
    {
        let mut i: i64 = 0;
        while i < stop {
            index_lane(s, base, lanes.get(i))?;
            i += 2;
        }
    }
    Ok(())
}

/// Type-checks the keys of delayed and lane jobs before any write. `pending` needs no check, as it is written first.
#[cold]
pub fn read_targets<'a>(s: &Server<'a>, admission: &'a Admission<'a>, pending: Text<'a>) -> Act<()> {
    s.zcard(&[Arg::Text(pending)])?;
    s.zcard(&[Arg::Text(s.concat(&[admission.base, text!(b"schedule")]))])?;
    read_lanes(s, admission.base, admission.lanes, 2)?;
    Ok(())
}

/// Reads the order of a queue that has settings.
#[cold]
pub fn read_order<'a>(s: &Server<'a>, admission: &'a Admission<'a>) -> Act<()> {
    admission.order.set(order_of(s, admission.base, None)?);
    Ok(())
}

/// Reads subscribers and job order into the plan. Returns whether the queue has settings or cooldowns.
pub fn read_features<'a>(s: &Server<'a>, admission: &'a Admission<'a>) -> Act<bool> {
    let base: Text<'a> = admission.base;
    // `EXISTS` counts repeated keys, so subscribers add 3 and settings or cooldowns at most 2.
    let listeners: Text<'a> = s.concat(&[base, text!(b"listeners")]);
    let found: i64 = s.exists(&[Arg::Text(s.concat(&[base, text!(b"meta")])), Arg::Text(s.concat(&[base, text!(b"rest")])), Arg::Text(listeners), Arg::Text(listeners), Arg::Text(listeners)])?;
    let has_settings: bool = found != 0 && found != 3;
    if found >= 3 {
        admission.audience.set(if has_settings { 1 } else { 1 + LIVE_ONLY });
    }
    if has_settings {
        read_order(s, admission)?;
    }
    return Ok(has_settings);
}

/// Creates an empty plan.
pub fn start_admission<'a>(s: &Server<'a>, base: Text<'a>) -> &'a Admission<'a> {
    let arrivals: List<'a, &'a Arrival<'a>> = s.list::<&'a Arrival<'a>>(&[]);
    return s.make(Admission { base: base, runs: s.list::<&'a Run<'a>>(&[]), exceptions: s.list::<Value<'a>>(&[]), admitted: s.dict(), flat: s.list::<Value<'a>>(&[]), later: s.list::<Value<'a>>(&[]), dues: s.dict(), lanes: s.list::<Text<'a>>(&[]), lane_scores: s.list::<i64>(&[]), arrivals: arrivals, order: Cell::new(text!(b"")), last_lane: Cell::new(text!(b"")), is_last_ordered: Cell::new(false), named: Cell::new(None), audience: Cell::new(NO_AUDIENCE), here: Here::new() });
}

/// Plans and writes all runs in the validated `args`. Returns an error, or an empty string with per-row outcomes in
/// `exceptions`.
pub fn admit_runs<'a>(s: &Server<'a>, admission: &'a Admission<'a>, pending: Text<'a>, args: List<'a, Text<'a>>) -> Act<Text<'a>> {
    let base: Text<'a> = admission.base;
    let stop: i64 = args.len();
    let mut at: i64 = 0;
    let mut position: i64 = 0;
    let has_settings: bool = read_features(s, admission)?;
    while at < stop {
        let verdict: Text<'a> = judge_run(s, admission, args, at, position)?;
        if verdict != text!(b"") {
            return Ok(verdict);
        }
        let count: i64 = s.num(args.get(at + 1))?;
        position += count;
        at += 2 + count * (2 + args.get(at).len());
    }
    let named: bool = admission.named.get().is_some();
    if !named && admission.exceptions.len() == position * 2 {
        return Ok(text!(b""));
    }
    if named {
        place_named(s, admission, args)?;
    }
    let open: bool = !has_settings || is_open(s, base)?;
    for run in admission.runs.iter() {
        if run.expire > 0 {
            s.zcard(&[Arg::Text(s.concat(&[base, text!(b"ttl")]))])?;
        }
    }
    if admission.later.len() + admission.lanes.len() > 0 {
        read_targets(s, admission, pending)?;
    }
    if admission.audience.get() > 0 {
        emit_add_events(s, admission, args)?;
    }
    add_members(s, pending, admission.flat)?;
    if admission.later.len() > 0 {
        add_members(s, s.concat(&[base, text!(b"schedule")]), admission.later)?;
    }
    for run in admission.runs.iter() {
        write_run(s, admission, run, args)?;
    }
    if admission.lanes.len() > 0 {
        add_to_lanes(s, admission)?;
    }
    if admission.arrivals.len() > 0 {
        place_arrivals(s, admission, args)?;
    }
    if named {
        write_named(s, admission, args)?;
    }
    if has_settings || named || admission.flat.len() == 0 {
        push_if_claimable(s, base, open)?;
    } else if s.exists(&[Arg::Text(s.concat(&[base, text!(b"wake")]))])? == 0 {
        s.lpush(&[Arg::Text(s.concat(&[base, text!(b"wake")])), Arg::Word(text!(b"1"))])?;
    }
    if admission.later.len() > 0 {
        let head: List<'a, Text<'a>> = s.zrange(&[Arg::Text(s.concat(&[base, text!(b"schedule")])), Arg::Int(0), Arg::Int(0)])?;
        if head.len() > 0 && admission.admitted.get(head.get(0)) == Some(text!(b"scheduled")) {
            push(s, s.concat(&[base, text!(b"wake")]))?;
        }
    }
    return Ok(text!(b""));
}