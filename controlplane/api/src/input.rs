//! Reads what a request says, strictly.
//!
//! - `json`, `extract`: bodies, parameters and paths. `precondition`: the version that the caller has read.
//! - `list`, `filters`: the page of a list that is asked for.

pub(crate) mod extract;
pub(crate) mod filters;
pub(crate) mod json;
pub(crate) mod list;
pub(crate) mod precondition;
