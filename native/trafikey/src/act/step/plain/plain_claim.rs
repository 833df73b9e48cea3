// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! Claims plain jobs on the fast path of `TURN`, whose keys and arguments these functions take.

use crate::runtime::*;
use crate::act::step::claim::claim::{PAYLOAD_MAX};
use crate::act::step::event::event::{event_field, publish_event};

/// Returns the reply entries of the first `room` of the `waiting` jobs. Returns `false` if one of them was claimed
/// before, has a lane, a priority or a deduplication key, or exceeds the payload budget.
pub fn read_plain<'a>(s: &Server<'a>, keys: List<'a, Text<'a>>, waiting: List<'a, Text<'a>>, want: i64, room: i64) -> Act<Option<List<'a, Value<'a>>>> {
    let base: Text<'a> = keys.get(4);
    // A job with a score above 0 may be yielding, and claims recall those.
    if waiting.len() > want && s.zcount(&[Arg::Text(keys.get(0)), Arg::Word(text!(b"(0")), Arg::Word(text!(b"+inf"))])? > 0 {
        return Ok(None);
    }
    let stop: i64 = i64::min(waiting.len(), room);
    // Sized for one job, because Lua grows an empty list in four steps.
    let jobs: List<'a, Value<'a>> = s.list(&[Value::from(text!(b"")), Value::from(1), Value::from(text!(b"")), Value::from(text!(b"")), Value::from(text!(b"")), Value::from(text!(b"")), Value::from(text!(b"")), Value::from(text!(b""))]);
    let mut bytes: i64 = 0;
    {
        let mut i: i64 = 0;
        while i < stop {
            let id: Text<'a> = waiting.get(i);
            let row: Text<'a> = s.concat(&[base, text!(b"job:"), id]);
            let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(row), Arg::Word(text!(b"state")), Arg::Word(text!(b"attempts")), Arg::Word(text!(b"payload")), Arg::Word(text!(b"name")), Arg::Word(text!(b"opts")), Arg::Word(text!(b"group")), Arg::Word(text!(b"priority")), Arg::Word(text!(b"dedup"))])?;
            let payload: Option<Text<'a>> = fields.pick(2);
            if fields.pick(0) != Some(text!(b"pending")) || fields.pick(1) != Some(text!(b"0")) || payload.is_none() {
                return Ok(None);
            }
            bytes += payload.unwrap().len();
            if fields.pick(5).is_some() || fields.pick(6).is_some() || fields.pick(7).is_some() || bytes > PAYLOAD_MAX {
                return Ok(None);
            }
            let at: i64 = i * 8;
            jobs.set(at, Value::from(id));
            jobs.set(at + 1, Value::from(1));
            jobs.set(at + 2, Value::from(payload.unwrap()));
            jobs.set(at + 3, Value::from(if fields.pick(3).is_none() { text!(b"") } else { fields.pick(3).unwrap() }));
            jobs.set(at + 4, Value::from(if fields.pick(4).is_none() { text!(b"") } else { fields.pick(4).unwrap() }));
            jobs.set(at + 5, Value::from(text!(b"")));
            jobs.set(at + 6, Value::from(text!(b"")));
            jobs.set(at + 7, Value::from(text!(b"")));
            i += 1;
        }
    }
    return Ok(Some(jobs));
}

/// Leases the jobs from `readPlain`. Those after the first `want` are prefetched, and so reserved.
pub fn lease_plain<'a>(s: &Server<'a>, keys: List<'a, Text<'a>>, args: List<'a, Text<'a>>, jobs: List<'a, Value<'a>>, want: i64, has_audience: bool, remains: bool) -> Act<()> {
    let base: Text<'a> = keys.get(4);
    let worker: Text<'a> = args.get(0);
    let count: i64 = jobs.len() / 8;
    if has_audience {
        let by: Text<'a> = event_field(s, text!(b"worker"), worker);
        {
            let mut i: i64 = 0;
            while i < count {
                publish_event(s, base, text!(b"active"), jobs.get(i * 8).text(), s.concat(&[event_field(s, text!(b"name"), jobs.get(i * 8 + 3).text()), by]))?;
                i += 1;
            }
        }
        if !remains {
            publish_event(s, base, text!(b"drained"), text!(b""), text!(b""))?;
        }
    }
    s.zremrangebyrank(&[Arg::Text(keys.get(0)), Arg::Int(0), Arg::Int(count - 1)])?;
    let now: i64 = s.now();
    let deadline: i64 = now + s.num(args.get(1))?;
    let leases: List<'a, Value<'a>> = s.list(&[Value::from(deadline), Value::from(text!(b""))]);
    {
        let mut i: i64 = 0;
        while i < count {
            // Reverse order is faster in a small set.
            let at: i64 = count - 1 - i;
            let id: Text<'a> = jobs.get(at * 8).text();
            let row: Text<'a> = s.concat(&[base, text!(b"job:"), id]);
            if at < want {
                s.hset(&[Arg::Text(row), Arg::Word(text!(b"state")), Arg::Word(text!(b"active")), Arg::Word(text!(b"attempts")), Arg::Word(text!(b"1")), Arg::Word(text!(b"owner")), Arg::Text(worker), Arg::Word(text!(b"started_at")), Arg::Int(now)])?;
            } else {
                s.hset(&[Arg::Text(row), Arg::Word(text!(b"state")), Arg::Word(text!(b"active")), Arg::Word(text!(b"attempts")), Arg::Word(text!(b"1")), Arg::Word(text!(b"owner")), Arg::Text(worker), Arg::Word(text!(b"started_at")), Arg::Int(now), Arg::Word(text!(b"reserved")), Arg::Word(text!(b"1"))])?;
            }
            leases.set(i * 2, Value::from(deadline));
            leases.set(i * 2 + 1, Value::from(id));
            i += 1;
        }
    }
    s.zadd(s.spread(&[Arg::Text(keys.get(1))], leases))?;
    Ok(())
}