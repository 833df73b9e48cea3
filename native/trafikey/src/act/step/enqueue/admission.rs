// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! The in-memory plan of one `ADMIT`: row runs, deduplication state, job placement and the reply.
//!
//! All decisions are made first, so that the writes can be batched.

use crate::runtime::*;
use crate::act::step::bound::{due_in};
use crate::act::step::claim::waiting::{BY_ID, read_place, side_of};
use crate::act::step::lane::lane::{is_ordered};

/// A run's new rows and the offset of each value in a row (0 if not in the shape).
pub struct Run<'a> {
    pub shape: Text<'a>,
    pub name: i64,
    pub priority: i64,
    pub lane: i64,
    pub opts: i64,
    pub due_at: i64,
    pub due_in: i64,
    pub expire: i64,
    pub cost: i64,
    pub lifo: i64,
    /// Whether the rows have a deduplication ID, an alias or a lane limit.
    pub is_named: bool,
    /// The position in `args` and the key of each new unnamed row. `keys` may have extra trailing entries.
    pub fresh: List<'a, i64>,
    pub keys: List<'a, Text<'a>>,
    pub here: Here<'a>,
}

/// A job that enters its priority at the front or the back, not by ID.
pub struct Arrival<'a> {
    pub id: Text<'a>,
    pub group: Option<Text<'a>>,
    pub priority: i64,
    pub side: i64,
    pub here: Here<'a>,
}

/// The cached state of one name.
pub struct Slot<'a> {
    pub key: Text<'a>,
    /// The id that holds it, empty for none.
    pub id: Cell<Text<'a>>,
    /// The holder's stored fields.
    pub fields: Cell<List<'a, Option<Text<'a>>>>,
    /// The holder, if this call writes it.
    pub entry: Cell<Option<&'a Entry<'a>>>,
    /// The holder's successor, if this call writes it.
    pub follower: Cell<Option<&'a Entry<'a>>>,
    /// The stored successor's ID and fields; empty for none. `sought` is set after the lookup.
    pub next_id: Cell<Text<'a>>,
    pub next_fields: Cell<List<'a, Option<Text<'a>>>>,
    pub sought: Cell<bool>,
    /// Whether to write the key, and its TTL; empty for the job's lifetime.
    pub is_written: Cell<bool>,
    pub ms: Cell<Text<'a>>,
    pub here: Here<'a>,
}

/// A new or replaced job to write.
pub struct Entry<'a> {
    pub id: Text<'a>,
    pub row: Text<'a>,
    /// The stored fields; empty for a new job.
    pub stored: List<'a, Option<Text<'a>>>,
    /// Its predecessor; empty for none.
    pub follows: Text<'a>,
    /// The position of its values, from the last row that set them.
    pub run: Cell<&'a Run<'a>>,
    pub at: Cell<i64>,
    /// Its deduplication ID and alias; empty for none.
    pub dedup: Cell<Text<'a>>,
    pub alias: Cell<Text<'a>>,
    pub alias_slot: Cell<Option<&'a Slot<'a>>>,
    /// Its latest allowed due time (-1 for any) and actual due time (-1 for now).
    pub latest: Cell<i64>,
    pub due: Cell<i64>,
    /// Its target state, once decided.
    pub state: Cell<Text<'a>>,
    pub here: Here<'a>,
}

/// A finished job replaced by a new one with the same alias.
pub struct Finished<'a> {
    pub id: Text<'a>,
    pub group: Option<Text<'a>>,
    pub dedup: Option<Text<'a>>,
    pub here: Here<'a>,
}

/// The deduplication state of one call.
pub struct Named<'a> {
    pub slots: Dict<'a, &'a Slot<'a>>,
    pub used: List<'a, &'a Slot<'a>>,
    pub entries: List<'a, &'a Entry<'a>>,
    /// Entries of stored jobs by `s:<id>`. Two names may point to one job, which must be placed only once.
    pub known: Dict<'a, &'a Entry<'a>>,
    pub finished: List<'a, &'a Finished<'a>>,
    /// Alias keys to release.
    pub loose: List<'a, Text<'a>>,
    /// Alternating lanes and limits, for lanes without a limit.
    pub limits: List<'a, Text<'a>>,
    /// The lanes in `limits`. The first row to set a lane's limit wins.
    pub limited: Dict<'a, bool>,
    pub here: Here<'a>,
}

/// The plan of one call.
pub struct Admission<'a> {
    pub base: Text<'a>,
    pub runs: List<'a, &'a Run<'a>>,
    pub exceptions: List<'a, Value<'a>>,
    /// The state of each added job. IDs are validated by then, so they are safe keys.
    pub admitted: Dict<'a, Text<'a>>,
    /// Alternating scores and members, for `pending` and the schedule.
    pub flat: List<'a, Value<'a>>,
    pub later: List<'a, Value<'a>>,
    /// Due times by ID, for delayed jobs placed directly in an ordered lane.
    pub dues: Dict<'a, i64>,
    /// Alternating lanes and IDs, and each pair's score.
    pub lanes: List<'a, Text<'a>>,
    pub lane_scores: List<'a, i64>,
    pub arrivals: List<'a, &'a Arrival<'a>>,
    /// The order of the queue, as `orderOf` returns it.
    pub order: Cell<Text<'a>>,
    /// The lane of the previous job and whether it is ordered: neighbours usually share a lane.
    pub last_lane: Cell<Text<'a>>,
    pub is_last_ordered: Cell<bool>,
    /// The deduplication state; `false` until the first named row.
    pub named: Cell<Option<&'a Named<'a>>>,
    /// The event subscription level, read with the first rows.
    pub audience: Cell<i64>,
    pub here: Here<'a>,
}

