//! Runs the programs that backups use: `age`, `psql`, `pg_dump` and `pg_restore`.

use std::process::Stdio;

use anyhow::{Context as _, bail, ensure};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::process::{ChildStderr, ChildStdin, ChildStdout, Command};

/// How much of a program's errors is shown.
const ERROR_BYTES_MAX: u64 = 4_096;

/// A program that has not started yet.
#[derive(Debug)]
pub(super) struct Program {
    pub(super) command: Command,
    /// The Debian package that has it.
    package: &'static str,
}

impl Program {
    pub(super) fn new(path: &str, package: &'static str) -> Self {
        let mut command = Command::new(path);
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        command.stderr(Stdio::piped()).kill_on_drop(true);
        Self { command, package }
    }

    /// Runs it to its end, while `talk` uses its input and output. If `talk` fails, the program is killed.
    pub(super) async fn run<T>(
        mut self,
        talk: impl AsyncFnOnce(ChildStdin, ChildStdout) -> anyhow::Result<T>,
    ) -> anyhow::Result<T> {
        let name = self.command.as_std().get_program().display().to_string();
        let mut child = self.command.spawn().with_context(|| {
            format!("starting {name}, which is in the package {}", self.package)
        })?;
        let pipes = (child.stdin.take(), child.stdout.take(), child.stderr.take());
        let (Some(input), Some(output), Some(errors)) = pipes else {
            bail!("{name} has no pipes");
        };
        let (result, errors) = tokio::try_join!(Box::pin(talk(input, output)), one_line(errors))?;
        let status = child.wait().await?;
        ensure!(status.success(), "{name} has failed ({status}): {errors}");
        Ok(result)
    }

    /// What it prints for this input. Only for programs that print little more than they read.
    pub(super) async fn output_for(self, bytes: &[u8]) -> anyhow::Result<Vec<u8>> {
        let talk = async |mut input: ChildStdin, mut output: ChildStdout| {
            let mut printed = Vec::new();
            let writing = async move { input.write_all(bytes).await.is_ok() };
            let (has_read_all, read) = tokio::join!(writing, output.read_to_end(&mut printed));
            read?;
            Ok(has_read_all.then_some(printed))
        };
        // The broken pipe must not become the error: the command line takes that for a success.
        let printed = self.run(talk).await?;
        printed.context("the program has not read all of its input")
    }
}

async fn one_line(mut errors: ChildStderr) -> anyhow::Result<String> {
    let mut first = Vec::new();
    (&mut errors)
        .take(ERROR_BYTES_MAX)
        .read_to_end(&mut first)
        .await?;
    tokio::io::copy(&mut errors, &mut tokio::io::sink()).await?;
    let text = String::from_utf8_lossy(&first);
    // `age` ends each error with the address for reports about itself.
    let lines = text
        .lines()
        .filter(|line| !line.starts_with("age: report "));
    Ok(Vec::from_iter(lines.map(str::trim)).join(" "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_program_that_ends_early_or_fails_after_its_output_is_an_error() {
        for (script, why) in [
            ("cat; echo no room >&2; exit 3", "(exit status: 3): no room"),
            ("exit 0", "has not read all of its input"),
        ] {
            let mut program = Program::new("sh", "dash");
            program.command.args(["-c", script]);
            let error = program.output_for(&vec![0; 4 << 20]).await.unwrap_err();
            assert!(format!("{error:#}").ends_with(why), "{error:#}");
        }
    }
}
