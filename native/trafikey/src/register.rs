//! Registers the module's commands with their key positions, ACL categories and descriptions.

use std::ffi::{CStr, c_int};
use std::mem::{size_of, zeroed};

use valkey_module::raw;

use crate::dispatch::Handler;
use crate::runtime::whole;
use crate::server::argument;

const OK: c_int = raw::REDISMODULE_OK as c_int;

/// The ACL category of all module commands, in addition to `read` or `write`.
const CATEGORY: &CStr = c"echomq";

/// The protocol version that introduced the commands.
const SINCE: &CStr = c"4.0.0";

/// A command's registration metadata.
pub struct Command {
    pub name: &'static CStr,
    pub summary: &'static CStr,
    pub handler: Handler,
    pub reads: bool,
    pub blocks: bool,
    pub has_keys: bool,
}

/// Creates the ACL category if the server supports it.
///
/// # Safety
///
/// Call only during module load, with the load context. This applies to all registration functions in this file.
pub unsafe fn category(ctx: *mut raw::RedisModuleCtx) {
    // SAFETY: the name is static. It is harmless if the category already exists.
    unsafe {
        if let Some(add) = raw::RedisModule_AddACLCategory {
            add(ctx, CATEGORY.as_ptr());
        }
    }
}

/// Registers one command and returns whether it succeeded.
///
/// # Safety
///
/// See [`category`].
pub unsafe fn command(ctx: *mut raw::RedisModuleCtx, command: &Command) -> bool {
    // Operations run their own write checks and replicate their effects, so they are not flagged as write commands.
    let flags = match (command.reads, command.blocks) {
        (true, _) => c"readonly getkeys-api",
        (false, true) => c"may-replicate blocking getkeys-api",
        (false, false) => c"may-replicate getkeys-api",
    };
    let flags = if command.has_keys { flags } else { c"readonly" };
    // SAFETY: all strings are static, and the server copies the rest.
    unsafe {
        let create = raw::RedisModule_CreateCommand.unwrap();
        if create(ctx, command.name.as_ptr(), Some(command.handler), flags.as_ptr(), 0, 0, 0) != OK {
            return false;
        }
        let made = raw::RedisModule_GetCommand.unwrap()(ctx, command.name.as_ptr());
        if made.is_null() {
            return false;
        }
        categorize(made, command.reads);
        inform(made, command)
    }
}

unsafe fn categorize(made: *mut raw::RedisModuleCommand, reads: bool) {
    let categories = if reads { c"echomq read" } else { c"echomq write" };
    // SAFETY: the command was just created. Servers without this API allow any user who may run module commands.
    unsafe {
        if let (Some(_), Some(set)) = (raw::RedisModule_AddACLCategory, raw::RedisModule_SetCommandACLCategories) {
            set(made, categories.as_ptr());
        }
    }
}

unsafe fn inform(made: *mut raw::RedisModuleCommand, command: &Command) -> bool {
    let version = raw::RedisModuleCommandInfoVersion {
        version: 1,
        sizeof_historyentry: size_of::<raw::RedisModuleCommandHistoryEntry>(),
        sizeof_keyspec: size_of::<raw::RedisModuleCommandKeySpec>(),
        sizeof_arg: size_of::<raw::RedisModuleCommandArg>(),
    };
    // SAFETY: zero is valid for every field and terminates the key spec list. The server copies the data.
    unsafe {
        let mut specs: [raw::RedisModuleCommandKeySpec; 2] = zeroed();
        specs[0] = keys_by_number(command.reads);
        let mut info: raw::RedisModuleCommandInfo = zeroed();
        info.version = &version;
        info.summary = command.summary.as_ptr();
        info.since = SINCE.as_ptr();
        if command.has_keys {
            info.key_specs = specs.as_mut_ptr();
        }
        raw::RedisModule_SetCommandInfo.unwrap()(made, &info) == OK
    }
}

/// The first argument is the number of keys, which follow it.
unsafe fn keys_by_number(reads: bool) -> raw::RedisModuleCommandKeySpec {
    // SAFETY: zero is valid for every field.
    let mut spec: raw::RedisModuleCommandKeySpec = unsafe { zeroed() };
    spec.flags = u64::from(access(reads));
    spec.begin_search_type = raw::RedisModuleKeySpecBeginSearchType_REDISMODULE_KSPEC_BS_INDEX;
    spec.bs.index.pos = 1;
    spec.find_keys_type = raw::RedisModuleKeySpecFindKeysType_REDISMODULE_KSPEC_FK_KEYNUM;
    spec.fk.keynum.keynumidx = 0;
    spec.fk.keynum.firstkey = 1;
    spec.fk.keynum.keystep = 1;
    spec
}

/// Handles a key position request. Returns false for a normal call.
///
/// A Valkey 8.0 cluster routes only by these requests, and uses key specs just for `COMMAND` and ACLs. Without them,
/// any node would serve the call.
///
/// # Safety
///
/// Call only from the handler of a command with keys, with the handler's context and arguments.
pub unsafe fn reported_keys(ctx: *mut raw::RedisModuleCtx, given: &[*mut raw::RedisModuleString], reads: bool) -> bool {
    // SAFETY: `ctx` is a command context, and every reported position is within the arguments.
    unsafe {
        if raw::RedisModule_IsKeysPositionRequest.unwrap()(ctx) == 0 {
            return false;
        }
        let count = given.get(1).and_then(|word| whole(argument(*word).0)).unwrap_or(0);
        if (0..=given.len() as i64 - 2).contains(&count) {
            for at in 0..count as c_int {
                raw::RedisModule_KeyAtPosWithFlags.unwrap()(ctx, at + 2, access(reads) as c_int);
            }
        }
    }
    true
}

/// Returns a command's key access flags.
fn access(reads: bool) -> u32 {
    if reads {
        raw::REDISMODULE_CMD_KEY_RO | raw::REDISMODULE_CMD_KEY_ACCESS
    } else {
        raw::REDISMODULE_CMD_KEY_RW | raw::REDISMODULE_CMD_KEY_ACCESS | raw::REDISMODULE_CMD_KEY_UPDATE
    }
}
