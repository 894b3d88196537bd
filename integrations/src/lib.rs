//! The integration worker.

mod record;
mod target;
