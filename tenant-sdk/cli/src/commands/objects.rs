//! What the commands for shared policies, token issuers, certificate authorities, webhooks and bans have in common.

use anyhow::Context as _;
use serde::Serialize;
use tessera_api_types::ObjectInfo;
use tessera_sdk::rest::{Client, Versioned};

use super::object_calls::ObjectCalls;
use super::{WaitArgs, note_applied};
use crate::output::{Format, Table, note, print};

/// The most objects of one type that a tenant has.
const OBJECTS_MAX: usize = 256;

/// The column that names the template of which an object is a copy.
pub(super) const MANAGED_BY: &str = "managed by";

/// An object that commands print.
pub(crate) trait Printed: ObjectCalls + Serialize {
    /// What messages call it.
    const WORD: &'static str;

    /// One row for each.
    fn table(objects: &[Self]) -> Table;

    /// What each object has.
    fn info(&self) -> &ObjectInfo;

    /// The secret that is shown only now.
    fn new_secret(&self) -> Option<&str> {
        None
    }

    /// What its owner should know after writing it.
    fn advice(&self) -> Option<&'static str> {
        None
    }
}

/// What can be done with each type of object.
#[derive(Debug, clap::Subcommand)]
pub(crate) enum ObjectAction {
    /// List all of them, by name.
    List {
        /// Tenant ID or slug.
        tenant: String,
    },
    /// Show one.
    Get {
        /// Tenant ID or slug.
        tenant: String,
        /// Name, as shown in the list.
        name: String,
    },
    /// Delete one.
    Delete {
        /// Tenant ID or slug.
        tenant: String,
        /// Name, as shown in the list.
        name: String,
        #[command(flatten)]
        wait: WaitArgs,
    },
}

/// Which object is created or replaced.
#[derive(Debug, clap::Args)]
pub(crate) struct SetArgs {
    /// Tenant ID or slug.
    pub(super) tenant: String,
    /// Name: lowercase letters, digits and hyphens.
    pub(super) name: String,
    #[command(flatten)]
    wait: WaitArgs,
}

impl ObjectAction {
    pub(crate) async fn run<T: Printed>(
        self,
        client: &Client,
        format: Format,
    ) -> anyhow::Result<()> {
        let word = T::WORD;
        match self {
            Self::List { tenant } => {
                let listing = T::list(client.api(), &tenant);
                let found = listing.collect(OBJECTS_MAX).await;
                let found =
                    found.with_context(|| format!("listing {word} resources of {tenant}"))?;
                print(format, &found, || T::table(&found))
            }
            Self::Get { tenant, name } => {
                let found = T::get(client.api(), &tenant, &name).await;
                let found = found.with_context(|| format!("reading {word} {name}"))?;
                let found = found.value;
                print(format, &found, || T::table(std::slice::from_ref(&found)))
            }
            Self::Delete { tenant, name, wait } => {
                let call = T::delete(client.api(), &tenant, &name);
                let done = call.wait(wait.wait()).await;
                let done = done.with_context(|| format!("deleting {word} {name}"))?;
                note_applied("deleted", done.map(|accepted| accepted.applied));
                Ok(())
            }
        }
    }
}

impl SetArgs {
    /// Creates or replaces the object.
    pub(crate) async fn put<T: Printed>(
        self,
        client: &Client,
        format: Format,
        put: &T::Put,
    ) -> anyhow::Result<()> {
        let call = T::put(client.api(), &self.tenant, &self.name, put);
        let written = call.wait(self.wait.wait()).await;
        let written = written.with_context(|| format!("writing {} {}", T::WORD, self.name))?;
        show_written(format, written)
    }
}

/// Tells the writer of a certificate, authority or issuer if another organization was earlier.
pub(crate) fn note_if_later(needs_server_name: bool) {
    if needs_server_name {
        note(
            "Another organization has registered this earlier. Its devices must connect to the tenant's server name, or send TENANT.NAME as their username.",
        );
    }
}

/// Prints an object that was just written, with its secret if that is new.
pub(crate) fn show_written<T: Printed>(
    format: Format,
    written: Versioned<T>,
) -> anyhow::Result<()> {
    let written = written.value;
    print(format, &written, || match written.new_secret() {
        None => T::table(std::slice::from_ref(&written)),
        Some(secret) => {
            let mut table = Table::new(&["secret"]);
            table.row([secret.to_owned()]);
            table
        }
    })?;
    note_if_later(written.info().needs_server_name);
    if written.new_secret().is_some() {
        note("Store the secret now: it cannot be shown again.");
    }
    if let Some(advice) = written.advice() {
        note(advice);
    }
    note_applied("written", written.info().applied);
    Ok(())
}

/// The values of a repeatable option that an update keeps unless it is given. An empty value gives an empty list.
pub(super) fn given_list(values: &[String]) -> Option<Vec<String>> {
    let filled = values.iter().filter(|value| !value.is_empty());
    (!values.is_empty()).then(|| filled.cloned().collect())
}

/// The cell of the column [`MANAGED_BY`].
pub(super) fn managed_by(info: &ObjectInfo) -> String {
    let template = info.managed_by.as_ref();
    template.map_or_else(String::new, |name| format!("template {name}"))
}