/// The state of a job that this operation enqueues.
pub fn state_of<'a>(admission: &'a Admission<'a>, id: Text<'a>) -> Text<'a> {
    let state: Option<Text<'a>> = admission.admitted.get(id);
    return if state.is_none() { text!(b"pending") } else { state.unwrap() };
}

/// Offset of a letter's value within a row, 0 for none.
pub fn offset_of<'a>(shape: Text<'a>, letter: Text<'a>) -> i64 {
    let at: i64 = shape.index_of(letter);
    return if at < 0 { 0 } else { at + 2 };
}

/// A row's due time; -1 for now.
pub fn due_of<'a>(s: &Server<'a>, run: &'a Run<'a>, args: List<'a, Text<'a>>, at: i64) -> Act<i64> {
    if run.due_at > 0 {
        return Ok(s.num(args.get(at + run.due_at))?);
    }
    return Ok(if run.due_in > 0 { due_in(s, s.num(args.get(at + run.due_in))?) } else { -1 });
}

/// Places the job of the row at `at` and returns its state. `due` is -1 for now. A delayed job in an ordered lane keeps
/// its position there.
pub fn place<'a>(s: &Server<'a>, admission: &'a Admission<'a>, run: &'a Run<'a>, args: List<'a, Text<'a>>, at: i64, id: Text<'a>, due: i64) -> Act<Text<'a>> {
    let group: Option<Text<'a>> = if run.lane > 0 { Some(args.get(at + run.lane)) } else { None };
    if group.is_some() && group != Some(admission.last_lane.get()) {
        admission.last_lane.set(group.unwrap());
        admission.is_last_ordered.set(is_ordered(s, admission.base, Some(group.unwrap()))?);
    }
    let in_ordered_lane: bool = group.is_some() && admission.is_last_ordered.get();
    if due >= 0 && in_ordered_lane {
        admission.dues.set(id, due);
    } else if due >= 0 {
        let later: List<'a, Value<'a>> = admission.later;
        let size: i64 = later.len();
        later.set(size, Value::from(due));
        later.set(size + 1, Value::from(id));
        return Ok(text!(b"scheduled"));
    }
    let score: i64 = if run.priority > 0 { s.num(args.get(at + run.priority))? } else { 0 };
    let side: i64 = side_of(if in_ordered_lane { text!(b"fifo") } else { admission.order.get() }, true, run.lifo > 0);
    if side != BY_ID {
        let arrivals: List<'a, &'a Arrival<'a>> = admission.arrivals;
        let count: i64 = arrivals.len();
        if count == 0 || arrivals.get(count - 1).group != group {
            read_place(s, admission.base, group)?;
        }
        let arrival: &'a Arrival<'a> = s.make(Arrival { id: id, group: group, priority: score, side: side, here: Here::new() });
        arrivals.set(count, arrival);
    } else if run.lane > 0 {
        admission.lanes.push(args.get(at + run.lane));
        admission.lanes.push(id);
        admission.lane_scores.push(score);
    } else {
        let flat: List<'a, Value<'a>> = admission.flat;
        let size: i64 = flat.len();
        flat.set(size, Value::from(score));
        flat.set(size + 1, Value::from(id));
    }
    return Ok(text!(b"pending"));
}

/// Appends a field unless its value is empty or the default.
pub fn add_field<'a>(fields: List<'a, Text<'a>>, name: Text<'a>, value: Text<'a>, silent: Text<'a>) {
    if value == text!(b"") || value == silent {
        return;
    }
    fields.push(name);
    fields.push(value);
}

/// Appends the fields that a row's letters name.
pub fn add_letters<'a>(fields: List<'a, Text<'a>>, run: &'a Run<'a>, args: List<'a, Text<'a>>, at: i64) {
    if run.lane > 0 {
        add_field(fields, text!(b"group"), args.get(at + run.lane), text!(b""));
    }
    if run.name > 0 {
        add_field(fields, text!(b"name"), args.get(at + run.name), text!(b"default"));
    }
    if run.priority > 0 {
        add_field(fields, text!(b"priority"), args.get(at + run.priority), text!(b"0"));
    }
    if run.opts > 0 {
        add_field(fields, text!(b"opts"), args.get(at + run.opts), text!(b""));
    }
    if run.cost > 0 {
        add_field(fields, text!(b"cost"), args.get(at + run.cost), text!(b"1"));
    }
    if run.lifo > 0 {
        add_field(fields, text!(b"lifo"), args.get(at + run.lifo), text!(b""));
    }
}

/// Records a row's outcome if it was not a normal add.
pub fn except<'a>(admission: &'a Admission<'a>, position: i64, verdict: Value<'a>) {
    let exceptions: List<'a, Value<'a>> = admission.exceptions;
    exceptions.push(Value::from(position));
    exceptions.push(verdict);
}