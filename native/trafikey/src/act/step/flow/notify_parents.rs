// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! Notifies parents that a job finished, in two steps: read before the first write, and notify afterwards.
//!
//! Each outcome is sent once, so removing a finished job sends nothing.

use crate::runtime::*;
use crate::act::step::claim::wake::{is_open};
use crate::act::step::flow::parent::{REMOVED_ERROR, child_done, child_failed, children_done, read_parent};
use crate::act::step::flow::parent_links::{Notified, ParentLinks, call_deliverer, queue_of, read_parent_links, signal_done, signal_failed, start_notified};

/// The parents to notify, and whether releasing one wakes a worker.
pub struct Notice<'a> {
    pub links: &'a ParentLinks<'a>,
    pub open: bool,
    pub here: Here<'a>,
}

/// Prepares the notification for a finishing job that has parents.
#[cold]
pub fn note_parent_links<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, parent: Text<'a>, how: Text<'a>, error: Text<'a>, wakes: bool, before: Option<&'a Notified<'a>>) -> Act<&'a Notice<'a>> {
    let notified: &'a Notified<'a> = if before.is_none() { start_notified(s) } else { before.unwrap() };
    let links: &'a ParentLinks<'a> = read_parent_links(s, base, id, parent, true)?;
    let mut open: bool = false;
    if links.parent != text!(b"") {
        open = wakes && is_open(s, base)?;
        read_parent(s, base, links.parent, links.child, how, links.policy, error, notified)?;
    }
    if links.far.len() > 0 {
        call_deliverer(s, base, notified)?;
    }
    return Ok(s.make(Notice { links: links, open: open, here: Here::new() }));
}

/// Prepares a notification before the first write; `false` without parents. `how` is `done`, `failed` or `removed`.
/// `wakes` is false in `TURN`, which sends its own signal. `notified` is the state shared by a batch, or `false`.
pub fn note_end<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, parent: Option<Text<'a>>, how: Text<'a>, error: Text<'a>, wakes: bool, notified: Option<&'a Notified<'a>>) -> Act<Option<&'a Notice<'a>>> {
    return Ok(if parent.is_none() { None } else { Some(note_parent_links(s, base, id, parent.unwrap(), how, error, wakes, notified)?) });
}

/// Prepares to notify parents in other queues that a job is being obliterated; `false` if there are none.
#[cold]
pub fn note_last<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, parent: Text<'a>, notified: &'a Notified<'a>) -> Act<Option<&'a Notice<'a>>> {
    let links: &'a ParentLinks<'a> = read_parent_links(s, base, id, parent, true)?;
    let own: Text<'a> = queue_of(base);
    let others: List<'a, Text<'a>> = s.list::<Text<'a>>(&[]);
    let stop: i64 = links.far.len();
    {
        let mut i: i64 = 0;
        while i < stop {
            let at: i64 = others.len();
            if links.far.get(i) != own {
                {
                    let mut part: i64 = 0;
                    while part < 4 {
                        others.set(at + part, links.far.get(i + part));
                        part += 1;
                    }
                }
            }
            i += 4;
        }
    }
    if others.len() == 0 {
        return Ok(None);
    }
    call_deliverer(s, base, notified)?;
    return Ok(Some(s.make(Notice { links: s.make(ParentLinks { parent: text!(b""), child: links.child, policy: links.policy, far: others, here: Here::new() }), open: false, here: Here::new() })));
}

/// Parallel lists of completed children: IDs, parents and results.
pub struct Completions<'a> {
    pub ids: List<'a, Text<'a>>,
    pub parents: List<'a, Text<'a>>,
    pub results: List<'a, Option<Text<'a>>>,
    pub here: Here<'a>,
}

