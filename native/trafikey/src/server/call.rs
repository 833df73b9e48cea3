//! Runs commands through `RedisModule_Call`. Used for rare commands and those that the key API lacks.

use std::ffi::CStr;

use valkey_module::raw;

use super::Server;
use super::fault::Fault;
use super::strings::OwnedString;
use crate::runtime::{Arg, Fallible, Text, Value};

/// Returns errors as replies, and propagates writes to replicas and the AOF.
const RUN: &CStr = c"!Ev";

/// A dry run in script mode: applies the server's write checks, including `maxmemory`, without executing.
const DRY: &CStr = c"EDSMv";

/// A server reply, freed on drop.
struct Reply(*mut raw::RedisModuleCallReply);

impl Drop for Reply {
    fn drop(&mut self) {
        // SAFETY: this is the only owner. Nested replies are freed with their parent.
        unsafe { raw::RedisModule_FreeCallReply.unwrap()(self.0) }
    }
}

impl<'a> Server<'a> {
    /// Runs one command and returns its reply.
    pub(crate) fn run(&self, command: &CStr, args: &[Arg]) -> Fallible<Value<'a>> {
        // Open handles would miss the command's changes, so close every key among its arguments.
        for arg in args {
            if let Arg::Text(name) | Arg::Word(name) = arg {
                self.keys.borrow_mut().close(self.ctx, *name);
            }
        }
        self.query_apart(command, args)
    }

    /// Runs a command on a key outside the queue, without closing any handles.
    pub(crate) fn run_apart(&self, command: &CStr, args: &[Arg]) -> Fallible<()> {
        self.query_apart(command, args).map(|_| ())
    }

    /// Like `run_apart`, but returns the reply.
    pub(crate) fn query_apart(&self, command: &CStr, args: &[Arg]) -> Fallible<Value<'a>> {
        self.invoke(command, RUN, args).map(|reply| reply.unwrap_or(Value::Nil))
    }

    /// Checks whether the server would accept a write, without executing it.
    pub(crate) fn dry_run(&self, command: &CStr, args: &[Arg]) -> Fallible<()> {
        self.invoke(command, DRY, args).map(|_| ())
    }

    fn invoke(&self, command: &CStr, flags: &CStr, args: &[Arg]) -> Fallible<Option<Value<'a>>> {
        let owned: Vec<OwnedString> = args.iter().map(OwnedString::of).collect();
        let mut given: Vec<*mut raw::RedisModuleString> = owned.iter().map(|string| string.0).collect();
        // SAFETY: the format expects a string array and its length, and the array outlives the call.
        let reply = unsafe {
            raw::RedisModule_Call.unwrap()(self.ctx, command.as_ptr(), flags.as_ptr(), given.as_mut_ptr(), given.len())
        };
        if reply.is_null() {
            return Ok(None);
        }
        let reply = Reply(reply);
        match self.value_of(reply.0) {
            Value::Error(text) => Err(Fault::new(text.0)),
            value => Ok(Some(value)),
        }
    }

    /// Copies a reply into the arena.
    fn value_of(&self, reply: *mut raw::RedisModuleCallReply) -> Value<'a> {
        // SAFETY: the reply is valid, and each accessor matches its type.
        unsafe {
            match raw::RedisModule_CallReplyType.unwrap()(reply) as isize {
                raw::REDISMODULE_REPLY_INTEGER => Value::Int(raw::RedisModule_CallReplyInteger.unwrap()(reply)),
                raw::REDISMODULE_REPLY_STRING => Value::Text(self.text_of(reply)),
                raw::REDISMODULE_REPLY_ERROR => Value::Error(self.text_of(reply)),
                raw::REDISMODULE_REPLY_ARRAY | raw::REDISMODULE_REPLY_SET => {
                    let size = raw::RedisModule_CallReplyLength.unwrap()(reply);
                    let list = self.list(&[]);
                    for at in 0..size {
                        list.push(self.value_of(raw::RedisModule_CallReplyArrayElement.unwrap()(reply, at)));
                    }
                    Value::List(list)
                }
                _ => Value::Nil,
            }
        }
    }

    fn text_of(&self, reply: *mut raw::RedisModuleCallReply) -> Text<'a> {
        let mut size = 0;
        // SAFETY: the reply is a valid string, and its bytes are copied immediately.
        unsafe {
            let start = raw::RedisModule_CallReplyStringPtr.unwrap()(reply, &mut size);
            self.keep(std::slice::from_raw_parts(start.cast(), size))
        }
    }
}
