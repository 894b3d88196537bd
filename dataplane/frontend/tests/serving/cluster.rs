//! Several nodes in one process, with devices of one tenant on different nodes. Some nodes fail.

mod bridges;
mod catch_up;
mod clients;
mod config_lag;
mod ephemeral;
mod failing;
mod fan_out;
mod idle_tenants;
mod integrations;
mod large_messages;
mod late;
mod limits;
mod locations;
mod lock_out;
mod nodes;
mod presence;
mod refusals;
mod response_locks;
mod routing;
mod rush;
mod spread;
mod stored;
mod system_topics;
mod takeover;
