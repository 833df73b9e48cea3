//! The lifecycle of a blocked client.
//!
//! The server calls back when the client's key is signalled, on timeout, on disconnect or rejection, and finally to
//! free its state. A departing client is removed from its queue, and any pending wake-up passes to the next client.

use std::ffi::{c_int, c_void};
use std::panic::{AssertUnwindSafe, catch_unwind};

use bumpalo::Bump;
use valkey_module::raw;

use super::changes::{WAITERS, clock, key_of, listen, on_change, set_timer, signal, stop, trying};
use super::is_idle;
use super::waiters::{Kind, QueueKey, Ticket, Waiters};
use crate::dispatch::{CommandSpec, execute, finish, reply, reply_error, with_arena};
use crate::guard;
use crate::keyspace;
use crate::runtime::{Arg, Fallible, Text, Value, text};
use crate::server::{Fault, OwnedString, Server};

const SERVED: c_int = raw::REDISMODULE_OK as c_int;
const STAYS: c_int = raw::REDISMODULE_ERR as c_int;

/// Contexts that cannot block: transactions, scripts and callers that deny blocking.
const NO_WAIT: u32 =
    raw::REDISMODULE_CTX_FLAGS_MULTI | raw::REDISMODULE_CTX_FLAGS_LUA | raw::REDISMODULE_CTX_FLAGS_DENY_BLOCKING;

/// The retry interval in ms while writes are paused. The server emits no event when `CLIENT PAUSE` ends.
const PAUSED_MS: i64 = 10;

/// Maximum operations per retry while they make progress without claiming a job.
const TRIES_MAX: usize = 8;

/// The number of `TURN` arguments before the acknowledgements.
const TURN_ARGS: usize = 3;

/// A call that may block.
pub struct Call<'b, 'a> {
    pub kind: Kind,
    pub keys: &'b [Text<'a>],
    pub args: &'b [Text<'a>],
    pub most_ms: i64,
}

/// A blocked client's state.
struct Parked {
    spec: &'static CommandSpec,
    kind: Kind,
    queue_key: QueueKey,
    ticket: Ticket,
    keys: Vec<Vec<u8>>,
    /// The arguments without the acknowledgements, which the first run already applied.
    args: Vec<Vec<u8>>,
    /// Whether the call registered its worker, in which case the reply includes the pause flag.
    has_pause_flag: bool,
}

/// Runs a blocking call, then replies or blocks the client.
pub fn run_or_block(ctx: *mut raw::RedisModuleCtx, arena: &Bump, spec: &'static CommandSpec, call: &Call) {
    let base = call.keys.last().copied().unwrap_or(text!(b""));
    let before = amounts(ctx, arena, base);
    match execute(ctx, arena, spec, call.keys, call.args) {
        Ok(value) if call.most_ms > 0 && is_idle(call.kind, call.args, value) => {
            let has_moved = amounts(ctx, arena, base) != before;
            park(ctx, arena, spec, call, value, has_moved);
        }
        outcome => finish(ctx, outcome),
    }
}

/// Returns the sizes of the queue and its schedule. If an operation changes them without claiming, it spent its budget
/// on orphaned IDs, routing or promotion, so another run may find work.
fn amounts(ctx: *mut raw::RedisModuleCtx, arena: &Bump, base: Text) -> [i64; 3] {
    if !keyspace::is_base(base.0) {
        return [0; 3];
    }
    let server = Server::new(ctx, arena, false, base);
    let key = |key_type: Text<'static>| [Arg::Text(server.concat(&[base, key_type]))];
    let found = [
        server.zcard(&key(text!(b"pending"))),
        server.llen(&key(text!(b"ring"))),
        server.zcard(&key(text!(b"schedule"))),
    ];
    server.end();
    found.map(|count| count.unwrap_or(0))
}

