//! The server interface for operations: primitives, commands and arena allocation.

mod call;
mod commands;
mod direct;
mod fault;
mod hash;
mod json;
mod keys;
mod list;
mod sorted_set;
mod string_keys;
mod strings;
mod whole_keys;

use std::cell::{Cell, RefCell};

use bumpalo::Bump;
use bumpalo::collections::Vec;
use valkey_module::raw;

pub use fault::Fault;
use keys::OpenKeys;
pub use strings::{OwnedString, argument, bytes_of};

use crate::clock;
use crate::fence;
use crate::guard;
use crate::keyspace;
use crate::runtime::{Arg, Dict, Fallible, List, Text, Value, decimal, whole};

/// The context of one operation.
pub struct Server<'a> {
    pub(crate) ctx: *mut raw::RedisModuleCtx,
    pub(crate) arena: &'a Bump,
    /// Whether the operation is rejected at `maxmemory`.
    grows: Cell<bool>,
    /// Whether the write checks have passed and writing has started.
    is_writing: Cell<bool>,
    /// Whether the protocol version is already stored in the keyspace.
    pub(crate) is_marked: Cell<bool>,
    /// The cached time, or 0 until first read.
    instant: Cell<i64>,
    /// The first declared key, used for the dry-run write check.
    anchor: Text<'a>,
    keys: RefCell<OpenKeys<'a>>,
}

impl<'a> Server<'a> {
    pub fn new(ctx: *mut raw::RedisModuleCtx, arena: &'a Bump, grows: bool, anchor: Text<'a>) -> Self {
        Server {
            ctx,
            arena,
            grows: Cell::new(grows),
            is_writing: Cell::new(false),
            is_marked: Cell::new(false),
            instant: Cell::new(0),
            anchor,
            keys: RefCell::new(OpenKeys::new(arena)),
        }
    }

    /// Allocates a value in the arena.
    pub fn make<T>(&self, value: T) -> &'a T {
        self.arena.alloc(value)
    }

    /// Allocates a list in the arena.
    pub fn list<T: Copy>(&self, items: &[T]) -> List<'a, T> {
        let mut list = Vec::with_capacity_in(items.len(), self.arena);
        list.extend_from_slice_copy(items);
        List(self.arena.alloc(RefCell::new(list)))
    }

    /// Allocates an empty list with the given capacity.
    pub fn sized_list<T: Copy>(&self, capacity: usize) -> List<'a, T> {
        List(self.arena.alloc(RefCell::new(Vec::with_capacity_in(capacity, self.arena))))
    }

    /// Allocates a dictionary in the arena.
    pub fn dict<T: Copy>(&self) -> Dict<'a, T> {
        Dict(self.arena.alloc(RefCell::new(crate::runtime::Table::new(self.arena))))
    }

    pub fn concat(&self, parts: &[Text]) -> Text<'a> {
        let size = parts.iter().map(|part| part.0.len()).sum();
        let mut joined = Vec::with_capacity_in(size, self.arena);
        for part in parts {
            joined.extend_from_slice_copy(part.0);
        }
        Text(joined.into_bump_slice())
    }

    /// Copies bytes into the arena.
    pub fn keep(&self, bytes: &[u8]) -> Text<'a> {
        Text(self.arena.alloc_slice_copy(bytes))
    }

    /// Appends a list's items to the fixed arguments.
    pub fn spread<T: Copy>(&self, fixed: &[Arg<'a>], list: List<'a, T>) -> &'a [Arg<'a>]
    where
        Value<'a>: From<T>,
    {
        let mut args = Vec::with_capacity_in(fixed.len() + list.len() as usize, self.arena);
        args.extend_from_slice_copy(fixed);
        for item in list.iter() {
            args.push(Value::from(item).arg());
        }
        args.into_bump_slice()
    }

    /// The server time in Unix milliseconds, constant during an operation.
    pub fn now(&self) -> i64 {
        if self.instant.get() == 0 {
            self.instant.set(clock::now(self));
        }
        self.instant.get()
    }

    /// Parses a number. Invalid input aborts the operation, as on the other engines.
    pub fn num(&self, text: Text) -> Fallible<i64> {
        if let Some(number) = whole(text.0) {
            return Ok(number);
        }
        let number = std::str::from_utf8(text.0).ok().and_then(|text| text.trim().parse::<f64>().ok());
        match number {
            Some(number) if !number.is_nan() => Ok(number as i64),
            _ => Err(Fault::new(b"ERR a number was expected")),
        }
    }

    /// A score multiplied by a factor and rounded to the nearest whole number.
    pub fn scaled(&self, score: Text, factor: i64) -> Fallible<i64> {
        match std::str::from_utf8(score.0).ok().and_then(|text| text.parse::<f64>().ok()) {
            Some(number) => Ok((number * factor as f64 + 0.5).floor() as i64),
            None => Err(Fault::new(b"ERR a number was expected")),
        }
    }

    pub fn int(&self, text: Text, min: i64, max: i64) -> bool {
        keyspace::is_integer(text.0, min, max)
    }

    pub fn base(&self, text: Text) -> bool {
        keyspace::is_base(text.0)
    }

    pub fn branded(&self, text: Text) -> bool {
        keyspace::is_branded(text.0)
    }

    pub fn name(&self, text: Text) -> bool {
        keyspace::is_name(text.0)
    }

    /// Returns the byte at a zero-based index, or an empty string if out of bounds.
    pub fn char(&self, text: Text<'a>, at: i64) -> Text<'a> {
        text.slice(at, at + 1)
    }

    /// The bytes from one zero-based index up to another.
    pub fn between(&self, text: Text<'a>, from: i64, to: i64) -> Text<'a> {
        text.slice(from, to)
    }

    /// Formats a number in decimal.
    pub fn text(&self, number: i64) -> Text<'a> {
        self.keep(decimal(number, &mut [0; crate::runtime::DECIMAL_MAX]))
    }

    /// Encodes a quoted JSON string.
    pub fn json(&self, text: Text) -> Text<'a> {
        json::encode(self.arena, text.0)
    }

    /// Returns the protocol version error, or an empty string. This is the last step of validation.
    pub fn fence(&self) -> Text<'a> {
        fence::compare(self)
    }

    /// Does nothing, because the server has checked the caller's ACL against the command as a whole.
    pub fn demand(&self, _command: Text<'a>, _key: Text<'a>) {}

    /// Always true, for the same reason.
    pub fn permits(&self, _command: Text<'a>, _key: Text<'a>) -> bool {
        true
    }

    /// The used percentage of `maxmemory`, or 0 if there is none.
    pub fn fullness(&self) -> i64 {
        // SAFETY: the function takes no arguments, and only reads the server's counters.
        let ratio = unsafe { raw::RedisModule_GetUsedMemoryRatio.unwrap()() };
        (ratio * 100.0) as i64
    }

    /// Whether this server speaks protocol 3. An operation has already compared that with the stored version.
    pub fn shared(&self) -> bool {
        fence::own().starts_with(b"echomq:3.")
    }

    /// Lets the operation write at `maxmemory`, as a script may once it has called a deletion.
    pub(crate) fn allow_at_maxmemory(&self) {
        self.grows.set(false);
    }

    /// Runs the write checks and stores the protocol version before an operation's first write.
    pub(crate) fn begin_writing(&self) -> Fallible<()> {
        if self.is_writing.get() {
            return Ok(());
        }
        guard::pass(self, self.grows.get(), self.anchor)?;
        self.is_writing.set(true);
        fence::claim(self)
    }
}
