// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! `RETRY`: fails an attempt, then schedules a retry or marks the job dead.

use crate::runtime::*;
use crate::act::check::job::retry::{check_retry};
use crate::act::step::claim::wake::{is_open, push_if_claimable, push_if_head};
use crate::act::step::event::event::{find_audience};
use crate::act::step::finish::retention::{Terms, dead_terms};
use crate::act::step::finish::settle::{judge, read_holder};
use crate::act::step::options::job_terms::{keep_result_of, read_options};
use crate::act::step::rate_limit::limit::{has_ceiling};
use crate::act::step::retry::requeue::{fail};

/// Keys: active, schedule, dead, row, base. Arguments: id, token, delay_ms, max_attempts, error, optionally dead_n,
/// dead_ms and result_ms.
pub fn retry<'a>(s: &Server<'a>, keys: List<'a, Text<'a>>, args: List<'a, Text<'a>>) -> Act<Value<'a>> {
    let refusal: Text<'a> = check_retry(s, keys, args);
    if refusal != text!(b"") {
        return Ok(Value::Error(refusal));
    }
    let id: Text<'a> = args.get(0);
    let base: Text<'a> = keys.get(4);
    let holder: List<'a, Option<Text<'a>>> = read_holder(s, keys.get(3))?;
    let verdict: Text<'a> = judge(holder, args.get(1), text!(b"EMQSTALE job gone"), text!(b"EMQSTALE retry token mismatch"));
    if verdict != text!(b"") {
        return Ok(Value::Error(verdict));
    }
    let open: bool = is_open(s, base)?;
    let frees: bool = holder.pick(3).is_some() || has_ceiling(s, base)?;
    let terms: &'a Terms<'a> = dead_terms(s, args, 5)?;
    if args.len() < 8 {
        terms.result_ms.set(keep_result_of(s, read_options(s, keys.get(3))?)?);
    }
    terms.audience.set(find_audience(s, base)?);
    let word: Text<'a> = fail(s, base, id, holder, s.num(args.get(2))?, s.num(args.get(3))?, args.get(4), terms)?;
    if frees {
        push_if_claimable(s, base, open)?;
    }
    if word == text!(b"scheduled") {
        push_if_head(s, base, id)?;
    }
    return Ok(Value::from(word));
}