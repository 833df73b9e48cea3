//! Runtime types for the generated operations.
//!
//! An operation allocates in one arena, `'a`, which is reset after the reply. Every type is `Copy`, and objects and
//! lists are shared by reference.

// The generator supports helpers that the current operations may not use.
#[allow(dead_code)]
mod dict;
#[allow(dead_code)]
mod list;
mod number;
mod text;
#[allow(dead_code)]
mod value;

pub use std::cell::Cell;

pub use crate::server::{Fault, Server};
pub use dict::{Dict, Table};
pub use list::List;
pub use number::{DECIMAL_MAX, ceil_div, decimal, floor_div, whole};
pub use text::Text;
pub(crate) use text::text;
pub use value::{Arg, Value};

/// The result of a step that calls the server. An error aborts the operation.
pub type Fallible<T> = Result<T, Fault>;

/// Ties a struct to the operation's lifetime when no other field does.
pub struct Here<'a>(std::marker::PhantomData<Cell<&'a ()>>);

impl Here<'_> {
    pub fn new() -> Self {
        Here(std::marker::PhantomData)
    }
}
