//! Verifies what devices show to log in. Each module does it for one kind of proof.
//!
//! # Invariants
//! - No I/O, no clock, no randomness: the time and random bytes are arguments.
//! - No input panics. What a check may cost has a bound, which a named constant says.
//! - Secrets are compared in constant time, and appear in no error and no `Debug`.

#![warn(missing_docs)]

pub mod certificate;
#[cfg(any(test, feature = "fuzzing"))]
pub mod fuzzing;
pub mod password;
pub mod scram;
pub mod token;
