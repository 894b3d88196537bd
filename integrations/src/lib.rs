//! The integration worker.

mod egress;
mod record;
mod target;
