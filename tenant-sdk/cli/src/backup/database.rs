//! Dumps PostgreSQL into a backup, and restores it from there. The dump is cut into parts, and is never in a temporary file.

mod entries;
mod privileges;

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::path::Path;

use anyhow::{Context as _, ensure};
use percent_encoding::percent_decode_str;
use tempfile::NamedTempFile;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::process::{ChildStdin, ChildStdout};
use url::Url;

use self::entries::Entries;
use self::privileges::{APP_ROLE, Privileges};
use super::contents::{Index, StoredFile};
use super::folder::Folder;
use super::program::Program;

/// Bytes of one part of a dump.
const PART_BYTES: u64 = 4 << 20;
/// Parts of one dump: as many as six digits can number.
const PARTS_MAX: usize = 1_000_000;
/// Bytes of the list of a dump's entries: some 200,000 of them.
const LIST_BYTES_MAX: u64 = 16 << 20;
/// From this version on, a restore sets `transaction_timeout`, which older servers refuse.
const TRANSACTION_TIMEOUT_SINCE: u32 = 17;
const ADDITIONS: &str = include_str!("database/additions.sql");
/// The public certificate authorities on Debian.
const PUBLIC_AUTHORITIES: &str = "/etc/ssl/certs/ca-certificates.crt";

/// The environment variables of PostgreSQL's programs. Unlike arguments, other users cannot read them.
type Variables = BTreeMap<&'static str, String>;

/// The option that names the database.
#[derive(Debug, clap::Args)]
pub(super) struct DatabaseArgs {
    /// PostgreSQL URL of the control plane, bypassing any pooler. Use the environment variable if it contains a password.
    #[arg(long, value_name = "URL", env = "DATABASE_URL", hide_env_values = true)]
    database_url: String,
}

/// A database that answers, and for which this machine has the programs.
pub(super) struct Database {
    variables: Variables,
    /// The folder of the programs, with a final slash. Empty: they are in `PATH`.
    programs: String,
}

impl DatabaseArgs {
    pub(super) async fn connect(&self) -> anyhow::Result<Database> {
        let mut database = Database {
            variables: variables_of(&self.database_url)?,
            programs: String::new(),
        };
        let server = database
            .server_version()
            .await
            .context("connecting to PostgreSQL")?;
        // An older pg_dump refuses the server, and a newer pg_restore sets parameters that the server lacks.
        let folders = [
            format!("/usr/lib/postgresql/{server}/bin/"),
            format!("/usr/pgsql-{server}/bin/"),
        ];
        let has_programs = |folder: &String| Path::new(folder).join("pg_dump").exists();
        database.programs = folders.into_iter().find(has_programs).unwrap_or_default();
        let mut pg_dump = database.program("pg_dump");
        pg_dump.command.arg("--version");
        check_client(major_version(&pg_dump.output_for(&[]).await?)?, server)?;
        Ok(database)
    }
}

impl Database {
    /// Refuses another database than that of the control plane, or a copy that lacks its change `revision`.
    pub(super) async fn expect_history(&self, timeline: &str, revision: u64) -> anyhow::Result<()> {
        let wrong = "DATABASE_URL does not lead to the present database of the control plane";
        let head = self
            .query("select encode(timeline, 'hex'), revision from config_head")
            .await;
        let head = head.context(wrong)?;
        let found = head.trim().split_once('|');
        let is_present = found.is_some_and(|(its, at)| {
            its == timeline && at.parse().is_ok_and(|at: u64| at >= revision)
        });
        ensure!(is_present, wrong);
        Ok(())
    }

    pub(super) async fn expect_empty(&self) -> anyhow::Result<()> {
        let found = self.query("select to_regclass('_sqlx_migrations')").await?;
        ensure!(
            found.trim().is_empty(),
            "a table of Tessera already exists in the database: stop the control planes, and create an empty one"
        );
        Ok(())
    }

