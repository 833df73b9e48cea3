//! Command dispatch: splits the arguments, runs the operation and sends the reply.

use std::cell::RefCell;
use std::ffi::{CStr, CString, c_int};
use std::panic::{AssertUnwindSafe, catch_unwind};

use bumpalo::Bump;
use valkey_module::raw;

use crate::block::{self, Kind, Wait};
use crate::fence;
use crate::generated::commands::{COMMANDS, REVISION};
use crate::register;
use crate::runtime::{Fallible, List, Text, Value, whole};
use crate::server::{Server, argument};

/// An operation's entry point.
pub type Transition = for<'a> fn(&Server<'a>, List<'a, Text<'a>>, List<'a, Text<'a>>) -> Fallible<Value<'a>>;

/// A protocol command.
pub struct CommandSpec {
    /// The registered name, such as `emq.claim`.
    pub name: &'static CStr,
    /// The name in error messages, such as `CLAIM`.
    pub label: &'static str,
    pub summary: &'static CStr,
    /// Whether it only reads.
    pub reads: bool,
    /// Whether the operation is rejected at `maxmemory`.
    pub grows: bool,
    /// The minimum number of keys.
    pub keys: i64,
    /// The minimum number of arguments.
    pub args: i64,
    /// Whether it accepts additional arguments.
    pub has_more: bool,
    /// The kind of work it waits for with `BLOCK`, or `None` if it cannot block.
    pub blocks: Option<Kind>,
    pub transition: Transition,
    pub handler: Handler,
}

pub type Handler = unsafe extern "C" fn(*mut raw::RedisModuleCtx, *mut *mut raw::RedisModuleString, c_int) -> c_int;

/// The largest arena that is reused for the next operation. Larger ones are freed.
const ARENA_KEPT_BYTES: usize = 1 << 20;

thread_local! {
    static ARENA: RefCell<Bump> = RefCell::new(Bump::with_capacity(16 * 1024));
}

/// Handles the command at index `AT` in the command table.
///
/// # Safety
///
/// Must be called only by the server, as a command handler.
pub unsafe extern "C" fn handle<const AT: usize>(
    ctx: *mut raw::RedisModuleCtx,
    argv: *mut *mut raw::RedisModuleString,
    argc: c_int,
) -> c_int {
    // SAFETY: the server passes `argc` valid strings.
    let given = unsafe { std::slice::from_raw_parts(argv, argc as usize) };
    let spec = &COMMANDS[AT];
    // SAFETY: guaranteed by the caller.
    if unsafe { register::reported_keys(ctx, given, spec.reads) } {
        return raw::REDISMODULE_OK as c_int;
    }
    with_arena(|arena| dispatch(ctx, spec, arena, given));
    raw::REDISMODULE_OK as c_int
}

/// Calls `run` with an empty arena. A nested operation, called through a script, would find the shared one in use.
pub fn with_arena<T>(run: impl FnOnce(&Bump) -> T) -> T {
    ARENA.with(|kept| match kept.try_borrow_mut() {
        Ok(mut arena) => {
            let result = run(&arena);
            if arena.allocated_bytes() > ARENA_KEPT_BYTES {
                *arena = Bump::with_capacity(16 * 1024);
            } else {
                arena.reset();
            }
            result
        }
        Err(_) => run(&Bump::new()),
    })
}

fn dispatch(
    ctx: *mut raw::RedisModuleCtx,
    spec: &'static CommandSpec,
    arena: &Bump,
    given: &[*mut raw::RedisModuleString],
) {
    // A panic is a module bug. It must abort only the operation, not the server.
    let outcome = catch_unwind(AssertUnwindSafe(|| run(ctx, spec, arena, given)));
    if outcome.is_err() {
        reply_error(ctx, format!("ERR EMQ.{} failed by a fault of the module", spec.label).as_bytes());
    }
}

/// Returns the arguments after the command name.
fn words_of<'a>(arena: &'a Bump, given: &[*mut raw::RedisModuleString]) -> &'a [Text<'a>] {
    // SAFETY: arguments stay valid and unmodified until the command returns, when the arena is reset.
    arena.alloc_slice_fill_iter(given[1..].iter().map(|word| unsafe { argument(*word) }))
}

/// Handles `EMQ.FENCE 0 <version>`, which checks the client's protocol version.
///
/// # Safety
///
/// See [`handle`].
pub unsafe extern "C" fn handle_fence(
    ctx: *mut raw::RedisModuleCtx,
    argv: *mut *mut raw::RedisModuleString,
    argc: c_int,
) -> c_int {
    // SAFETY: the server passes `argc` valid strings.
    let given = unsafe { std::slice::from_raw_parts(argv, argc as usize) };
    with_arena(|arena| match words_of(arena, given) {
        [Text(b"0"), version] => {
            let server = Server::new(ctx, arena, false, Text(b""));
            reply(ctx, fence::verify(&server, *version));
            server.end();
        }
        [_, _] => reply_error(ctx, b"ERR EMQ.FENCE takes 0 keys"),
        _ => reply_error(ctx, b"ERR wrong number of arguments for 'EMQ.FENCE' command"),
    });
    raw::REDISMODULE_OK as c_int
}

