// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! Concurrency and rate limits.
//!
//! Queue limits are in `meta` (`concurrency`, and `max` claims per `duration` ms), and lane rates in `rate`. Limited
//! jobs are not modified. A rate-limited lane leaves the ring and enters the `rest` set, where the empty name means the
//! queue. A new head of `rest` wakes a worker to set a timer.
//!
//! `burst` selects the algorithm and the meaning of the usage values:
//!
//! - Absent: a fixed window from the first claim, as in protocol 3. `at` is its end and `level` its claims.
//!
//! - 0: a sliding window. `at` is its start, `level` its claims and `before` the previous window's, weighted by overlap.
//!
//! - Positive: a token bucket of that size, refilled at `max` per `duration`. `level` is the usage at time `at`, in
//! claims x duration.
//!
//! Values stay below 2^53, because `max` and `burst` are at most 2^20 and `duration` at most 2^31. A job's `cost`
//! (default 1) is charged to each limit, capped at its capacity so that the job can eventually run. A job that costs
//! more than remains blocks its lane or queue until there is enough.

use crate::runtime::*;
use crate::act::step::bound::{NUMBER_MAX};

/// The largest `max` and burst.
pub const RATE_MAX: i64 = 1048576;

/// The longest duration of a rate, in ms: 24 days.
pub const RATE_MS_MAX: i64 = 2147483648;

/// The `burst` value that selects a fixed window.
pub const WINDOW: i64 = -1;

/// A rate limit and its usage during one call.
pub struct Rate<'a> {
    /// A lane, or empty for the queue.
    pub subject: Text<'a>,
    pub max: i64,
    pub duration: i64,
    pub burst: i64,
    pub at: Cell<i64>,
    pub level: Cell<i64>,
    pub before: Cell<i64>,
    /// This call's remaining and consumed capacity.
    pub left: Cell<i64>,
    pub spent: Cell<i64>,
    /// The next job's cost if it exceeds the remaining capacity, otherwise 0.
    pub lacks: Cell<i64>,
    pub here: Here<'a>,
}

/// Parses an integer field that another client may have written. Returns `other` if it is invalid.
pub fn number_in<'a>(s: &Server<'a>, field: Option<Text<'a>>, most: i64, other: i64) -> Act<i64> {
    return Ok(if field.is_some() && s.int(field.unwrap(), 0, most) { s.num(field.unwrap())? } else { other });
}

/// Advances usage to the current time. Resets it if the clock moved backwards.
pub fn age<'a>(s: &Server<'a>, rate: &'a Rate<'a>) {
    let now: i64 = s.now();
    let duration: i64 = rate.duration;
    if rate.burst == WINDOW {
        if rate.at.get() <= now || rate.at.get() > now + duration {
            rate.at.set(now + duration);
            rate.level.set(0);
        }
        return;
    }
    let elapsed: i64 = now - rate.at.get();
    if rate.burst > 0 {
        let gone: i64 = i64::min(rate.level.get(), rate.burst * duration);
        if elapsed > 0 {
            rate.level.set(if elapsed * rate.max >= gone { 0 } else { gone - elapsed * rate.max });
        } else {
            rate.level.set(gone);
        }
        rate.at.set(now);
    } else if elapsed < 0 || elapsed >= 2 * duration {
        rate.at.set(now);
        rate.level.set(0);
        rate.before.set(0);
    } else if elapsed >= duration {
        rate.at.set(rate.at.get() + duration);
        rate.before.set(rate.level.get());
        rate.level.set(0);
    }
}

/// The capacity of an updated rate limit, which caps a job's cost.
pub fn capacity<'a>(rate: &'a Rate<'a>) -> i64 {
    return if rate.burst > 0 { rate.burst } else { rate.max };
}

/// The claims remaining in an updated rate limit.
pub fn allowance<'a>(s: &Server<'a>, rate: &'a Rate<'a>) -> i64 {
    let duration: i64 = rate.duration;
    if rate.burst > 0 {
        return i64::max(0, floor_div((rate.burst * duration - rate.level.get()), duration));
    }
    if rate.burst == WINDOW {
        return i64::max(0, rate.max - rate.level.get());
    }
    let share: i64 = floor_div((rate.before.get() * (duration - (s.now() - rate.at.get()))), duration);
    return i64::max(0, rate.max - rate.level.get() - share);
}

