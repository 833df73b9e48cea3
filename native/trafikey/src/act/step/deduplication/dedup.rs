// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! Releases a job's names (deduplication ID and alias) and its successor.
//!
//! Read the names before the first write and release them after the last. The deduplication ID is released when the job
//! finishes. The alias lasts as long as the job hash, so retained jobs can be looked up. A key is deleted only if it
//! still points to this job. A job without the `dedup` field has neither name; with only an alias, the field is empty.

use crate::runtime::*;
use crate::act::step::claim::wake::{push_if_head};

/// The schedule score of a successor. It is never due, until its predecessor finishes or it is promoted.
pub const PARKED_AT: i64 = 9007199254740991;

/// What a finishing job releases.
pub struct Names<'a> {
    /// Keys that point to the job.
    pub keys: List<'a, Text<'a>>,
    /// The deduplication key to pass on, and the successor's ID; empty for none.
    pub key: Text<'a>,
    pub next: Text<'a>,
    /// The successor's earliest start time, or `false`.
    pub at: Option<Text<'a>>,
    /// The alias key that the successor waits for; empty for none.
    pub alias: Text<'a>,
    pub here: Here<'a>,
}

/// Whether a key is free once the job `id` has finished.
pub fn is_free<'a>(held: Option<Text<'a>>, id: Text<'a>) -> bool {
    return held.is_none() || held == Some(id);
}

/// Reads a finishing job's names. `rowGoes` means its hash and alias are deleted too.
#[cold]
pub fn read_names_of<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, dedup: Text<'a>, row_goes: bool) -> Act<&'a Names<'a>> {
    let own: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"alias")), Arg::Word(text!(b"next"))])?;
    let keys: List<'a, Text<'a>> = s.list::<Text<'a>>(&[]);
    let mut key: Text<'a> = if dedup == text!(b"") { text!(b"") } else { s.concat(&[base, text!(b"de:"), dedup]) };
    let holder: Option<Text<'a>> = if key == text!(b"") { None } else { s.get(&[Arg::Text(key)])? };
    if holder == Some(id) {
        keys.set(0, key);
    }
    if !is_free(holder, id) {
        key = text!(b"");
    }
    if row_goes && own.pick(0).is_some() && own.pick(0) != Some(text!(b"")) {
        let alias: Text<'a> = s.concat(&[base, text!(b"de:"), own.pick(0).unwrap()]);
        if s.get(&[Arg::Text(alias)])? == Some(id) {
            keys.push(alias);
        }
    }
    let next: Option<Text<'a>> = own.pick(1);
    if next.is_none() {
        return Ok(s.make(Names { keys: keys, key: key, next: text!(b""), at: None, alias: text!(b""), here: Here::new() }));
    }
    let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(s.concat(&[base, text!(b"job:"), next.unwrap()])), Arg::Word(text!(b"state")), Arg::Word(text!(b"alias")), Arg::Word(text!(b"follow_at")), Arg::Word(text!(b"dedup"))])?;
    // A successor under another name (this job's alias) would never release this one.
    if fields.pick(3) != Some(dedup) {
        key = text!(b"");
    }
    let score: Option<Text<'a>> = s.zscore(&[Arg::Text(s.concat(&[base, text!(b"schedule")])), Arg::Text(next.unwrap())])?;
    if fields.pick(0) != Some(text!(b"scheduled")) || score.is_none() || s.num(score.unwrap())? != PARKED_AT {
        return Ok(s.make(Names { keys: keys, key: key, next: text!(b""), at: None, alias: text!(b""), here: Here::new() }));
    }
    let mut alias: Text<'a> = text!(b"");
    if fields.pick(1).is_some() && fields.pick(1) != Some(text!(b"")) {
        alias = s.concat(&[base, text!(b"de:"), fields.pick(1).unwrap()]);
        if !(is_free(s.get(&[Arg::Text(alias)])?, id)) {
            alias = text!(b"");
        }
    }
    return Ok(s.make(Names { keys: keys, key: key, next: next.unwrap(), at: fields.pick(2), alias: alias, here: Here::new() }));
}

/// Reads a finishing job's names before the first write; `false` for none. `rowGoes` means its hash and alias are
/// deleted too.
pub fn read_names<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, dedup: Option<Text<'a>>, row_goes: bool) -> Act<Option<&'a Names<'a>>> {
    return Ok(if dedup.is_none() { None } else { Some(read_names_of(s, base, id, dedup.unwrap(), row_goes)?) });
}