/// The handler of `EMQ.REVISION`: returns the digest of the transitions that this module was built from.
///
/// # Safety
///
/// As for [`handle`].
pub unsafe extern "C" fn handle_revision(
    ctx: *mut raw::RedisModuleCtx,
    _argv: *mut *mut raw::RedisModuleString,
    argc: c_int,
) -> c_int {
    match argc {
        1 => reply_text(ctx, Text(REVISION)),
        _ => reply_error(ctx, b"ERR wrong number of arguments for 'EMQ.REVISION' command"),
    }
    raw::REDISMODULE_OK as c_int
}

fn run(ctx: *mut raw::RedisModuleCtx, spec: &'static CommandSpec, arena: &Bump, given: &[*mut raw::RedisModuleString]) {
    let words = words_of(arena, given);
    let Some((count, rest)) = words.split_first() else {
        return reply_error(ctx, format!("ERR wrong number of arguments for 'EMQ.{}' command", spec.label).as_bytes());
    };
    let count = match whole(count.0) {
        Some(count) if count >= 0 && count as usize <= rest.len() => count as usize,
        _ => return reply_error(ctx, format!("ERR EMQ.{} takes {} keys", spec.label, spec.keys).as_bytes()),
    };
    let (keys, args) = rest.split_at(count);
    match block::split(spec, keys, args) {
        Wait::No => finish(ctx, execute(ctx, arena, spec, keys, args)),
        Wait::Unreadable => reply_error(ctx, format!("ERR EMQ.{} bad argument block_ms", spec.label).as_bytes()),
        Wait::Most(kind, args, most_ms) => {
            block::run_or_block(ctx, arena, spec, &block::Call { kind, keys, args, most_ms })
        }
    }
}

/// Runs an operation with its keys and arguments.
pub fn execute<'a>(
    ctx: *mut raw::RedisModuleCtx,
    arena: &'a Bump,
    spec: &CommandSpec,
    keys: &[Text<'a>],
    args: &[Text<'a>],
) -> Fallible<Value<'a>> {
    let anchor = keys.first().copied().unwrap_or(Text(b""));
    let server = Server::new(ctx, arena, spec.grows, anchor);
    let outcome = (spec.transition)(&server, server.list(keys), server.list(args));
    server.end();
    outcome
}

/// Sends an operation's reply or error.
pub fn finish(ctx: *mut raw::RedisModuleCtx, outcome: Fallible<Value>) {
    match outcome {
        Ok(value) => reply(ctx, value),
        Err(fault) => reply_error(ctx, fault.text()),
    }
}

pub fn reply(ctx: *mut raw::RedisModuleCtx, value: Value) {
    match value {
        Value::Nil => reply_null(ctx),
        Value::Int(number) => reply_number(ctx, number),
        Value::Text(text) => reply_text(ctx, text),
        Value::Error(text) => reply_error(ctx, text.0),
        Value::List(list) => reply_list(ctx, list),
        Value::Texts(list) => reply_list(ctx, list),
        Value::Ints(list) => reply_list(ctx, list),
        Value::Options(list) => reply_list(ctx, list),
        Value::Lists(list) => reply_list(ctx, list),
    }
}

fn reply_null(ctx: *mut raw::RedisModuleCtx) {
    // SAFETY: `ctx` is the current command's context, here and below.
    unsafe { raw::RedisModule_ReplyWithNull.unwrap()(ctx) };
}

fn reply_number(ctx: *mut raw::RedisModuleCtx, number: i64) {
    // SAFETY: as above.
    unsafe { raw::RedisModule_ReplyWithLongLong.unwrap()(ctx, number) };
}

fn reply_text(ctx: *mut raw::RedisModuleCtx, text: Text) {
    if text.0.is_empty() {
        // SAFETY: as above. This reply is preallocated, and many fields in a claim's reply are empty.
        unsafe { raw::RedisModule_ReplyWithEmptyString.unwrap()(ctx) };
        return;
    }
    // SAFETY: the server copies the bytes.
    unsafe { raw::RedisModule_ReplyWithStringBuffer.unwrap()(ctx, text.0.as_ptr().cast(), text.0.len()) };
}

fn reply_list<'a, T: Copy>(ctx: *mut raw::RedisModuleCtx, list: List<'a, T>)
where
    Value<'a>: From<T>,
{
    // SAFETY: as above. Exactly the declared number of elements follows.
    unsafe { raw::RedisModule_ReplyWithArray.unwrap()(ctx, list.len()) };
    for item in list.iter() {
        reply(ctx, Value::from(item));
    }
}

/// Sends an error. It must be one line.
pub fn reply_error(ctx: *mut raw::RedisModuleCtx, text: &[u8]) {
    let line: Vec<u8> = text.iter().map(|byte| if matches!(byte, 0 | b'\r' | b'\n') { b' ' } else { *byte }).collect();
    let line = CString::new(line).unwrap_or_default();
    // SAFETY: the text ends with a NUL and is copied.
    unsafe { raw::RedisModule_ReplyWithError.unwrap()(ctx, line.as_ptr()) };
}