/// When an updated rate limit will next allow `need` claims.
pub fn free_at<'a>(s: &Server<'a>, rate: &'a Rate<'a>, need: i64) -> i64 {
    let duration: i64 = rate.duration;
    if rate.burst == WINDOW {
        return rate.at.get();
    }
    if rate.burst > 0 {
        return s.now() + ceil_div((rate.level.get() + (need - rate.burst) * duration), rate.max);
    }
    let is_full: bool = rate.level.get() + need > rate.max;
    let from: i64 = if is_full { rate.at.get() + duration } else { rate.at.get() };
    let fading: i64 = if is_full { rate.level.get() } else { rate.before.get() };
    let room: i64 = (if is_full { rate.max } else { rate.max - rate.level.get() }) - need + 1;
    // The first time at which the previous window's weighted share fits.
    let wait: i64 = if fading < room { 0 } else { duration - ceil_div((room * duration), fading) + 1 };
    return from + i64::max(0, wait);
}

/// The cooldown end of a lane, or of the queue for an empty name; 0 for none.
pub fn rests_until<'a>(s: &Server<'a>, base: Text<'a>, subject: Text<'a>) -> Act<i64> {
    let until: Option<Text<'a>> = s.zscore(&[Arg::Text(s.concat(&[base, text!(b"rest")])), Arg::Text(subject)])?;
    return Ok(if until.is_none() { 0 } else { s.num(until.unwrap())? });
}

/// Whether a lane is in cooldown, including a due one that no claim has ended yet.
pub fn is_resting<'a>(s: &Server<'a>, base: Text<'a>, lane: Text<'a>) -> Act<bool> {
    return Ok(s.zscore(&[Arg::Text(s.concat(&[base, text!(b"rest")])), Arg::Text(lane)])?.is_some());
}

/// Starts or extends a lane or queue cooldown. Deletes before writing, so that it works at `maxmemory`.
pub fn start_cooldown<'a>(s: &Server<'a>, base: Text<'a>, subject: Text<'a>, until: i64) -> Act<()> {
    if rests_until(s, base, subject)? >= until {
        return Ok(());
    }
    s.zrem(&[Arg::Text(s.concat(&[base, text!(b"rest")])), Arg::Text(subject)])?;
    s.zadd(&[Arg::Text(s.concat(&[base, text!(b"rest")])), Arg::Int(until), Arg::Text(subject)])?;
    Ok(())
}

/// Parses max, duration, burst, at, level and before, starting at index `from`.
pub fn rate_of<'a>(s: &Server<'a>, subject: Text<'a>, fields: List<'a, Option<Text<'a>>>, from: i64) -> Act<Option<&'a Rate<'a>>> {
    let max: i64 = number_in(s, fields.pick(from), RATE_MAX, 0)?;
    let duration: i64 = number_in(s, fields.pick(from + 1), RATE_MS_MAX, 0)?;
    if max == 0 || duration == 0 {
        return Ok(None);
    }
    let rate: &'a Rate<'a> = s.make(Rate { subject: subject, max: max, duration: duration, burst: number_in(s, fields.pick(from + 2), RATE_MAX, WINDOW)?, at: Cell::new(number_in(s, fields.pick(from + 3), NUMBER_MAX, 0)?), level: Cell::new(number_in(s, fields.pick(from + 4), NUMBER_MAX, 0)?), before: Cell::new(number_in(s, fields.pick(from + 5), RATE_MAX, 0)?), left: Cell::new(0), spent: Cell::new(0), lacks: Cell::new(0), here: Here::new() });
    age(s, rate);
    rate.left.set(allowance(s, rate));
    return Ok(Some(rate));
}

