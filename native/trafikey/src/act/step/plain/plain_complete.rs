// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! Completes plain jobs on the fast path of `TURN`, whose keys and arguments these functions take.

use crate::runtime::*;
use crate::act::step::bulk::{are_distinct};
use crate::act::step::event::event::{NO_AUDIENCE, emit_completed};
use crate::act::step::finish::counters::{read_tally, tally};
use crate::act::step::finish::keep_completed::{evict_completed, list_completed, mark_completed};
use crate::act::step::row::{delete_rows};

/// Reads the jobs whose tokens are `width` arguments apart from position `at`. Returns the workers to record if
/// the jobs are kept, or `false` unless each job is active under its token and nothing else depends on it.
pub fn read_workers<'a>(s: &Server<'a>, rows: List<'a, Text<'a>>, args: List<'a, Text<'a>>, at: i64, width: i64, keeps: bool) -> Act<Option<List<'a, Text<'a>>>> {
    let workers: List<'a, Text<'a>> = s.list(&[text!(b"")]);
    let stop: i64 = rows.len();
    {
        let mut i: i64 = 0;
        while i < stop {
            let token: Text<'a> = args.get(at + i * width);
            let fields: List<'a, Option<Text<'a>>> = if keeps { s.hmget(&[Arg::Text(rows.get(i)), Arg::Word(text!(b"attempts")), Arg::Word(text!(b"state")), Arg::Word(text!(b"group")), Arg::Word(text!(b"dedup")), Arg::Word(text!(b"wait")), Arg::Word(text!(b"parent")), Arg::Word(text!(b"owner")), Arg::Word(text!(b"started_at"))])? } else { s.hmget(&[Arg::Text(rows.get(i)), Arg::Word(text!(b"attempts")), Arg::Word(text!(b"state")), Arg::Word(text!(b"group")), Arg::Word(text!(b"dedup")), Arg::Word(text!(b"wait")), Arg::Word(text!(b"parent"))])? };
            if fields.pick(0) != Some(token) || token == text!(b"0") || fields.pick(1) != Some(text!(b"active")) {
                return Ok(None);
            }
            if fields.pick(2).is_some() || fields.pick(3).is_some() || fields.pick(4).is_some() || fields.pick(5).is_some() {
                return Ok(None);
            }
            if keeps {
                workers.set(i, if fields.pick(6).is_none() || fields.pick(7).is_none() { text!(b"") } else { fields.pick(6).unwrap() });
            }
            i += 1;
        }
    }
    return Ok(Some(workers));
}

/// Completes the run from position `first` to `past`. Returns `false` without any effect unless all jobs are plain.
pub fn complete_plain<'a>(s: &Server<'a>, keys: List<'a, Text<'a>>, args: List<'a, Text<'a>>, first: i64, past: i64, audience: i64) -> Act<bool> {
    let base: Text<'a> = keys.get(4);
    let width: i64 = if args.get(first - 2) == text!(b"r") { 3 } else { 2 };
    let count: i64 = (past - first) / width;
    let keeps: bool = args.get(3) == text!(b"t") && args.get(5) != text!(b"") && args.get(5) != text!(b"0");
    let ids: List<'a, Text<'a>> = s.list(&[text!(b"")]);
    let rows: List<'a, Text<'a>> = s.list(&[text!(b"")]);
    {
        let mut i: i64 = 0;
        while i < count {
            let id: Text<'a> = args.get(first + i * width);
            ids.set(i, id);
            rows.set(i, s.concat(&[base, text!(b"job:"), id]));
            i += 1;
        }
    }
    let workers: Option<List<'a, Text<'a>>> = read_workers(s, rows, args, first + 1, width, keeps)?;
    if workers.is_none() || !are_distinct(s, ids) {
        return Ok(false);
    }
    read_tally(s, base, text!(b"completed"))?;
    let size: i64 = if keeps { s.zcard(&[Arg::Text(s.concat(&[base, text!(b"completed")]))])? } else { 0 };
    let keep_ms: i64 = if keeps && args.get(6) != text!(b"0") { s.num(args.get(6))? } else { 0 };
    let has_expiry: bool = keeps && s.zcard(&[Arg::Text(s.concat(&[base, text!(b"expiry")]))])? + keep_ms > 0;
    if audience != NO_AUDIENCE {
        {
            let mut at: i64 = first;
            while at < past {
                emit_completed(s, base, audience, args.get(at), args.get(at + 1), None, if width > 2 { Some(args.get(at + 2)) } else { None })?;
                at += width;
            }
        }
    }
    s.zrem(s.spread(&[Arg::Text(keys.get(1))], ids))?;
    if !keeps {
        delete_rows(s, rows, true)?;
        tally(s, base, text!(b"completed"), count)?;
        return Ok(true);
    }
    {
        let mut i: i64 = 0;
        while i < count {
            mark_completed(s, rows.get(i), workers.unwrap().get(i), if width > 2 { Some(args.get(first + i * 3 + 2)) } else { None })?;
            i += 1;
        }
    }
    let added: i64 = list_completed(s, base, ids, keep_ms)?;
    tally(s, base, text!(b"completed"), count)?;
    evict_completed(s, base, size + added - s.num(args.get(5))?, count, has_expiry)?;
    return Ok(true);
}