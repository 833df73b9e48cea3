//! The module's entry point, which registers its commands.

use std::ffi::{CStr, c_int};

use valkey_module::raw;

use crate::dispatch::{handle_fence, handle_revision};
use crate::generated::commands::COMMANDS;
use crate::register::Command;
use crate::server::argument;
use crate::{block, clock, fence, guard, register};

const NAME: &CStr = c"trafikey";

/// The package version as `MODULE LIST` shows it, with two digits for each later part: 1.2.3 is 10203.
const VERSION: c_int = version_part(env!("CARGO_PKG_VERSION_MAJOR")) * 10_000
    + version_part(env!("CARGO_PKG_VERSION_MINOR")) * 100
    + version_part(env!("CARGO_PKG_VERSION_PATCH"));

const fn version_part(digits: &str) -> c_int {
    match c_int::from_str_radix(digits, 10) {
        Ok(part) if part < 100 => part,
        _ => panic!("each part of the package version must be below 100"),
    }
}

const OK: c_int = raw::REDISMODULE_OK as c_int;
const FAILED: c_int = raw::REDISMODULE_ERR as c_int;

/// `loadmodule trafikey.so [wire-version <version>] [clock-key <key>]`
///
/// `clock-key` is for tests: operations read the time from that key instead of the server's clock.
///
/// # Safety
///
/// Must be called only by the server.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn RedisModule_OnLoad(
    ctx: *mut raw::RedisModuleCtx,
    argv: *mut *mut raw::RedisModuleString,
    argc: c_int,
) -> c_int {
    // SAFETY: the server passes its context and `argc` arguments. Without arguments, `argv` is null.
    let is_loaded = unsafe {
        raw::Export_RedisModule_Init(ctx, NAME.as_ptr(), VERSION, raw::REDISMODULE_APIVER_1 as c_int) == OK
            && (argc == 0 || read_arguments(std::slice::from_raw_parts(argv, argc as usize)))
            && begin(ctx)
    };
    if is_loaded { OK } else { FAILED }
}

/// Applies the load arguments. Returns false for an unknown one.
unsafe fn read_arguments(given: &[*mut raw::RedisModuleString]) -> bool {
    given.chunks(2).all(|pair| {
        // SAFETY: the arguments are valid during module load, and are copied.
        let words: Vec<&[u8]> = pair.iter().map(|word| unsafe { argument(*word) }.0).collect();
        match words[..] {
            [b"wire-version", version] => fence::set_own(version),
            [b"clock-key", key] => clock::set_key(key),
            _ => return false,
        }
        true
    })
}

/// Valkey 9 rejects `CLUSTER MIGRATESLOTS` unless every module sets this option; earlier versions ignore it. It is safe
/// because all queue state is in ordinary keys, and each operation replicates plain commands within one hash slot.
const HANDLE_ATOMIC_SLOT_MIGRATION: u32 = 1 << 5;

/// Registers the commands and event handlers.
unsafe fn begin(ctx: *mut raw::RedisModuleCtx) -> bool {
    // SAFETY: the module is being loaded.
    unsafe {
        // Opening a key must not trigger WATCH: each operation signals the keys that it changes.
        let options = raw::REDISMODULE_OPTION_NO_IMPLICIT_SIGNAL_MODIFIED | HANDLE_ATOMIC_SLOT_MIGRATION;
        raw::RedisModule_SetModuleOptions.unwrap()(ctx, options as c_int);
        register::category(ctx);
        block::begin();
        fence::begin(ctx);
        raw::RedisModule_RegisterInfoFunc.unwrap()(ctx, Some(fence::inform)) == OK
            && guard::listen(ctx)
            && commands().all(|command| register::command(ctx, &command))
    }
}

fn commands() -> impl Iterator<Item = Command> {
    let fence = Command {
        name: c"emq.fence",
        summary: c"Checks that the server uses a protocol version.",
        handler: handle_fence,
        reads: true,
        blocks: false,
        has_keys: false,
    };
    let revision = Command {
        name: c"emq.revision",
        summary: c"Returns the digest of the transitions that the module was built from.",
        handler: handle_revision,
        ..fence
    };
    let transitions = COMMANDS.iter().map(|spec| Command {
        name: spec.name,
        summary: spec.summary,
        handler: spec.handler,
        reads: spec.reads,
        blocks: spec.blocks.is_some(),
        has_keys: true,
    });
    [fence, revision].into_iter().chain(transitions)
}
