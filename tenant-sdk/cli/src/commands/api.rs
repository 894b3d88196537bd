//! `tessera api`: calls any operation of the API document.
//!
//! The parser of the command line knows none of the operations, so other commands never pay for reading the document.

mod document;
mod help;
mod request;
mod response;
mod schema;

use std::path::Path;

use anyhow::ensure;
use clap::{Args as _, Command};

use self::document::Operation;
pub(crate) use self::help::with_operations;
use self::request::RequestArgs;
pub(crate) use self::response::print_download;
use self::response::print_stream;
use crate::access::AccessArgs;
use crate::exit::WrongArgument;
use crate::help::{with_examples, with_global_options_last};
use crate::input::read_text;
use crate::output::print_prose;
use crate::terminal::COLUMNS_DEFAULT;

/// The first line of the help.
pub(crate) const ABOUT: &str = "Call any REST API operation, or list them all";

#[derive(Debug, clap::Args)]
#[command(disable_help_flag = true)]
pub(crate) struct ApiCallArgs {
    /// The operation, such as `list_tenants`. Without one, all are listed.
    operation: Option<String>,
    #[command(flatten)]
    request: RequestArgs,
    /// Output format.
    #[arg(short, long, value_enum, default_value_t, value_name = "json|csv")]
    output: Format,
    #[command(flatten)]
    access: AccessArgs,
    /// Print the help of the operation, or of this command.
    #[arg(short, long)]
    help: bool,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, clap::ValueEnum)]
enum Format {
    /// As the operation returns it, which is JSON unless its help says otherwise.
    #[default]
    Json,
    /// For operations that have a CSV form.
    Csv,
}

impl ApiCallArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let Some(name) = &self.operation else {
            let text = if self.help {
                let command = Self::augment_args(Command::new("tessera api"));
                with_examples(with_global_options_last(command), "api")
                    .about(ABOUT)
                    .max_term_width(COLUMNS_DEFAULT)
                    .render_long_help()
                    .to_string()
            } else {
                help::of_all()
            };
            return print_prose(&text);
        };
        let operation = match self.output {
            Format::Json => Operation::named(name)?,
            Format::Csv => Operation::named(name)?
                .as_csv()
                .ok_or_else(|| WrongArgument(format!("{name} has no CSV form")))?,
        };
        if self.help {
            return print_prose(&help::of(operation));
        }
        let request = self.request.build(operation, &mut file_reader())?;
        let client = if operation.is_public() {
            self.access.client_without_key()?
        } else {
            self.access.client()?
        };
        match (operation.is_stream(), operation.is_resumable()) {
            (true, true) => {
                print_stream(request.resumable_stream(&client, self.request.last_event_id)).await
            }
            (true, false) => print_stream(request.stream(&client)).await,
            (false, _) => response::print(&client, operation, request).await,
        }
    }
}

/// A function that reads a file, or standard input for `-`.
fn file_reader() -> impl FnMut(&Path) -> anyhow::Result<String> {
    let mut is_input_read = false;
    move |path| {
        if path == Path::new("-") {
            let twice = || WrongArgument("standard input can be read only once".to_owned());
            ensure!(!std::mem::replace(&mut is_input_read, true), twice());
        }
        read_text(path)
    }
}

#[cfg(test)]
mod tests;