/// Returns a lane's rate limit and remaining capacity, or `false`.
pub fn read_lane_rate<'a>(s: &Server<'a>, base: Text<'a>, lane: Text<'a>) -> Act<Option<&'a Rate<'a>>> {
    let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(s.concat(&[base, text!(b"rate")])), Arg::Text(s.concat(&[text!(b"m"), lane])), Arg::Text(s.concat(&[text!(b"d"), lane])), Arg::Text(s.concat(&[text!(b"b"), lane])), Arg::Text(s.concat(&[text!(b"a"), lane])), Arg::Text(s.concat(&[text!(b"l"), lane])), Arg::Text(s.concat(&[text!(b"p"), lane]))])?;
    return Ok(rate_of(s, lane, fields, 0)?);
}

/// The queue's rate limit, or `false`. An externally written `limiter` counter applies while no EchoMQ window is open.
pub fn read_queue_rate<'a>(s: &Server<'a>, base: Text<'a>, settings: List<'a, Option<Text<'a>>>) -> Act<Option<&'a Rate<'a>>> {
    let spent: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(s.concat(&[base, text!(b"rate")])), Arg::Word(text!(b"a")), Arg::Word(text!(b"l")), Arg::Word(text!(b"p"))])?;
    let fields: List<'a, Option<Text<'a>>> = s.list(&[settings.pick(2), settings.pick(3), settings.pick(4), spent.pick(0), spent.pick(1), spent.pick(2)]);
    let rate: Option<&'a Rate<'a>> = rate_of(s, text!(b""), fields, 0)?;
    if rate.is_none() || rate.unwrap().burst != WINDOW || rate.unwrap().level.get() > 0 {
        return Ok(rate);
    }
    if s.holds(s.concat(&[base, text!(b"limiter")]))? != text!(b"string") {
        return Ok(Some(rate.unwrap()));
    }
    let count: i64 = number_in(s, s.get(&[Arg::Text(s.concat(&[base, text!(b"limiter")]))])?, RATE_MAX, 0)?;
    if count == 0 {
        return Ok(Some(rate.unwrap()));
    }
    let left: i64 = s.pttl(&[Arg::Text(s.concat(&[base, text!(b"limiter")]))])?;
    if left <= 0 || left > rate.unwrap().duration {
        return Ok(Some(rate.unwrap()));
    }
    rate.unwrap().at.set(s.now() + left);
    rate.unwrap().level.set(count);
    rate.unwrap().left.set(allowance(s, rate.unwrap()));
    return Ok(Some(rate.unwrap()));
}

/// The queue limits that apply to a claim.
pub struct Gate<'a> {
    /// The number of jobs allowed, up to the requested count.
    pub room: Cell<i64>,
    /// The rate of the queue, `false` for none.
    pub rate: Cell<Option<&'a Rate<'a>>>,
    /// Whether any limit other than a pause applies, so that this call must check and update it.
    pub limited: Cell<bool>,
    /// Whether lanes have rates.
    pub rated: Cell<bool>,
    /// Whether any job name has a limit, which routes matching jobs from `pending` to lanes.
    pub named: Cell<bool>,
    /// Cooldowns started by this call: lanes, or an empty name for the queue.
    pub rested: List<'a, Text<'a>>,
    pub here: Here<'a>,
}

/// Starts a cooldown until the limit allows the next job's known cost.
pub fn send_to_rest<'a>(s: &Server<'a>, base: Text<'a>, gate: &'a Gate<'a>, rate: &'a Rate<'a>) -> Act<()> {
    let until: i64 = free_at(s, rate, i64::max(1, rate.lacks.get()));
    start_cooldown(s, base, rate.subject, until)?;
    gate.rested.push(rate.subject);
    if rate.subject == text!(b"") {
        // Protocol 3 clients see an exhausted counter that expires when claims resume.
        s.set(&[Arg::Text(s.concat(&[base, text!(b"limiter")])), Arg::Int(i64::max(rate.max, rate.level.get()))])?;
        s.pexpireat(&[Arg::Text(s.concat(&[base, text!(b"limiter")])), Arg::Int(until)])?;
    }
    Ok(())
}