/// Makes a successor due and passes it the name. Normal promotion moves it, so this step need not handle lanes.
#[cold]
pub fn start_next<'a>(s: &Server<'a>, base: Text<'a>, names: &'a Names<'a>) -> Act<()> {
    let next: Text<'a> = names.next;
    let now: i64 = s.now();
    s.hdel(&[Arg::Text(s.concat(&[base, text!(b"job:"), next])), Arg::Word(text!(b"follows")), Arg::Word(text!(b"follow_at"))])?;
    if names.key != text!(b"") {
        s.set(&[Arg::Text(names.key), Arg::Text(next)])?;
    }
    if names.alias != text!(b"") {
        s.set(&[Arg::Text(names.alias), Arg::Text(next)])?;
    }
    s.zadd(&[Arg::Text(s.concat(&[base, text!(b"schedule")])), Arg::Int(if names.at.is_none() { now } else { i64::max(now, s.num(names.at.unwrap())?) }), Arg::Text(next)])?;
    push_if_head(s, base, next)?;
    Ok(())
}

/// Releases a finished job's names and its successor.
pub fn release_names<'a>(s: &Server<'a>, base: Text<'a>, names: Option<&'a Names<'a>>) -> Act<()> {
    if names.is_none() {
        return Ok(());
    }
    if names.unwrap().keys.len() > 0 {
        s.del(s.spread(&[], names.unwrap().keys))?;
    }
    if names.unwrap().next != text!(b"") {
        start_next(s, base, names.unwrap())?;
    }
    Ok(())
}

/// Plans the release of a successor whose predecessor is missing, finished or not linked to it; otherwise `false`. Read
/// before the first write and release after the last.
pub fn read_stray<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>) -> Act<Option<&'a Names<'a>>> {
    let own: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"state")), Arg::Word(text!(b"follows")), Arg::Word(text!(b"follow_at")), Arg::Word(text!(b"dedup")), Arg::Word(text!(b"alias"))])?;
    let leader: Option<Text<'a>> = own.pick(1);
    let score: Option<Text<'a>> = s.zscore(&[Arg::Text(s.concat(&[base, text!(b"schedule")])), Arg::Text(id)])?;
    if own.pick(0) != Some(text!(b"scheduled")) || leader.is_none() || score.is_none() || s.num(score.unwrap())? != PARKED_AT {
        return Ok(None);
    }
    let led: List<'a, Option<Text<'a>>> = if s.branded(leader.unwrap()) { s.hmget(&[Arg::Text(s.concat(&[base, text!(b"job:"), leader.unwrap()])), Arg::Word(text!(b"state")), Arg::Word(text!(b"next"))])? } else { s.list(&[None]) };
    let is_over: bool = led.pick(0).is_none() || led.pick(0) == Some(text!(b"dead")) || led.pick(0) == Some(text!(b"completed"));
    if !is_over && led.pick(1) == Some(id) {
        return Ok(None);
    }
    let mut key: Text<'a> = if own.pick(3).is_none() || own.pick(3) == Some(text!(b"")) { text!(b"") } else { s.concat(&[base, text!(b"de:"), own.pick(3).unwrap()]) };
    let mut alias: Text<'a> = if own.pick(4).is_none() || own.pick(4) == Some(text!(b"")) { text!(b"") } else { s.concat(&[base, text!(b"de:"), own.pick(4).unwrap()]) };
    // The predecessor keeps its name until it finishes.
    let holder: Text<'a> = if is_over { leader.unwrap() } else { id };
    if key != text!(b"") && !(is_free(s.get(&[Arg::Text(key)])?, holder)) {
        key = text!(b"");
    }
    if alias != text!(b"") && !(is_free(s.get(&[Arg::Text(alias)])?, holder)) {
        alias = text!(b"");
    }
    s.llen(&[Arg::Text(s.concat(&[base, text!(b"wake")]))])?;
    return Ok(Some(s.make(Names { keys: s.list::<Text<'a>>(&[]), key: key, next: id, at: own.pick(2), alias: alias, here: Here::new() })));
}

/// Reads the alias keys of retained jobs about to be deleted; their other names are already released. Call before the
/// first write.
pub fn aliases_of<'a>(s: &Server<'a>, base: Text<'a>, ids: List<'a, Text<'a>>) -> Act<List<'a, Text<'a>>> {
    let keys: List<'a, Text<'a>> = s.list::<Text<'a>>(&[]);
    for id in ids.iter() {
        let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"dedup")), Arg::Word(text!(b"alias"))])?;
        if fields.pick(0).is_some() && fields.pick(1).is_some() {
            let alias: Text<'a> = s.concat(&[base, text!(b"de:"), fields.pick(1).unwrap()]);
            if s.get(&[Arg::Text(alias)])? == Some(id) {
                keys.push(alias);
            }
        }
    }
    return Ok(keys);
}