//! `tessera salvage`.

use std::io::Write as _;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;

use anyhow::{Context as _, ensure};
use tessera_node::{
    DamagedFile, SalvagedJournal, StoreKind, examine_rows, has_other_members, salvage_format,
    salvage_identity, salvage_journal,
};

#[derive(Debug, clap::Args)]
pub(crate) struct SalvageArgs {
    /// The data directory of the node.
    #[arg(long, value_name = "DIR")]
    data_dir: PathBuf,
    /// Confirm that journal writes after the damage will be discarded.
    #[arg(long, required = true)]
    yes: bool,
    /// Also discard the sessions or retained messages of tenants with unrecoverable rows.
    #[arg(long)]
    reset_tenants: bool,
}

impl SalvageArgs {
    pub(crate) fn run(self) -> anyhow::Result<()> {
        let mut out = std::io::stdout().lock();
        if salvage_format(&self.data_dir)? {
            writeln!(out, "The file `format` was damaged, and is written again.")?;
        }
        let journal = salvage_journal(&self.data_dir);
        match journal.context(
            "the journal cannot be salvaged. If a file is damaged, restore the last backup",
        )? {
            Some(salvaged) => writeln!(out, "{}", journal_report(&salvaged))?,
            None => writeln!(out, "The journal is intact.")?,
        }
        if salvage_identity(&self.data_dir)? {
            writeln!(
                out,
                "The file `identity` was damaged, and is written again."
            )?;
        }
        let salvage = without_panic_messages(|| examine_rows(&self.data_dir))
            .context("the rows cannot be salvaged, so restore the last backup")?;
        for line in salvage.files.iter().flat_map(file_report) {
            writeln!(out, "{line}")?;
        }
        if let Some(routes) = &salvage.lost_routes {
            writeln!(out, "The routes are damaged: {}.", routes.cause)?;
            self.check_is_alone()?;
        }
        if salvage.files.iter().any(|file| !file.lost.is_empty()) {
            self.check_tenants_may_be_reset()?;
        }
        without_panic_messages(|| salvage.rewrite())?;
        for file in &salvage.files {
            writeln!(
                out,
                "The damaged file is kept as {}.",
                file.copy_path().display()
            )?;
        }
        if salvage.lost_routes.is_some() {
            writeln!(
                out,
                "The node makes its routes again from the sessions when it starts, so none is lost. Their former files are kept as *.damaged."
            )?;
        }
        Ok(writeln!(out, "All rows are intact now. Start the node.")?)
    }

    fn check_is_alone(&self) -> anyhow::Result<()> {
        ensure!(
            !has_other_members(&self.data_dir),
            "no row was changed, because other members may have intact copies. If they are gone, run `tessera cluster recover` first"
        );
        Ok(())
    }

    fn check_tenants_may_be_reset(&self) -> anyhow::Result<()> {
        self.check_is_alone()?;
        ensure!(
            self.reset_tenants,
            "no row was changed. Add --reset-tenants to give that data up. You can then restore those tenants from a backup"
        );
        Ok(())
    }
}

/// redb panics each time that it meets a damaged page. The salvage expects that, and reports the page once.
fn without_panic_messages<T, E: Into<anyhow::Error>>(
    read: impl FnOnce() -> Result<T, E>,
) -> anyhow::Result<T> {
    let hook = std::panic::take_hook();
    std::panic::set_hook(Box::new(|_| {}));
    let read = catch_unwind(AssertUnwindSafe(read));
    std::panic::set_hook(hook);
    read.ok()
        .context("a damaged page cannot be skipped")?
        .map_err(Into::into)
}

fn file_report(file: &DamagedFile) -> Vec<String> {
    let what = match file.kind {
        StoreKind::Dist | StoreKind::Inbox => {
            "sessions, subscriptions, queued messages and event log"
        }
        StoreKind::Retain => "retained messages",
    };
    let mut lines = vec![
        format!("{} is damaged.", file.path.display()),
        format!("  Rows that can be corrected: {}.", file.corrected_rows),
    ];
    lines.extend(
        file.lost
            .iter()
            .map(|span| match (span.start(), span.end()) {
                (first, last) if first == last => {
                    format!("  Not salvageable: the {what} of tenant {}.", first.whole())
                }
                (first, last) => {
                    format!("  Not salvageable: the {what} of all tenants from {first} to {last}.")
                }
            }),
    );
    lines
}

fn journal_report(salvaged: &SalvagedJournal) -> String {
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
