//! The integration worker.
