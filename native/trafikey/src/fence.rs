//! Compares the module's protocol version with the one stored in the keyspace.
//!
//! The check is read-only. If no version is stored, the first write stores it.
//!
//! In a cluster, operations must not touch the version key: the server resolves every key in the command's hash slot,
//! so it would read or write the wrong one. A node instead uses state cached from `EMQ.FENCE` and from a background
//! check, which also stores the version. A restart clears the cache, so clients send their version on each connection.

use std::ffi::{CString, c_int, c_void};
use std::ptr;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::sync::{Mutex, OnceLock, PoisonError};

use bumpalo::Bump;
use valkey_module::raw;

use crate::runtime::{Arg, Fallible, Text, Value, text};
use crate::server::Server;

const KEY: Text<'static> = text!(b"{emq}:version");

/// The default protocol version.
const DEFAULT: &[u8] = b"echomq:4.0.0";

static OWN: OnceLock<Vec<u8>> = OnceLock::new();

/// Whether the server is a cluster node. This cannot change at run time.
static IS_CLUSTER: AtomicBool = AtomicBool::new(false);

/// Cluster only: the conflicting version that the last check found, if any.
static OTHER: Mutex<Option<Vec<u8>>> = Mutex::new(None);

/// Cluster only: whether a client passed the check on the version key's node, with a version that matches this server.
/// Used only on nodes without the key. Mismatches are never cached, because any client could report one.
static IS_VERIFIED: AtomicBool = AtomicBool::new(false);

/// Cluster only: whether an operation has written, so that the next check must store the version.
static CLAIMS: AtomicBool = AtomicBool::new(false);

/// Cluster only: when the last check was scheduled, and the check intervals. An unverified node checks often because it
/// may own the key. It checks rarely once a client confirms that the version is stored elsewhere.
static LAST_CHECK_AT: AtomicI64 = AtomicI64::new(0);
const CHECK_MS: i64 = 1000;
const CHECK_VERIFIED_MS: i64 = 60_000;

/// Detects cluster mode.
///
/// # Safety
///
/// Call only during module load, with the load context.
pub unsafe fn begin(ctx: *mut raw::RedisModuleCtx) {
    IS_CLUSTER.store(flags_of(ctx) & raw::REDISMODULE_CTX_FLAGS_CLUSTER != 0, Ordering::Relaxed);
}

/// Sets this server's protocol version. Called once, on load.
pub fn set_own(version: &[u8]) {
    let _ = OWN.set(version.to_vec());
}

pub fn own() -> &'static [u8] {
    OWN.get().map_or(DEFAULT, Vec::as_slice)
}

/// Returns the version mismatch error, or an empty string.
pub fn compare<'a>(s: &Server<'a>) -> Text<'a> {
    if IS_CLUSTER.load(Ordering::Relaxed) {
        check_soon(s);
        return other().map_or(Text(&[]), |other| rejection(s, &other));
    }
    match s.plain_text_at(KEY) {
        Some(found) if found.0 != own() => rejection(s, found.0),
        found => {
            s.is_marked.set(found.is_some());
            Text(&[])
        }
    }
}

fn other() -> Option<Vec<u8>> {
    OTHER.lock().unwrap_or_else(PoisonError::into_inner).clone()
}

fn rejection<'a>(s: &Server<'a>, found: &[u8]) -> Text<'a> {
    s.concat(&[text!(b"EMQFENCE wire version is "), Text(found), text!(b", this server speaks "), Text(own())])
}

/// Stores the version if it is missing. A cluster node does so after the operation, if it owns the key.
pub fn claim(s: &Server) -> Fallible<()> {
    if IS_CLUSTER.load(Ordering::Relaxed) {
        CLAIMS.store(true, Ordering::Relaxed);
        return Ok(());
    }
    if s.is_marked.get() { Ok(()) } else { set(s) }
}

fn set(s: &Server) -> Fallible<()> {
    s.run_apart(c"SET", &[Arg::Text(KEY), Arg::Text(Text(own())), Arg::Text(text!(b"NX"))])
}