/// Blocks a client that claimed nothing. `value` is the reply it would otherwise get.
fn park(
    ctx: *mut raw::RedisModuleCtx,
    arena: &Bump,
    spec: &'static CommandSpec,
    call: &Call,
    value: Value,
    has_moved: bool,
) {
    // SAFETY: `ctx` is the current command's context.
    let flags = unsafe { raw::RedisModule_GetContextFlags.unwrap()(ctx) } as u32;
    if flags & NO_WAIT != 0 || !listen(ctx) {
        return reply(ctx, value);
    }
    // Do not block if the server would reject the claim.
    let server = Server::new(ctx, arena, false, call.keys[0]);
    if let Err(fault) = guard::pass(&server, false, call.keys[0]) {
        return finish(ctx, Err(fault));
    }
    let due_ms = due_after(&server, call.kind, base_of(call), value);
    server.end();
    let parked = enter(ctx, spec, call, value);
    let queue_key = parked.queue_key.clone();
    note_due(&parked, due_ms);
    let key = key_of(&queue_key.base, parked.ticket);
    // SAFETY: `ctx` is a command context. The key is valid until the server retains it, and the server passes the
    // private data to `on_free` exactly once.
    unsafe {
        let blocked = block(ctx, &key, call.most_ms, parked);
        raw::RedisModule_SetDisconnectCallback.unwrap()(blocked, Some(on_gone));
        if has_moved {
            on_change(ctx, queue_key.db, &queue_key.base, true);
        }
    }
    set_timer(ctx, &queue_key);
}

/// # Safety
///
/// As in [`park`].
unsafe fn block(
    ctx: *mut raw::RedisModuleCtx,
    key: &OwnedString,
    most_ms: i64,
    parked: Box<Parked>,
) -> *mut raw::RedisModuleBlockedClient {
    let mut keys = [key.0];
    // SAFETY: guaranteed by the caller. The flag is needed because the key never exists.
    unsafe {
        raw::RedisModule_BlockClientOnKeysWithFlags.unwrap()(
            ctx,
            Some(on_call),
            Some(on_timeout),
            Some(on_free),
            most_ms,
            keys.as_mut_ptr(),
            keys.len() as c_int,
            Box::into_raw(parked).cast(),
            raw::REDISMODULE_BLOCK_UNBLOCK_DELETED as c_int,
        )
    }
}

/// The base key, which every blocking command declares last.
fn base_of<'a>(call: &Call<'_, 'a>) -> Text<'a> {
    call.keys[call.keys.len() - 1]
}

fn enter(ctx: *mut raw::RedisModuleCtx, spec: &'static CommandSpec, call: &Call, value: Value) -> Box<Parked> {
    let copy = |texts: &[Text]| texts.iter().map(|text| text.0.to_vec()).collect();
    // SAFETY: `ctx` is the current command's context.
    let db = unsafe { raw::RedisModule_GetSelectedDb.unwrap()(ctx) };
    let queue_key = QueueKey { db, base: base_of(call).0.to_vec() };
    let ticket = WAITERS.with_borrow_mut(|waiters| waiters.enter(&queue_key, call.kind));
    let own = match call.kind {
        Kind::Whole => &call.args[..TURN_ARGS],
        Kind::Flat => call.args,
    };
    let has_pause_flag = matches!(value, Value::List(parts) if call.kind == Kind::Whole && parts.len() > 4);
    Box::new(Parked {
        spec,
        kind: call.kind,
        queue_key,
        ticket,
        keys: copy(call.keys),
        args: copy(own),
        has_pause_flag,
    })
}

/// Returns the ms until a claim should be retried, or `None`. `TURN` reports this in its reply. `CLAIM` never promotes
/// due jobs, so it depends only on the earliest cooldown.
fn due_after(s: &Server, kind: Kind, base: Text, value: Value) -> Option<i64> {
    let due_ms = match (kind, value) {
        (Kind::Whole, Value::List(parts)) => parts.get(1).int(),
        _ => cooldown_left(s, base).unwrap_or(-1),
    };
    (due_ms >= 0).then_some(due_ms)
}

fn cooldown_left(s: &Server, base: Text) -> Fallible<i64> {
    let rest = s.concat(&[base, text!(b"rest")]);
    if s.exists(&[Arg::Text(rest)])? == 0 {
        return Ok(-1);
    }
    let head = s.zrange(&[Arg::Text(rest), Arg::Int(0), Arg::Int(0), Arg::Word(text!(b"WITHSCORES"))])?;
    if head.len() == 0 { Ok(-1) } else { Ok((s.num(head.get(1))? - s.now()).max(0)) }
}

