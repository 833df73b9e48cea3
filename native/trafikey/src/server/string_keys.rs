//! String keys.

use valkey_module::raw;

use super::Server;
use super::direct::{STRING, key_of};
use crate::runtime::{Arg, Fallible, Text};

impl<'a> Server<'a> {
    pub fn get(&self, args: &[Arg<'a>]) -> Fallible<Option<Text<'a>>> {
        let open = self.open(key_of(args), STRING)?;
        if open.is_empty() {
            return Ok(None);
        }
        let mut size = 0;
        // SAFETY: the key is an open string, and its bytes are copied immediately.
        unsafe {
            let start = raw::RedisModule_StringDMA.unwrap()(open.handle.key, &mut size, raw::REDISMODULE_READ as i32);
            Ok(Some(self.keep(std::slice::from_raw_parts(start.cast(), size))))
        }
    }

    /// Creates a key that holds text through the key API. Options, numbers and overwriting use the server's command.
    pub fn set(&self, args: &[Arg<'a>]) -> Fallible<()> {
        let open = matches!(args, [_, Arg::Text(_)]).then(|| self.open_any(key_of(args)));
        let Some(open) = open.filter(|open| open.is_empty()) else {
            return self.writing(c"SET", args).map(|_| ());
        };
        self.begin_writing()?;
        let strings = self.strings_of(open, args);
        // SAFETY: the key is open for writing, and the server retains the string.
        unsafe { raw::RedisModule_StringSet.unwrap()(open.handle.key, strings.pointers()[1]) };
        self.propagate(open, raw::REDISMODULE_NOTIFY_STRING, c"set", c"SET", &strings);
        Ok(())
    }
}