fn flags_of(ctx: *mut raw::RedisModuleCtx) -> u32 {
    // SAFETY: `ctx` is the current callback's context.
    unsafe { raw::RedisModule_GetContextFlags.unwrap()(ctx) as u32 }
}

/// Schedules a check of the version key, unless one was scheduled recently.
fn check_soon(s: &Server) {
    let rest_ms = if IS_VERIFIED.load(Ordering::Relaxed) { CHECK_VERIFIED_MS } else { CHECK_MS };
    let now = s.now();
    // A clock that moved backwards must not suppress the check.
    if (0..rest_ms).contains(&(now - LAST_CHECK_AT.load(Ordering::Relaxed))) {
        return;
    }
    LAST_CHECK_AT.store(now, Ordering::Relaxed);
    // SAFETY: the timer fires once, outside any command, and the module cannot be unloaded before then.
    unsafe { raw::RedisModule_CreateTimer.unwrap()(s.ctx, 0, Some(check_version), ptr::null_mut()) };
}

/// Reads the version key, and sets it if it is missing and an operation has written. On a node that does not own the
/// key, the read finds nothing and the write fails harmlessly.
unsafe extern "C" fn check_version(ctx: *mut raw::RedisModuleCtx, _: *mut c_void) {
    let arena = Bump::new();
    let s = Server::new(ctx, &arena, false, Text(b""));
    let stored = s.plain_text_at(KEY);
    remember(stored);
    let may_write = flags_of(ctx) & (raw::REDISMODULE_CTX_FLAGS_SLAVE | raw::REDISMODULE_CTX_FLAGS_READONLY) == 0;
    if CLAIMS.swap(false, Ordering::Relaxed) && stored.is_none() && may_write {
        let _ = set(&s);
    }
    s.end();
}

/// Caches the stored version for later operations.
fn remember(stored: Option<Text>) {
    let other = stored.filter(|found| found.0 != own()).map(|found| found.0.to_vec());
    *OTHER.lock().unwrap_or_else(PoisonError::into_inner) = other;
    // The key's owner never relies on client verification, even if the key is later deleted.
    if stored.is_some() {
        IS_VERIFIED.store(false, Ordering::Relaxed);
    }
}

/// `EMQ.FENCE 0 <version>`: checks the client's protocol version without writing. A cluster node without the version
/// key caches a match.
pub fn verify<'a>(s: &Server<'a>, version: Text<'a>) -> Value<'a> {
    let stored = s.plain_text_at(KEY);
    remember(stored);
    let found = stored.map_or(version.0, |stored| stored.0);
    if found == own() && version.0 == own() {
        if stored.is_none() && IS_CLUSTER.load(Ordering::Relaxed) {
            IS_VERIFIED.store(true, Ordering::Relaxed);
        }
        return Value::Text(text!(b"OK"));
    }
    Value::Error(rejection(s, if found == own() { version.0 } else { found }))
}

/// Adds the protocol version and the client verification flag to `INFO trafikey`.
///
/// # Safety
///
/// Must be called only by the server.
pub unsafe extern "C" fn inform(ctx: *mut raw::RedisModuleInfoCtx, _: c_int) {
    let own = String::from_utf8_lossy(own()).replace(['\r', '\n', '\0'], " ");
    let own = CString::new(own).unwrap_or_default();
    // SAFETY: the server passes a valid info context and copies the strings.
    unsafe {
        raw::RedisModule_InfoAddSection.unwrap()(ctx, c"".as_ptr());
        raw::RedisModule_InfoAddFieldCString.unwrap()(ctx, c"wire_version".as_ptr(), own.as_ptr());
        let is_verified = u64::from(IS_VERIFIED.load(Ordering::Relaxed));
        raw::RedisModule_InfoAddFieldULongLong.unwrap()(ctx, c"fence_verified".as_ptr(), is_verified);
    }
}
