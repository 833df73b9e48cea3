//! `trafikey`: EchoMQ's native Valkey module, which exposes each operation as an `EMQ.<COMMAND>` command.
//!
//! The operations (`generated/`) are generated from the same source as the Lua scripts. The rest of the crate provides server
//! access (`server/`), runtime types (`runtime/`), and argument parsing and replies (`dispatch.rs`).

#![deny(unsafe_op_in_unsafe_fn)]

#[allow(clippy::all, dead_code, unused_mut, unused_variables, unused_imports, unused_parens)]
#[rustfmt::skip]
mod generated;
mod block;
mod clock;
mod dispatch;
mod fence;
mod guard;
mod keyspace;
mod load;
mod register;
mod runtime;
mod server;

#[cfg(not(feature = "system-alloc"))]
#[global_allocator]
static ALLOCATOR: valkey_module::alloc::ValkeyAlloc = valkey_module::alloc::ValkeyAlloc;
