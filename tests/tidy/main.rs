//! The rules of this repository that the compiler does not check.
//!
//! # Contents
//! - `dependencies`: which crate may use which. `circles`: modules do not import each other in a circle.
//! - `sources`: the size and the contents of source files. `migrations`: their numbers. `levels`: released ones are frozen.
//! - `mutants`: the patches of the simulation still apply. `versions`: all packages have the same one.
//! - `targets`: the build of the tests compiles, lints and runs everything.
//! - `target_fields`: the clients that are written by hand have all fields of each integration target.
//! - `pages`: the links of pages. `symbols`: the code that pages name exists.
//! - `repository` finds files and crates for all of these, and `markdown` reads pages.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    reason = "a test that fails says where"
)]

mod circles;
mod dependencies;
mod levels;
mod markdown;
mod migrations;
mod mutants;
mod pages;
mod repository;
mod sources;
mod symbols;
mod target_fields;
mod targets;
mod versions;