fn note_due(parked: &Parked, due_ms: Option<i64>) {
    let at = due_ms.map(|ms| clock() + ms);
    WAITERS.with_borrow_mut(|waiters| waiters.note_due(&parked.queue_key, parked.kind, at));
}

/// Removes a client from its queue and passes any pending wake-up to the next client.
///
/// # Safety
///
/// `ctx` must be a callback context with a client. This also applies to the functions below.
unsafe fn leave(ctx: *mut raw::RedisModuleCtx, parked: &Parked) {
    let leave = |waiters: &mut Waiters<_>| waiters.leave(&parked.queue_key, parked.kind, parked.ticket);
    let (was_called, timer) = WAITERS.with_borrow_mut(leave);
    stop(ctx, timer);
    if was_called {
        // SAFETY: the caller guarantees a valid context.
        unsafe { on_change(ctx, parked.queue_key.db, &parked.queue_key.base, true) };
    }
}

/// Returns the state of the callback's client.
unsafe fn parked_of<'b>(ctx: *mut raw::RedisModuleCtx) -> &'b Parked {
    // SAFETY: `block` set this pointer, which is valid until `on_free`.
    unsafe { &*raw::RedisModule_GetBlockedClientPrivateData.unwrap()(ctx).cast::<Parked>() }
}

/// Retries a signalled client's claim. The client keeps its position if it gets no job.
unsafe extern "C" fn on_call(ctx: *mut raw::RedisModuleCtx, _: *mut *mut raw::RedisModuleString, _: c_int) -> c_int {
    // SAFETY: the server passes the blocked client's context.
    let parked = unsafe { parked_of(ctx) };
    let tried = catch_unwind(AssertUnwindSafe(|| with_arena(|arena| attempt(ctx, arena, parked))));
    let outcome = tried.unwrap_or_else(|_| {
        reply_error(ctx, format!("ERR EMQ.{} failed by a fault of the module", parked.spec.label).as_bytes());
        Outcome::Rejected
    });
    // SAFETY: as above.
    unsafe {
        if outcome == Outcome::Nothing {
            set_timer(ctx, &parked.queue_key);
            let next = WAITERS.with_borrow_mut(|waiters| waiters.pass(&parked.queue_key, parked.kind));
            signal(ctx, &parked.queue_key.base, next);
            return STAYS;
        }
        leave(ctx, parked);
        set_timer(ctx, &parked.queue_key);
        // Wake the next client for any remaining work. An error may affect all clients, so it forces a retry.
        on_change(ctx, parked.queue_key.db, &parked.queue_key.base, outcome == Outcome::Rejected);
    }
    SERVED
}

/// The outcome of a retry: still blocked, replied or failed.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Outcome {
    Nothing,
    Served,
    Rejected,
}

/// Reruns a blocked client's operation.
fn attempt<'a>(ctx: *mut raw::RedisModuleCtx, arena: &'a Bump, parked: &'a Parked) -> Outcome {
    let take_wake = |waiters: &mut Waiters<_>| waiters.take_wake(&parked.queue_key, parked.kind);
    let must_retry = WAITERS.with_borrow_mut(take_wake);
    // SAFETY: takes no arguments and only reports whether writes are paused.
    if unsafe { raw::RedisModule_AvoidReplicaTraffic.unwrap()() } != 0 {
        note_due(parked, Some(PAUSED_MS));
        return Outcome::Nothing;
    }
    let keys: Vec<Text<'a>> = parked.keys.iter().map(|key| Text(key)).collect();
    let args: Vec<Text<'a>> = parked.args.iter().map(|arg| Text(arg)).collect();
    let server = Server::new(ctx, arena, false, keys[0]);
    let base = Text(&parked.queue_key.base);
    if !must_retry && !has_work(&server, parked.kind, base) {
        return Outcome::Nothing;
    }
    if let Err(fault) = is_here(&server, &keys) {
        finish(ctx, Err(fault));
        return Outcome::Rejected;
    }
    for _ in 0..TRIES_MAX {
        let before = amounts(ctx, arena, base);
        let outcome = trying(|| execute(ctx, arena, parked.spec, &keys, &args));
        let Ok(value) = outcome else {
            finish(ctx, outcome);
            return Outcome::Rejected;
        };
        if !is_idle(parked.kind, &args, value) {
            note_due(parked, due_after(&server, parked.kind, base, value));
            server.end();
            send(ctx, parked, value);
            return if matches!(value, Value::Error(_)) { Outcome::Rejected } else { Outcome::Served };
        }
        if amounts(ctx, arena, base) == before {
            note_due(parked, due_after(&server, parked.kind, base, value));
            server.end();
            return Outcome::Nothing;
        }
    }
    // Yield to other clients before continuing.
    note_due(parked, Some(0));
    Outcome::Nothing
}

