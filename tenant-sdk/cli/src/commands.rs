//! The client commands. Each file has one command: its options, its API calls and its output.

pub(crate) mod api;
pub(crate) mod api_key;
pub(crate) mod audit;
pub(crate) mod ban;
mod browser_sign_in;
pub(crate) mod client;
pub(crate) mod cluster;
pub(crate) mod connect_attempts;
pub(crate) mod console;
pub(crate) mod credential;
pub(crate) mod doctor;
pub(crate) mod domain;
pub(crate) mod events;
pub(crate) mod explain;
pub(crate) mod integration;
pub(crate) mod invoice;
pub(crate) mod issuer;
mod login_args;
pub(crate) mod member;
pub(crate) mod mqtt_target;
mod object_calls;
mod objects;
pub(crate) mod operation;
pub(crate) mod organization;
mod owner;
pub(crate) mod plan;
mod plan_preview;
mod plan_prices;
pub(crate) mod platform;
pub(crate) mod policy;
mod policy_args;
pub(crate) mod presence;
pub(crate) mod publish;
pub(crate) mod quota;
pub(crate) mod retained;
#[cfg(feature = "server")]
pub(crate) mod salvage;
pub(crate) mod sign_in;
pub(crate) mod subscribe;
pub(crate) mod template;
pub(crate) mod tenant;
mod tenant_control;
pub(crate) mod token;
pub(crate) mod trace;
pub(crate) mod unknown_tenant;
pub(crate) mod usage;
pub(crate) mod user;
pub(crate) mod webhook;
mod webhook_deliveries;

use tessera_api_types::Applied;
use tessera_sdk::rest::Wait;

use crate::output::note;
use crate::terminal::error_columns;

/// The option that says whether a command waits for the nodes.
#[derive(Debug, Clone, Copy, clap::Args)]
pub(crate) struct WaitArgs {
    /// Do not wait for the change to take effect.
    #[arg(long)]
    no_wait: bool,
}

impl WaitArgs {
    const fn wait(self) -> Wait {
        if self.no_wait {
            Wait::Committed
        } else {
            Wait::Applied
        }
    }
}

/// Prints how many nodes have applied a change.
fn note_applied(what: &str, applied: Option<Applied>) {
    match applied {
        // People need to hear of nodes only if one lags.
        Some(Applied { nodes, of }) if nodes == of && of > 0 && error_columns().is_some() => {
            note(what);
        }
        Some(Applied { nodes, of }) => note(&format!("{what}: applied on {nodes} of {of} nodes")),
        None => note(&format!("{what}: committed")),
    }
}
