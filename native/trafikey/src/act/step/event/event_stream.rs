// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! Appends events to the `events` stream, if the queue enables it.
//!
//! The stream is bounded by size and age. Each record's `sum` is the cumulative byte count, so the size is a difference
//! of two records and cannot drift. When the sum crosses a multiple of `STEP_BYTES`, the stream is trimmed far
//! enough that no event exceeds the limit.
//!
//! At `maxmemory` the server allows growth only after a script's first write. Acknowledgements must succeed there, so
//! they trim by age first. Adds must be rejected, so they append first.

use crate::runtime::*;
use crate::act::step::bound::{NUMBER_MAX};

/// The smallest allowed size limit in bytes.
pub const MIRROR_BYTES_MIN: i64 = 65536;

/// Bytes between trims.
pub const STEP_BYTES: i64 = 8192;

/// Headroom below the limit: one step plus the largest event.
pub const SPARE_BYTES: i64 = 32768;

/// Approximate overhead per entry.
pub const ENTRY_BYTES: i64 = 64;

/// Reads the cumulative byte count from an entry's first field; 0 if missing.
pub fn sum_of<'a>(s: &Server<'a>, fields: List<'a, Text<'a>>) -> Act<i64> {
    return Ok(if fields.get(0) == text!(b"sum") && s.int(fields.get(1), 0, NUMBER_MAX) { s.num(fields.get(1))? } else { 0 });
}

/// Trims until at most `most` bytes follow the first record. Deletes up to 200 records at a time.
pub fn cut_head<'a>(s: &Server<'a>, key: Text<'a>, sum: i64, most: i64) -> Act<()> {
    let rows: List<'a, (Text<'a>, List<'a, Text<'a>>)> = s.xrange(&[Arg::Text(key), Arg::Word(text!(b"-")), Arg::Word(text!(b"+")), Arg::Word(text!(b"COUNT")), Arg::Int(200)])?;
    let stop: i64 = rows.len();
    let mut keep: Text<'a> = text!(b"");
    {
        let mut i: i64 = 0;
        while i < stop {
            let row: (Text<'a>, List<'a, Text<'a>>) = rows.get(i);
            keep = row.0;
            if sum - sum_of(s, row.1)? <= most {
                break;
            }
            i += 1;
        }
    }
    if keep != text!(b"") {
        s.xtrim(&[Arg::Text(key), Arg::Word(text!(b"MINID")), Arg::Word(text!(b"=")), Arg::Text(keep)])?;
    }
    Ok(())
}

/// Appends an event of about `bytes` bytes, if the stream is enabled. `more` alternates names and values. Empty values
/// are omitted, and long ones truncated, except results.
#[cold]
pub fn mirror<'a>(s: &Server<'a>, base: Text<'a>, event: Text<'a>, id: Text<'a>, more: List<'a, Text<'a>>, bytes: i64) -> Act<()> {
    let settings: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(s.concat(&[base, text!(b"meta")])), Arg::Word(text!(b"events_bytes")), Arg::Word(text!(b"events_ms"))])?;
    let most: Option<Text<'a>> = settings.pick(0);
    if most.is_none() || !s.int(most.unwrap(), MIRROR_BYTES_MIN, NUMBER_MAX) {
        return Ok(());
    }
    let key: Text<'a> = s.concat(&[base, text!(b"stream:events")]);
    let age: Option<Text<'a>> = settings.pick(1);
    let now: i64 = s.now();
    let from: i64 = if age.is_some() && s.int(age.unwrap(), 1, now) { now - s.num(age.unwrap())? } else { 0 };
    let oldest: Text<'a> = s.concat(&[s.text(from), text!(b"-0")]);
    let admits: bool = event == text!(b"added") || event == text!(b"deduplicated");
    if !admits {
        s.xtrim(&[Arg::Text(key), Arg::Word(text!(b"MINID")), Arg::Word(text!(b"=")), Arg::Text(oldest)])?;
    }
    let last: List<'a, (Text<'a>, List<'a, Text<'a>>)> = s.xrevrange(&[Arg::Text(key), Arg::Word(text!(b"+")), Arg::Word(text!(b"-")), Arg::Word(text!(b"COUNT")), Arg::Int(1)])?;
    let before: i64 = if last.len() == 0 { 0 } else { sum_of(s, last.get(0).1)? };
    let sum: i64 = before + bytes + ENTRY_BYTES;
    let fields: List<'a, Text<'a>> = s.list(&[text!(b"sum"), s.text(sum), text!(b"event"), event]);
    if id != text!(b"") {
        fields.set(4, text!(b"job"));
        fields.set(5, id);
    }
    let stop: i64 = more.len();
    {
        let mut i: i64 = 0;
        while i < stop {
            let value: Text<'a> = more.get(i + 1);
            if value != text!(b"") {
                fields.push(more.get(i));
                fields.push(if value.len() > 1024 && more.get(i) != text!(b"result") { value.slice(0, 1024) } else { value });
            }
            i += 2;
        }
    }
    s.xadd(s.spread(&[Arg::Text(key), Arg::Word(text!(b"*"))], fields))?;
    if admits {
        s.xtrim(&[Arg::Text(key), Arg::Word(text!(b"MINID")), Arg::Word(text!(b"=")), Arg::Text(oldest)])?;
    }
    if floor_div(before, STEP_BYTES) != floor_div(sum, STEP_BYTES) {
        cut_head(s, key, sum, s.num(most.unwrap())? - SPARE_BYTES)?;
    }
    Ok(())
}