    /// Writes a dump in the custom format, and returns its parts.
    pub(super) async fn dump(&self, folder: &mut Folder<'_>) -> anyhow::Result<Vec<StoredFile>> {
        let mut pg_dump = self.client("pg_dump");
        pg_dump.command.arg("--format=custom");
        let store = async |_: ChildStdin, mut output: ChildStdout| {
            let mut parts = Vec::new();
            loop {
                let mut part = Vec::new();
                if (&mut output)
                    .take(PART_BYTES)
                    .read_to_end(&mut part)
                    .await?
                    == 0
                {
                    return Ok(parts);
                }
                ensure!(
                    parts.len() < PARTS_MAX,
                    "a dump has at most {PARTS_MAX} parts"
                );
                let name = format!("database-{:06}", parts.len());
                parts.push(StoredFile::write(folder, name, part).await?);
            }
        };
        pg_dump.run(store).await.context("dumping PostgreSQL")
    }

    /// The views, indexes, triggers and the like that a restore must leave out. The dump's list of entries does not tell them.
    pub(super) async fn additions(&self) -> anyhow::Result<BTreeSet<u32>> {
        let printed = self.query(ADDITIONS).await;
        let printed =
            printed.context("looking for what administrators have added to the database")?;
        let ids = printed.split_whitespace().map(str::parse);
        Ok(ids.collect::<Result<_, _>>()?)
    }

    /// Fills an empty database, whole or not at all. Returns the objects of administrators, which are left out.
    pub(super) async fn restore(
        &self,
        folder: &Folder<'_>,
        index: &Index,
    ) -> anyhow::Result<Vec<String>> {
        let parts = &index.database;
        let list = self.print(folder, parts, &["--list".as_ref()]).await;
        let list = list.context("listing the dump of PostgreSQL")?;
        let mut entries = Entries::of(&list, &index.database_additions)?;
        let privileges = self.privileges(folder, parts, &entries).await?;
        let list = temporary_file(&entries.restored)?;
        let mut pg_restore = self.client("pg_restore");
        let options = ["--no-owner", "--single-transaction", "--use-list"];
        pg_restore.command.args(options).arg(list.path());
        // An entry has the privileges of all roles on one object, so they can only be divided as statements.
        let lacks_roles = !privileges.missing_roles.is_empty();
        pg_restore
            .command
            .args(lacks_roles.then_some("--no-privileges"));
        let talk = async |input: ChildStdin, _: ChildStdout| send(input, folder, parts).await;
        pg_restore.run(talk).await.context(
            "restoring PostgreSQL, which needs an empty database, and every extension that a table uses",
        )?;
        if lacks_roles {
            let mut psql = self.client("psql");
            psql.command.args([
                "--no-psqlrc",
                "--quiet",
                "--single-transaction",
                "--set=ON_ERROR_STOP=1",
                "--file=-",
            ]);
            let granted = psql.output_for(privileges.script.as_bytes()).await;
            granted.context("giving the privileges: empty the database before you try again")?;
        }
        let roles = privileges.missing_roles.iter();
        entries
            .left_out
            .extend(roles.map(|role| format!("the privileges of the missing role {role}")));
        Ok(entries.left_out)
    }

    async fn privileges(
        &self,
        folder: &Folder<'_>,
        parts: &[StoredFile],
        entries: &Entries,
    ) -> anyhow::Result<Privileges> {
        let roles = self
            .query("select quote_ident(rolname) from pg_roles")
            .await?;
        let roles = BTreeSet::from_iter(roles.lines());
        ensure!(
            roles.contains(APP_ROLE),
            "PostgreSQL has no role {APP_ROLE}: create the roles as for a new installation"
        );
        let list = temporary_file(&entries.privileges)?;
        let options = [
            "--no-owner".as_ref(),
            "--file=-".as_ref(),
            "--use-list".as_ref(),
            list.path().as_os_str(),
        ];
        let script = self.print(folder, parts, &options).await;
        Ok(Privileges::of(
            &script.context("reading the privileges in the dump")?,
            &roles,
        ))
    }

