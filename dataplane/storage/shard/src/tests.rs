//! The engine as a whole: on real files, on a disk that loses what was not synced, and killed.

mod after_split;
mod cluster;
mod conformance;
mod crash;
mod damage;
mod delayed;
mod determinism;
mod disk;
mod engine;
mod faults;
mod forwarding;
mod growth;
mod journal;
pub(crate) mod kit;
mod lag;
mod members;
mod new_files;
mod placement;
mod reading;
mod recover;
mod silence;
mod snapshots;
mod space;
mod split;
mod status;
mod stopping;
mod time;
