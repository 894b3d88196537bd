//! `tessera salvage`.

use std::io::Write as _;
use std::path::PathBuf;

use tessera_node::{SalvagedJournal, salvage_journal};

#[derive(Debug, clap::Args)]
pub(crate) struct SalvageArgs {
    /// The data folder of the node.
    #[arg(long, value_name = "FOLDER")]
    data_dir: PathBuf,
    /// Confirms that what follows the damage is given up.
    #[arg(long, required = true)]
    yes: bool,
}

impl SalvageArgs {
    pub(crate) fn run(self) -> anyhow::Result<()> {
        let text = match salvage_journal(&self.data_dir)? {
            Some(salvaged) => report(&salvaged),
            None => "The journal is whole, and nothing was given up. Other files were not checked."
                .to_owned(),
        };
        Ok(writeln!(std::io::stdout().lock(), "{text}")?)
    }
}

fn report(salvaged: &SalvagedJournal) -> String {
    let lost = match salvaged.is_cut {
        true => "an unknown number, because the end of the file is missing".to_owned(),
        false => salvaged.lost_records.to_string(),
    };
    format!(
        "Writes kept: {}.\nWrites given up: {lost}.\n\
         Messages and subscriptions of any tenant may be lost, if they were acknowledged in the last seconds before the node ended.\n\
         The damaged file is kept as {}.",
        salvaged.kept_records,
        salvaged.copy.display()
    )
}
