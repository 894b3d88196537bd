//! Tests of the front end with real stores.
//!
//! | a test of | has | starts with |
//! |---|---|---|
//! | most things | a paused clock, which jumps while all tasks wait | `Harness::start`, `Cluster::start` |
//! | TCP, or the engine's threads | a paused clock, which ticks but leaves out stalls | `Harness::start_paced`, `Harness::start_on` |
//! | a race between threads | the real clock, and `flavor = "multi_thread"` | `Harness::start_racing` |

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    reason = "a test that fails says where"
)]
#![expect(
    clippy::wildcard_enum_match_arm,
    reason = "a test names what it expects; anything else fails it"
)]

mod bans;
mod client;
mod clock;
mod harness;
mod held_disk;
mod idle_tenants;
mod machine;
mod pipe;

mod bridges;
mod buffered;
mod closing_tenants;
mod cluster;
mod config_disk;
mod crossing;
mod diagnosis;
mod durable;
mod events;
mod fenced;
mod findings;
mod integrations;
mod isolation;
mod large_messages;
mod lifetimes;
mod limits;
mod logins;
mod losses;
mod management;
mod many_subscriptions;
mod messages;
mod meters;
mod neighbours;
mod once;
mod policies;
mod presence;
mod reauthorised;
mod receivers;
mod reconnects;
mod refused;
mod replay;
mod restores;
mod retained;
mod scram;
mod sessions;
mod settings;
mod settled;
mod shared;
mod stored;
mod subscriptions;
mod throttled;
mod turns;
mod usage;
mod v311;
mod variables;
mod wide;
mod wills;
