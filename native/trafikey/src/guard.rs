//! Applies the server's write checks: read-only replica, too few replicas, disk errors, a cluster that is down and, for
//! operations that grow the keyspace, `maxmemory`.
//!
//! The check is a dry-run write, which costs more than the rest of a small operation. Success is therefore cached until
//! the configuration, role or replicas change, or a snapshot ends. It is not cached when the result can change without
//! an event: required replicas may lag, AOF writes may fail, and a cluster may go down at any time.

use std::ffi::c_void;
use std::sync::atomic::{AtomicBool, Ordering};

use valkey_module::raw;

use crate::runtime::{Arg, Fallible, Text, Value, text};
use crate::server::Server;

/// Whether the last check passed and is still valid.
static IS_KNOWN: AtomicBool = AtomicBool::new(false);

/// Context flags that bypass the cache.
const CHECK_ALWAYS: u32 = raw::REDISMODULE_CTX_FLAGS_SLAVE
    | raw::REDISMODULE_CTX_FLAGS_READONLY
    | raw::REDISMODULE_CTX_FLAGS_AOF
    | raw::REDISMODULE_CTX_FLAGS_OOM
    | raw::REDISMODULE_CTX_FLAGS_LUA
    | raw::REDISMODULE_CTX_FLAGS_LOADING;

/// Server events that invalidate the cache.
const EVENTS: [u64; 5] = [
    raw::REDISMODULE_EVENT_CONFIG,
    raw::REDISMODULE_EVENT_PERSISTENCE,
    raw::REDISMODULE_EVENT_REPLICATION_ROLE_CHANGED,
    raw::REDISMODULE_EVENT_REPLICA_CHANGE,
    raw::REDISMODULE_EVENT_MASTER_LINK_CHANGE,
];

/// Subscribes to the invalidating events. Returns false if the server does not support them.
///
/// # Safety
///
/// Call only during module load, with the load context.
pub unsafe fn listen(ctx: *mut raw::RedisModuleCtx) -> bool {
    EVENTS.iter().all(|id| {
        let event = raw::RedisModuleEvent { id: *id, dataver: 1 };
        // SAFETY: the handler lives as long as the module.
        let status = unsafe { raw::RedisModule_SubscribeToServerEvent.unwrap()(ctx, event, Some(forget)) };
        status == raw::REDISMODULE_OK as i32
    })
}

unsafe extern "C" fn forget(_: *mut raw::RedisModuleCtx, _: raw::RedisModuleEvent, _: u64, _: *mut c_void) {
    IS_KNOWN.store(false, Ordering::Relaxed);
}

/// Fails if the server would currently reject this operation's writes.
pub fn pass(s: &Server, grows: bool, anchor: Text) -> Fallible<()> {
    // SAFETY: `ctx` is the current command's context.
    let flags = unsafe { raw::RedisModule_GetContextFlags.unwrap()(s.ctx) } as u32;
    if flags & CHECK_ALWAYS == 0 && IS_KNOWN.load(Ordering::Relaxed) {
        return Ok(());
    }
    if grows {
        s.dry_run(c"SET", &[Arg::Text(anchor), Arg::Text(text!(b""))])?;
    } else {
        s.dry_run(c"DEL", &[Arg::Text(anchor)])?;
    }
    // Unless it may serve reads, a node whose cluster is down rejects the command before the module sees it.
    let is_stable = has_setting(s, text!(b"min-replicas-to-write"), text!(b"0"))
        && (flags & raw::REDISMODULE_CTX_FLAGS_CLUSTER == 0
            || has_setting(s, text!(b"cluster-allow-reads-when-down"), text!(b"no")));
    IS_KNOWN.store(is_stable, Ordering::Relaxed);
    Ok(())
}

/// Whether a server setting is readable and has the given value.
fn has_setting(s: &Server, name: Text, value: Text) -> bool {
    match s.query_apart(c"CONFIG", &[Arg::Text(text!(b"GET")), Arg::Text(name)]) {
        Ok(Value::List(pair)) if pair.len() == 2 => matches!(pair.get(1), Value::Text(found) if found.0 == value.0),
        _ => false,
    }
}
