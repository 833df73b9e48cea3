// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! `COMPLETE`: completes a job and deletes it unless it is retained.
//!
//! If the hash is missing, returns 0 and removes any stray member of `active`.

use crate::runtime::*;
use crate::act::check::job::complete::{check_complete};
use crate::act::step::claim::wake::{is_open, push_if_claimable};
use crate::act::step::event::event::{find_audience};
use crate::act::step::finish::complete_run::{complete_one};
use crate::act::step::finish::retention::{Leavers, Terms, ask_queue, done_terms, drop_oldest, find_oldest};
use crate::act::step::finish::settle::{read_holder};
use crate::act::step::options::job_terms::{keep_result_of, read_options};
use crate::act::step::rate_limit::limit::{has_ceiling};

/// Reads queue settings and subscribers for a completion. Returns whether finishing any job can unblock another.
#[cold]
pub fn look_around<'a>(s: &Server<'a>, base: Text<'a>, terms: &'a Terms<'a>) -> Act<bool> {
    terms.audience.set(find_audience(s, base)?);
    ask_queue(s, base, terms)?;
    return Ok(has_ceiling(s, base)?);
}

/// Completes a job under a retention policy. Takes the validated keys and first three arguments of `COMPLETE`.
pub fn complete_with<'a>(s: &Server<'a>, keys: List<'a, Text<'a>>, args: List<'a, Text<'a>>, terms: &'a Terms<'a>) -> Act<Value<'a>> {
    let id: Text<'a> = args.get(0);
    let base: Text<'a> = keys.get(2);
    let holder: List<'a, Option<Text<'a>>> = read_holder(s, keys.get(1))?;
    let is_set: bool = s.exists(&[Arg::Text(s.concat(&[base, text!(b"meta")])), Arg::Text(s.concat(&[base, text!(b"listeners")]))])? > 0;
    let is_capped: bool = is_set && look_around(s, base, terms)?;
    let frees: bool = is_capped || holder.pick(3).is_some();
    let open: bool = !is_set || !frees || is_open(s, base)?;
    let oldest: Option<&'a Leavers<'a>> = if terms.done_count.get() > 0 { Some(find_oldest(s, base, text!(b"completed"), terms.done_count.get(), 1, 0)?) } else { None };
    let verdict: Text<'a> = complete_one(s, base, id, args.get(1), holder, if args.len() > 2 { Some(args.get(2)) } else { None }, terms)?;
    if verdict == text!(b"0") {
        if s.zrem(&[Arg::Text(keys.get(0)), Arg::Text(id)])? == 1 && frees {
            push_if_claimable(s, base, open)?;
        }
        return Ok(Value::from(0));
    }
    if verdict != text!(b"") {
        return Ok(Value::Error(verdict));
    }
    if oldest.is_some() {
        drop_oldest(s, base, text!(b"completed"), oldest.unwrap())?;
    }
    if frees {
        push_if_claimable(s, base, open)?;
    }
    return Ok(Value::from(1));
}

/// Keys: active, row, base. Arguments: id, token, optionally a result, keep_n, keep_ms and result_ms. Returns 1, or 0
/// when the job is gone.
pub fn complete<'a>(s: &Server<'a>, keys: List<'a, Text<'a>>, args: List<'a, Text<'a>>) -> Act<Value<'a>> {
    let refusal: Text<'a> = check_complete(s, keys, args);
    if refusal != text!(b"") {
        return Ok(Value::Error(refusal));
    }
    let terms: &'a Terms<'a> = done_terms(s, args, 3)?;
    if args.len() < 6 {
        terms.result_ms.set(keep_result_of(s, read_options(s, keys.get(1))?)?);
    }
    return Ok(complete_with(s, keys, args, terms)?);
}