    /// What `pg_restore` prints about the dump, without a database.
    async fn print(
        &self,
        folder: &Folder<'_>,
        parts: &[StoredFile],
        options: &[&OsStr],
    ) -> anyhow::Result<String> {
        let mut pg_restore = self.program("pg_restore");
        pg_restore.command.args(options);
        let talk = async |input: ChildStdin, output: ChildStdout| {
            let mut list = Vec::new();
            let read = async {
                let count = output.take(LIST_BYTES_MAX).read_to_end(&mut list).await?;
                ensure!(
                    u64::try_from(count)? < LIST_BYTES_MAX,
                    "the list has {LIST_BYTES_MAX} bytes or more"
                );
                Ok(())
            };
            tokio::try_join!(send(input, folder, parts), read)?;
            Ok(list)
        };
        Ok(String::from_utf8_lossy(&pg_restore.run(talk).await?).into_owned())
    }

    async fn server_version(&self) -> anyhow::Result<u32> {
        major_version(self.query("show server_version").await?.as_bytes())
    }

    /// A line for each row.
    async fn query(&self, statement: &str) -> anyhow::Result<String> {
        let mut psql = self.client("psql");
        psql.command.args([
            "--no-psqlrc",
            "--tuples-only",
            "--no-align",
            "--command",
            statement,
        ]);
        Ok(String::from_utf8(psql.output_for(&[]).await?)?)
    }

    fn client(&self, name: &str) -> Program {
        let mut program = self.program(name);
        // Without --dbname, pg_restore would print SQL. The variables supply all that it leaves out.
        let connection = "--dbname=application_name=tessera-backup connect_timeout=60";
        program.command.args(["--no-password", connection]);
        program
    }

    fn program(&self, name: &str) -> Program {
        let mut program = Program::new(&format!("{}{name}", self.programs), "postgresql-client");
        program.command.envs(&self.variables);
        program
    }
}

fn temporary_file(list: &str) -> anyhow::Result<NamedTempFile> {
    let written = NamedTempFile::new().and_then(|file| std::fs::write(&file, list).map(|()| file));
    written.context("writing the list of the dump's entries to a temporary file")
}

async fn send(
    mut input: ChildStdin,
    folder: &Folder<'_>,
    parts: &[StoredFile],
) -> anyhow::Result<()> {
    for part in parts {
        if input.write_all(&part.read(folder).await?).await.is_err() {
            // It has read enough, or its status says why it has ended.
            break;
        }
    }
    Ok(())
}

fn major_version(printed: &[u8]) -> anyhow::Result<u32> {
    let text = String::from_utf8_lossy(printed);
    let mut numbers = text.split(|letter: char| !letter.is_ascii_digit());
    let first = numbers.find_map(|number| number.parse().ok());
    first.with_context(|| format!("{text:?} is not a PostgreSQL version"))
}

fn check_client(client: u32, server: u32) -> anyhow::Result<()> {
    ensure!(
        client >= server,
        "pg_dump {client} is too old for PostgreSQL {server}: install postgresql-client-{server}"
    );
    ensure!(
        client < TRANSACTION_TIMEOUT_SINCE || server >= TRANSACTION_TIMEOUT_SINCE,
        "the dumps of pg_dump {client} cannot be restored into PostgreSQL {server}: install postgresql-client-{server}"
    );
    Ok(())
}

