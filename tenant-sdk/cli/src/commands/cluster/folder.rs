//! The commands of `tessera cluster` that work only on the machine of a member.

use std::io::Write as _;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::Context as _;
use tessera_node::{Lost, Missing, Recovered, join_token, recover_alone};
use tessera_tenancy::NodeId;

/// How long a token is valid, unless an option says otherwise.
const MINUTES_DEFAULT: u64 = 60;
/// The longest time: a year, because ephemeral nodes need a token at each start.
const MINUTES_MAX: u64 = 365 * 24 * 60;

#[derive(Debug, clap::Subcommand)]
pub(super) enum FolderAction {
    /// Create a join token for new nodes. Requires --data-dir.
    ///
    /// Anyone with the token can read all cluster data until it expires. Save it to a file for `tessera node
    /// --join-token-file`.
    Token {
        /// Lifetime of the token.
        #[arg(long, value_name = "MINUTES", default_value_t = MINUTES_DEFAULT,
              value_parser = clap::value_parser!(u64).range(1..=MINUTES_MAX))]
        minutes: u64,
    },
    /// Recover a stopped node after a permanent loss of quorum. Requires --data-dir.
    ///
    /// Data held only by the lost nodes is lost. They are removed and cannot rejoin: stop any that still run first.
    Recover {
        /// A lost node. Repeatable. Run the same command on each remaining node. Default: all other nodes, if this one has
        /// all data.
        #[arg(long, value_name = "NODE")]
        lost: Vec<u64>,
        /// Confirm the command.
        #[arg(long, required = true)]
        yes: bool,
    },
}

impl FolderAction {
    pub(super) async fn run(self, data_dir: Option<PathBuf>) -> anyhow::Result<()> {
        let data_dir =
            data_dir.context("run this command on a cluster node, with its --data-dir")?;
        let text = match self {
            Self::Token { minutes } => {
                join_token(&data_dir, Duration::from_mins(minutes))?.to_string()
            }
            Self::Recover { lost, yes: _ } => {
                let nodes: Vec<_> = lost.into_iter().map(NodeId).collect();
                let lost = if nodes.is_empty() {
                    Lost::AllOthers
                } else {
                    Lost::Nodes(&nodes)
                };
                let (recovered, removed) = recover_alone(&data_dir, lost).await?;
                report(&recovered, &removed).join("\n")
            }
        };
        Ok(writeln!(std::io::stdout().lock(), "{text}")?)
    }
}

/// What was done to recover a node, and what may be lost.
fn report(recovered: &Recovered, removed: &[NodeId]) -> Vec<String> {
    let Recovered { node, ranges } = recovered;
    let mut lines = vec![format!(
        "Node {node} goes on alone with {} key ranges. Start it with its usual options.",
        ranges.len()
    )];
    let removed = removed.iter();
    lines.extend(removed.map(|node| format!("Node {node} is permanently removed.")));
    for (missing, what) in [
        (Missing::Nothing, "nothing is lost"),
        (
            Missing::Latest,
            "what the other nodes acknowledged after they last reached this one may be lost",
        ),
        (
            Missing::Unknown,
            "this node did not vote, so any of the later data may be lost",
        ),
    ] {
        let like_this = ranges.iter().filter(|range| range.missing == missing);
        let count = like_this.count();
        if count > 0 {
            lines.push(format!("In {count} of the ranges, {what}."));
        }
    }
    lines
}