/// The gate of a queue without any limit.
pub fn open_gate<'a>(s: &Server<'a>, want: i64) -> &'a Gate<'a> {
    return s.make(Gate { room: Cell::new(want), rate: Cell::new(None), limited: Cell::new(false), rated: Cell::new(false), named: Cell::new(false), rested: s.list::<Text<'a>>(&[]), here: Here::new() });
}

/// Reads the claim allowance of a queue with settings or cooldowns, and type-checks all limit keys.
#[cold]
pub fn read_gate<'a>(s: &Server<'a>, base: Text<'a>, want: i64) -> Act<&'a Gate<'a>> {
    let gate: &'a Gate<'a> = open_gate(s, want);
    let settings: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(s.concat(&[base, text!(b"meta")])), Arg::Word(text!(b"paused")), Arg::Word(text!(b"concurrency")), Arg::Word(text!(b"max")), Arg::Word(text!(b"duration")), Arg::Word(text!(b"burst"))])?;
    gate.limited.set(s.zcard(&[Arg::Text(s.concat(&[base, text!(b"rest")]))])? > 0 || settings.pick(2).is_some());
    if s.hlen(&[Arg::Text(s.concat(&[base, text!(b"rate")]))])? > 0 {
        gate.limited.set(true);
        gate.rated.set(true);
        gate.named.set(s.hexists(&[Arg::Text(s.concat(&[base, text!(b"rate")])), Arg::Word(text!(b"n"))])? == 1);
    }
    if settings.pick(0).is_some() || want == 0 || rests_until(s, base, text!(b""))? > s.now() {
        gate.room.set(0);
        return Ok(gate);
    }
    let ceiling: i64 = number_in(s, settings.pick(1), NUMBER_MAX, 0)?;
    if ceiling > 0 {
        gate.room.set(i64::min(want, i64::max(0, ceiling - s.zcard(&[Arg::Text(s.concat(&[base, text!(b"active")]))])?)));
    }
    if settings.pick(2).is_none() || gate.room.get() == 0 {
        return Ok(gate);
    }
    let rate: Option<&'a Rate<'a>> = read_queue_rate(s, base, settings)?;
    if rate.is_none() {
        return Ok(gate);
    }
    gate.rate.set(Some(rate.unwrap()));
    if rate.unwrap().left.get() == 0 {
        send_to_rest(s, base, gate, rate.unwrap())?;
    }
    gate.room.set(i64::min(gate.room.get(), rate.unwrap().left.get()));
    return Ok(gate);
}

/// Returns the rate limit capacity that a job's `cost` consumes.
pub fn price_of<'a>(s: &Server<'a>, rate: &'a Rate<'a>, cost: Option<Text<'a>>) -> Act<i64> {
    return Ok(i64::min(i64::max(1, number_in(s, cost, RATE_MAX, 1)?), capacity(rate)));
}

/// Whether a rate limit allows a job's `cost`. Sets `lacks` if not.
pub fn affords<'a>(s: &Server<'a>, rate: &'a Rate<'a>, cost: Option<Text<'a>>) -> Act<bool> {
    let price: i64 = price_of(s, rate, cost)?;
    rate.lacks.set(if price > rate.left.get() { price } else { 0 });
    return Ok(rate.lacks.get() == 0);
}

/// Charges a job's `cost` to a rate limit.
pub fn charge<'a>(s: &Server<'a>, rate: &'a Rate<'a>, cost: Option<Text<'a>>) -> Act<()> {
    let price: i64 = price_of(s, rate, cost)?;
    rate.left.set(rate.left.get() - price);
    rate.spent.set(rate.spent.get() + price);
    Ok(())
}