/// Creates an empty list.
pub fn no_completions<'a>(s: &Server<'a>) -> &'a Completions<'a> {
    return s.make(Completions { ids: s.list::<Text<'a>>(&[]), parents: s.list::<Text<'a>>(&[]), results: s.list::<Option<Text<'a>>>(&[]), here: Here::new() });
}

/// Prepares a run's notifications in one batch, before the first write. The caller wakes workers for released parents.
#[cold]
pub fn note_run<'a>(s: &Server<'a>, base: Text<'a>, done: &'a Completions<'a>) -> Act<List<'a, &'a ParentLinks<'a>>> {
    let all_links: List<'a, &'a ParentLinks<'a>> = s.list::<&'a ParentLinks<'a>>(&[]);
    let notified: &'a Notified<'a> = start_notified(s);
    let stop: i64 = done.ids.len();
    {
        let mut i: i64 = 0;
        while i < stop {
            let links: &'a ParentLinks<'a> = read_parent_links(s, base, done.ids.get(i), done.parents.get(i), true)?;
            if links.parent != text!(b"") {
                read_parent(s, base, links.parent, links.child, text!(b"done"), links.policy, text!(b""), notified)?;
            }
            if links.far.len() > 0 {
                call_deliverer(s, base, notified)?;
            }
            all_links.set(i, links);
            i += 1;
        }
    }
    return Ok(all_links);
}

/// The completions of one parent's children.
pub struct Fold<'a> {
    pub parent: Text<'a>,
    pub children: List<'a, Text<'a>>,
    pub results: List<'a, Text<'a>>,
    pub here: Here<'a>,
}

/// Delivers a run's completions, updating each parent in this queue once.
#[cold]
pub fn notify_run_completed<'a>(s: &Server<'a>, base: Text<'a>, all_links: List<'a, &'a ParentLinks<'a>>, results: List<'a, Option<Text<'a>>>) -> Act<()> {
    let folds: List<'a, &'a Fold<'a>> = s.list::<&'a Fold<'a>>(&[]);
    let places: Dict<'a, &'a Fold<'a>> = s.dict();
    let stop: i64 = all_links.len();
    {
        let mut i: i64 = 0;
        while i < stop {
            let links: &'a ParentLinks<'a> = all_links.get(i);
            let result: Option<Text<'a>> = results.pick(i);
            if links.parent != text!(b"") {
                let mut fold: Option<&'a Fold<'a>> = places.get(s.concat(&[text!(b"p:"), links.parent]));
                if fold.is_none() {
                    fold = Some(s.make(Fold { parent: links.parent, children: s.list::<Text<'a>>(&[]), results: s.list::<Text<'a>>(&[]), here: Here::new() }));
                    places.set(s.concat(&[text!(b"p:"), links.parent]), fold.unwrap());
                    folds.push(fold.unwrap());
                }
                fold.unwrap().children.push(links.child);
                fold.unwrap().results.push(if result.is_none() { links.child } else { result.unwrap() });
            }
            signal_done(s, base, links, result)?;
            i += 1;
        }
    }
    for fold in folds.iter() {
        children_done(s, base, fold.parent, fold.children, fold.results, false)?;
    }
    Ok(())
}

/// Notifies parents of a completion. Without a `result`, the job ID is sent.
pub fn notify_completed<'a>(s: &Server<'a>, base: Text<'a>, ending: Option<&'a Notice<'a>>, result: Option<Text<'a>>) -> Act<()> {
    if ending.is_none() {
        return Ok(());
    }
    let links: &'a ParentLinks<'a> = ending.unwrap().links;
    if links.parent != text!(b"") {
        child_done(s, base, links.parent, links.child, if result.is_none() { links.child } else { result.unwrap() }, ending.unwrap().open)?;
    }
    signal_done(s, base, links, result)?;
    Ok(())
}

/// Notifies parents that a job is dead.
pub fn notify_dead<'a>(s: &Server<'a>, base: Text<'a>, ending: Option<&'a Notice<'a>>, error: Text<'a>) -> Act<()> {
    if ending.is_none() {
        return Ok(());
    }
    let links: &'a ParentLinks<'a> = ending.unwrap().links;
    if links.parent != text!(b"") {
        child_failed(s, base, links.parent, links.child, error, links.policy, false, ending.unwrap().open)?;
    }
    signal_failed(s, base, links, error, false)?;
    Ok(())
}

/// Notifies parents that an unfinished job was removed.
pub fn notify_removed<'a>(s: &Server<'a>, base: Text<'a>, ending: Option<&'a Notice<'a>>) -> Act<()> {
    if ending.is_none() {
        return Ok(());
    }
    let links: &'a ParentLinks<'a> = ending.unwrap().links;
    if links.parent != text!(b"") {
        child_failed(s, base, links.parent, links.child, REMOVED_ERROR, links.policy, true, ending.unwrap().open)?;
    }
    signal_failed(s, base, links, REMOVED_ERROR, true)?;
    Ok(())
}