//! One request, from its transaction to its answer.
//!
//! - `read`: one read. `write`: one write, and `outcome` is what it came to. `visitor`: one without a caller, such as a sign-in.
//! - `audit`: its entry in the audit log. `write_budget`: how much a customer may add to the database.
//! - `csv`: sends a table as a file. `sse`: sends a stream.

pub(crate) mod audit;
pub(crate) mod csv;
pub(crate) mod outcome;
pub(crate) mod read;
pub(crate) mod sse;
pub(crate) mod visitor;
pub(crate) mod write;
pub(crate) mod write_budget;
