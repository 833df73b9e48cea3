// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! `CHILD`: atomically enqueues a child and links it to its parent.
//!
//! An existing job with the same ID, deduplication ID or alias substitutes for the child and is linked under the child's
//! ID. The parent may be in another queue.

use crate::runtime::*;
use crate::act::check::flow::child::{check_child};
use crate::act::step::bound::{due_in};
use crate::act::step::claim::wake::{is_open, push_if_claimable, push_if_head};
use crate::act::step::event::event::{find_audience};
use crate::act::step::flow::flow_args::{known_as};
use crate::act::step::flow::flow_job::{emit_added, read_job_place, state_of, value_of, width_of_job, write_job};
use crate::act::step::flow::link::{add_parent, is_linked, link_existing, link_fields};
use crate::act::step::row::{NO_JOB_ID, is_job_id};

/// The job's position in the arguments.
pub const JOB_AT: i64 = 3;

/// The positions of parent links, before and after the job.
pub fn links_of<'a>(s: &Server<'a>, args: List<'a, Text<'a>>) -> List<'a, i64> {
    let links: List<'a, i64> = s.list(&[0]);
    let stop: i64 = args.len();
    {
        let mut at: i64 = JOB_AT + width_of_job(args.get(JOB_AT));
        while at < stop {
            if args.get(at) == text!(b"p") {
                links.push(at + 1);
            }
            at += 5;
        }
    }
    return links;
}

/// Returns the ID and state of an alias's holder, or an empty list if its hash is missing.
pub fn holder_of<'a>(s: &Server<'a>, base: Text<'a>, name: Text<'a>) -> Act<List<'a, Text<'a>>> {
    let id: Option<Text<'a>> = s.get(&[Arg::Text(s.concat(&[base, text!(b"de:"), name]))])?;
    if id.is_none() || !s.branded(id.unwrap()) {
        return Ok(s.list::<Text<'a>>(&[]));
    }
    let state: Option<Text<'a>> = s.hget(&[Arg::Text(s.concat(&[base, text!(b"job:"), id.unwrap()])), Arg::Word(text!(b"state"))])?;
    return Ok(if state.is_none() { s.list::<Text<'a>>(&[]) } else { s.list(&[id.unwrap(), state.unwrap()]) });
}

/// Points the child's names at it.
pub fn write_names<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, dedup: Text<'a>, ms: Text<'a>, alias: Text<'a>) -> Act<()> {
    if dedup != text!(b"") && ms != text!(b"") {
        s.set(&[Arg::Text(s.concat(&[base, text!(b"de:"), dedup])), Arg::Text(id), Arg::Word(text!(b"PXAT")), Arg::Int(due_in(s, s.num(ms)?))])?;
    } else if dedup != text!(b"") {
        s.set(&[Arg::Text(s.concat(&[base, text!(b"de:"), dedup])), Arg::Text(id)])?;
    }
    if alias != text!(b"") {
        s.set(&[Arg::Text(s.concat(&[base, text!(b"de:"), alias])), Arg::Text(id)])?;
    }
    Ok(())
}

/// Substitutes job `id` for the child. Returns `reply` or an error.
pub fn stand_in<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, args: List<'a, Text<'a>>, reply: Value<'a>) -> Act<Value<'a>> {
    let links: List<'a, i64> = links_of(s, args);
    for at in links.iter() {
        if args.get(at) == id {
            return Ok(Value::Error(text!(b"EMQSTATE job is its own parent")));
        }
    }
    let known: Text<'a> = known_as(args, JOB_AT + width_of_job(args.get(JOB_AT)));
    let full: Text<'a> = link_existing(s, base, id, args, links, if known == text!(b"") { args.get(JOB_AT + 1) } else { known })?;
    return Ok(if full == text!(b"") { reply } else { Value::Error(full) });
}

/// Keys: row, pending, base. Arguments: link, job, groups. Returns 1, 0, -1, or the deduplication result.
pub fn child<'a>(s: &Server<'a>, keys: List<'a, Text<'a>>, args: List<'a, Text<'a>>) -> Act<Value<'a>> {
    let refusal: Text<'a> = check_child(s, keys, args);
    if refusal != text!(b"") {
        return Ok(Value::Error(refusal));
    }
    let base: Text<'a> = keys.get(2);
    let id: Text<'a> = args.get(JOB_AT + 1);
    if !is_job_id(id) {
        return Ok(Value::Error(NO_JOB_ID));
    }
    let known: Text<'a> = known_as(args, JOB_AT + width_of_job(args.get(JOB_AT)));
    if s.exists(&[Arg::Text(keys.get(0))])? == 1 {
        if known != text!(b"") && !(is_linked(s, base, id, args, 0, known)?) {
            return Ok(Value::from(-1));
        }
        return Ok(stand_in(s, base, id, args, Value::from(0))?);
    }
    let alias: Text<'a> = value_of(args, JOB_AT, text!(b"j"));
    let named: List<'a, Text<'a>> = if alias == text!(b"") { s.list::<Text<'a>>(&[]) } else { holder_of(s, base, alias)? };
    if named.len() > 0 {
        return Ok(stand_in(s, base, named.get(0), args, Value::from(s.list(&[Value::from(1), Value::from(named.get(0)), Value::from(named.get(1))])))?);
    }
    let dedup: Text<'a> = value_of(args, JOB_AT, text!(b"d"));
    let held: List<'a, Text<'a>> = if dedup == text!(b"") { s.list::<Text<'a>>(&[]) } else { holder_of(s, base, dedup)? };
    if held.len() > 0 && held.get(1) != text!(b"dead") && held.get(1) != text!(b"completed") {
        return Ok(stand_in(s, base, held.get(0), args, Value::from(s.list(&[Value::from(2), Value::from(held.get(0))])))?);
    }
    let open: bool = is_open(s, base)?;
    read_job_place(s, base, args, JOB_AT)?;
    if find_audience(s, base)? > 0 {
        emit_added(s, base, args, JOB_AT, state_of(s, base, args, JOB_AT)?)?;
    }
    let links: List<'a, i64> = links_of(s, args);
    let child_id: Text<'a> = if known == id { text!(b"") } else { known };
    let state: Text<'a> = write_job(s, base, args, JOB_AT, link_fields(s, base, args, 0, child_id))?;
    {
        let mut i: i64 = 1;
        while i < links.len() {
            add_parent(s, base, keys.get(0), args, links.get(i), child_id)?;
            i += 1;
        }
    }
    write_names(s, base, id, dedup, value_of(args, JOB_AT, text!(b"t")), alias)?;
    push_if_claimable(s, base, open)?;
    if state == text!(b"scheduled") {
        push_if_head(s, base, id)?;
    }
    return Ok(Value::from(1));
}