/// Saves usage and starts a cooldown if too little remains. Returns whether it did.
#[cold]
pub fn spend<'a>(s: &Server<'a>, base: Text<'a>, gate: &'a Gate<'a>, rate: &'a Rate<'a>) -> Act<bool> {
    let spent: i64 = rate.spent.get();
    if spent > 0 {
        let subject: Text<'a> = rate.subject;
        rate.level.set(rate.level.get() + if rate.burst > 0 { spent * rate.duration } else { spent });
        rate.spent.set(0);
        s.hset(&[Arg::Text(s.concat(&[base, text!(b"rate")])), Arg::Text(s.concat(&[text!(b"a"), subject])), Arg::Int(rate.at.get()), Arg::Text(s.concat(&[text!(b"l"), subject])), Arg::Int(rate.level.get())])?;
        if rate.burst == 0 {
            s.hset(&[Arg::Text(s.concat(&[base, text!(b"rate")])), Arg::Text(s.concat(&[text!(b"p"), subject])), Arg::Int(rate.before.get())])?;
        }
        if subject == text!(b"") && rate.burst == WINDOW {
            s.set(&[Arg::Text(s.concat(&[base, text!(b"limiter")])), Arg::Int(rate.level.get())])?;
            s.pexpireat(&[Arg::Text(s.concat(&[base, text!(b"limiter")])), Arg::Int(rate.at.get())])?;
        }
    }
    if rate.lacks.get() == 0 && rate.left.get() > 0 {
        return Ok(false);
    }
    send_to_rest(s, base, gate, rate)?;
    return Ok(true);
}

/// Whether limits block claims. Runs after writes, so it tolerates keys of the wrong type.
pub fn is_limited<'a>(s: &Server<'a>, base: Text<'a>) -> Act<bool> {
    if s.holds(s.concat(&[base, text!(b"rest")]))? == text!(b"zset") && rests_until(s, base, text!(b""))? > s.now() {
        return Ok(true);
    }
    let ceiling: i64 = number_in(s, s.hget(&[Arg::Text(s.concat(&[base, text!(b"meta")])), Arg::Word(text!(b"concurrency"))])?, NUMBER_MAX, 0)?;
    return Ok(ceiling > 0 && s.holds(s.concat(&[base, text!(b"active")]))? == text!(b"zset") && s.zcard(&[Arg::Text(s.concat(&[base, text!(b"active")]))])? >= ceiling);
}

/// Whether the queue has a concurrency limit, so that finishing any job can unblock another.
pub fn has_ceiling<'a>(s: &Server<'a>, base: Text<'a>) -> Act<bool> {
    return Ok(s.hexists(&[Arg::Text(s.concat(&[base, text!(b"meta")])), Arg::Word(text!(b"concurrency"))])? == 1);
}

/// Returns the lane that a field of `rate` configures, or an empty string for other fields.
pub fn rated_lane<'a>(s: &Server<'a>, field: Text<'a>) -> Text<'a> {
    return if s.char(field, 0) == text!(b"m") { field.from(1) } else { text!(b"") };
}

/// Derives the stored burst from max, duration, way and burst, starting at `from`: empty for a fixed window, `0` for a
/// sliding window, or the token bucket size.
pub fn burst_of<'a>(args: List<'a, Text<'a>>, from: i64) -> Text<'a> {
    if args.get(from + 2) == text!(b"window") {
        return text!(b"");
    }
    if args.get(from + 2) == text!(b"sliding") {
        return text!(b"0");
    }
    return if args.get(from + 3) == text!(b"0") { args.get(from) } else { args.get(from + 3) };
}

/// Whether a changed duration or burst invalidates the recorded usage.
pub fn changes_counting<'a>(before: List<'a, Option<Text<'a>>>, duration: Text<'a>, burst: Text<'a>) -> bool {
    return before.pick(0) != Some(duration) || (if before.pick(1).is_none() { text!(b"") } else { before.pick(1).unwrap() }) != burst;
}

/// Resets a rate limit's usage.
pub fn forget_spent<'a>(s: &Server<'a>, base: Text<'a>, subject: Text<'a>) -> Act<()> {
    s.hdel(&[Arg::Text(s.concat(&[base, text!(b"rate")])), Arg::Text(s.concat(&[text!(b"a"), subject])), Arg::Text(s.concat(&[text!(b"l"), subject])), Arg::Text(s.concat(&[text!(b"p"), subject]))])?;
    Ok(())
}