/// Reads an address as the control plane does. PostgreSQL's programs would refuse some of its spellings.
fn variables_of(address: &str) -> anyhow::Result<Variables> {
    let url = Url::parse(address).context("the PostgreSQL URL is not valid")?;
    let port = url.port().map(|port| port.to_string()).unwrap_or_default();
    let mut variables = Variables::new();
    for (variable, value) in [
        (
            "PGHOST",
            url.host_str().unwrap_or_default().trim_matches(['[', ']']),
        ),
        ("PGPORT", port.as_str()),
        ("PGUSER", url.username()),
        ("PGPASSWORD", url.password().unwrap_or_default()),
        ("PGDATABASE", url.path().trim_start_matches('/')),
    ] {
        if !value.is_empty() {
            variables.insert(
                variable,
                percent_decode_str(value).decode_utf8()?.into_owned(),
            );
        }
    }
    let parameters = url.query_pairs();
    variables.extend(
        parameters.filter_map(|(name, value)| Some((variable_for(&name)?, value.into_owned()))),
    );
    // The control plane trusts public authorities by itself, and PostgreSQL's programs do not.
    let verifies = variables
        .get("PGSSLMODE")
        .is_some_and(|mode| mode == "verify-full");
    if verifies
        && std::env::var_os("PGSSLROOTCERT").is_none()
        && Path::new(PUBLIC_AUTHORITIES).exists()
    {
        variables
            .entry("PGSSLROOTCERT")
            .or_insert_with(|| PUBLIC_AUTHORITIES.to_owned());
    }
    Ok(variables)
}

fn variable_for(parameter: &str) -> Option<&'static str> {
    Some(match parameter {
        "host" => "PGHOST",
        "hostaddr" => "PGHOSTADDR",
        "port" => "PGPORT",
        "user" => "PGUSER",
        "password" => "PGPASSWORD",
        "dbname" => "PGDATABASE",
        "options" => "PGOPTIONS",
        "sslmode" | "ssl-mode" => "PGSSLMODE",
        "sslrootcert" | "ssl-root-cert" | "ssl-ca" => "PGSSLROOTCERT",
        "sslcert" | "ssl-cert" => "PGSSLCERT",
        "sslkey" | "ssl-key" => "PGSSLKEY",
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_becomes_variables_and_its_password_no_argument() {
        for (address, expected) in [
            (
                "postgres://me:s%40cret@[::1]:6/db?ssl-mode=verify-full&ssl-ca=/ca&statement-cache-capacity=0",
                "PGDATABASE=db PGHOST=::1 PGPASSWORD=s@cret PGPORT=6 PGSSLMODE=verify-full PGSSLROOTCERT=/ca PGUSER=me",
            ),
            (
                "postgres:///db?host=/run/postgresql&user=me&password=secret",
                "PGDATABASE=db PGHOST=/run/postgresql PGPASSWORD=secret PGUSER=me",
            ),
        ] {
            let variables = variables_of(address).unwrap();
            let pairs = variables
                .iter()
                .map(|(name, value)| format!("{name}={value}"));
            assert_eq!(Vec::from_iter(pairs).join(" "), expected);
            let programs = String::new();
            let program = Database {
                variables,
                programs,
            }
            .client("pg_dump");
            let mut arguments = program.command.as_std().get_args();
            assert!(arguments.all(|word| !word.to_str().unwrap().contains("cret")));
        }
    }

    #[test]
    fn an_old_pg_dump_is_refused_with_the_package_to_install() {
        let client =
            major_version(b"pg_dump (PostgreSQL) 15.14 (Debian 15.14-0+deb12u1)\n").unwrap();
        let error = check_client(client, major_version(b" 18beta1\n").unwrap()).unwrap_err();
        assert!(error.to_string().ends_with("install postgresql-client-18"));
        assert!(check_client(client, 15).is_ok() && check_client(client, 14).is_ok());
    }

    #[test]
    fn a_pg_dump_whose_dumps_the_server_would_refuse_is_refused() {
        let error = check_client(17, 16).unwrap_err();
        assert!(error.to_string().ends_with("install postgresql-client-16"));
        assert!(check_client(16, 15).is_ok() && check_client(18, 17).is_ok());
    }
}