/// Whether any job of this kind is waiting.
fn has_work<'a>(s: &Server<'a>, kind: Kind, base: Text<'a>) -> bool {
    let pending = Arg::Text(s.concat(&[base, text!(b"pending")]));
    let ring = Arg::Text(s.concat(&[base, text!(b"ring")]));
    let count = if kind == Kind::Flat { s.exists(&[pending]) } else { s.exists(&[pending, ring]) };
    !matches!(count, Ok(0))
}

/// Checks that all keys are on this node. The server skips this check for blocked clients, and a partly migrated queue
/// must not be written to.
fn is_here(s: &Server, keys: &[Text]) -> Fallible<()> {
    // SAFETY: `ctx` is the current callback's context.
    let flags = unsafe { raw::RedisModule_GetContextFlags.unwrap()(s.ctx) } as u32;
    if flags & raw::REDISMODULE_CTX_FLAGS_CLUSTER == 0 {
        return Ok(());
    }
    let keys: Vec<Arg> = keys.iter().map(|key| Arg::Text(*key)).collect();
    // The server's message has no protocol error class.
    s.dry_run(c"DEL", &keys).map_err(|fault| {
        if fault.text().starts_with(b"ERR") { Fault::new(b"TRYAGAIN the slot of the queue moves") } else { fault }
    })
}

/// Sends a reply, including the pause flag for a `TURN` that registered its worker.
fn send(ctx: *mut raw::RedisModuleCtx, parked: &Parked, value: Value) {
    if let (true, Value::List(parts)) = (parked.has_pause_flag, value) {
        parts.push(Value::Int(0));
    }
    reply(ctx, value);
}

/// Handles a timeout or `CLIENT UNBLOCK`.
unsafe extern "C" fn on_timeout(ctx: *mut raw::RedisModuleCtx, _: *mut *mut raw::RedisModuleString, _: c_int) -> c_int {
    // SAFETY: the server passes the blocked client's context.
    let parked = unsafe { parked_of(ctx) };
    let due_at = WAITERS.with_borrow_mut(|waiters| waiters.due_of(&parked.queue_key, parked.kind));
    // SAFETY: as above.
    unsafe { leave(ctx, parked) };
    let outcome = catch_unwind(AssertUnwindSafe(|| {
        with_arena(|arena| {
            let server = Server::new(ctx, arena, false, text!(b""));
            let nothing = || Value::List(server.list(&[]));
            let due_ms = due_at.map_or(-1, |at| (at - clock()).max(0));
            match parked.kind {
                Kind::Flat => reply(ctx, nothing()),
                Kind::Whole => {
                    let parts = [nothing(), Value::Int(due_ms), Value::Int(0), nothing()];
                    send(ctx, parked, Value::List(server.list(&parts)));
                }
            }
        });
    }));
    if outcome.is_err() {
        reply_error(ctx, b"ERR a wait ended by a fault of the module");
    }
    SERVED
}

/// Handles a client that disconnected or was rejected by the server.
unsafe extern "C" fn on_gone(ctx: *mut raw::RedisModuleCtx, _: *mut raw::RedisModuleBlockedClient) {
    // SAFETY: the server passes the client's context, which is valid until this returns.
    unsafe { leave(ctx, parked_of(ctx)) };
}

/// Frees a departed client's state.
unsafe extern "C" fn on_free(_: *mut raw::RedisModuleCtx, data: *mut c_void) {
    // SAFETY: `block` set this pointer, and the server returns it exactly once.
    drop(unsafe { Box::from_raw(data.cast::<Parked>()) });
}
