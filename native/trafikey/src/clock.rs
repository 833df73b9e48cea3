//! The clock for operations: the server time, or a key's value in tests.

use std::sync::OnceLock;

use valkey_module::raw;

use crate::runtime::{Text, whole};
use crate::server::Server;

static KEY: OnceLock<Vec<u8>> = OnceLock::new();

/// Makes operations read the time from a key.
pub fn set_key(key: &[u8]) {
    let _ = KEY.set(key.to_vec());
}

/// The time in Unix milliseconds.
pub fn now(s: &Server) -> i64 {
    let configured = KEY.get().and_then(|key| s.plain_text_at(Text(key)));
    if let Some(instant) = configured.and_then(|text| whole(text.0)) {
        return instant;
    }
    // SAFETY: takes no arguments and only reads the current command's start time.
    unsafe { raw::RedisModule_CachedMicroseconds.unwrap()() / 1000 }
}
