//! `tessera operation`: work that continues after its request was answered.

use std::time::Duration;

use anyhow::Context as _;
use tessera_api_types::{Operation, OperationState};
use tessera_sdk::rest::{Client, Deletion};
use tessera_tenancy::OperationId;

use super::note_applied;
use crate::access::ApiArgs;
use crate::output::{Format, Table, note, print};

/// How long `--wait` waits for the nodes.
const WAIT_MAX: Duration = Duration::from_secs(60 * 60);

#[derive(Debug, clap::Args)]
pub(crate) struct OperationArgs {
    #[command(flatten)]
    api: ApiArgs,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// Show the progress of an operation on each node.
    Get {
        /// Operation ID (`op_…`).
        operation: OperationId,
        /// Wait until it is finished, up to an hour.
        #[arg(long)]
        wait: bool,
    },
}

impl OperationArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let client = self.api.client()?;
        let Action::Get { operation, wait } = self.action;
        if wait {
            return finished(&client, self.api.output, operation).await;
        }
        let found = client.api().get_operation(&operation.to_string()).await;
        show(
            self.api.output,
            &found.with_context(|| format!("reading operation {operation}"))?,
        )
    }
}

/// Prints the result of a deletion. With `until_removed`, waits until the nodes have removed the data.
pub(super) async fn deleted(
    client: &Client,
    format: Format,
    deletion: Deletion,
    until_removed: bool,
) -> anyhow::Result<()> {
    note_applied(
        "deleted",
        deletion.accepted.map(|accepted| accepted.applied),
    );
    match deletion.operation {
        Some(operation) if until_removed => finished(client, format, operation).await,
        Some(operation) => {
            note(&format!(
                "The nodes are removing its data. To see the progress: tessera operation get {operation}"
            ));
            Ok(())
        }
        None if until_removed => {
            anyhow::bail!("this control plane does not report when the nodes have removed the data")
        }
        None => Ok(()),
    }
}

/// Waits until an operation is finished and shows it. Fails if it takes longer than [`WAIT_MAX`].
async fn finished(client: &Client, format: Format, operation: OperationId) -> anyhow::Result<()> {
    let found = client.finished_operation(operation, WAIT_MAX).await;
    let found = found.with_context(|| format!("waiting for operation {operation}"))?;
    show(format, &found)?;
    anyhow::ensure!(
        found.state == OperationState::Finished,
        "operation {operation} is still running after {WAIT_MAX:?}; nodes that are offline continue it when they are back"
    );
    Ok(())
}

fn show(format: Format, operation: &Operation) -> anyhow::Result<()> {
    print(format, operation, || {
        let mut table = Table::new(&["operation", "state", "node", "rows removed"]);
        let id = operation.id.to_string();
        if operation.nodes.is_empty() {
            let none = "-".to_owned();
            table.row([
                id.clone(),
                state_name(operation.state),
                none,
                "0".to_owned(),
            ]);
        }
        for node in &operation.nodes {
            let rows = node.rows_removed.to_string();
            table.row([id.clone(), state_name(node.state), node.id.clone(), rows]);
        }
        table
    })
}

fn state_name(state: OperationState) -> String {
    match state {
        OperationState::Running => "running",
        OperationState::Finished => "finished",
    }
    .to_owned()
}
