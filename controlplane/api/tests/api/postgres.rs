//! One private cluster for the process; a database of its own for each test.

use std::fs::Permissions;
use std::io::Read as _;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _, chown};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{LazyLock, Mutex};
use std::time::Duration;

use sqlx::{AssertSqlSafe, Connection as _, PgConnection};
use tokio::sync::OnceCell;

static CLUSTER: LazyLock<Cluster> = LazyLock::new(|| Cluster::start(None));
static MIGRATED: OnceCell<Database> = OnceCell::const_new();
static DATABASES: AtomicU32 = AtomicU32::new(0);
/// The databases of tests that have ended. If they stayed, they would take gigabytes, and autovacuum would visit each.
static UNUSED: Mutex<Vec<String>> = Mutex::new(Vec::new());

/// The cluster's socket is below its parent folder, and a socket's path has at most 107 bytes.
const PARENT_PATH_LEN_MAX: usize = 64;
/// No test needs the server to survive a loss of power, and only a few small databases exist at a time.
const SETTINGS: [&str; 4] = [
    "fsync=off",
    "full_page_writes=off",
    "shared_buffers=32MB",
    "max_connections=400",
];

/// Stops the server and removes its folder as soon as the pipe at its input closes: however this
/// process ends.
pub(crate) const WATCH: &str = r#"
"$@" >"$FOLDER/log" 2>&1 &
server=$!
read -r _
kill -INT "$server"
wait "$server"
rm -rf "$FOLDER"
"#;

/// A server. It stops when this is dropped.
pub(crate) struct Cluster {
    folder: PathBuf,
    port: u16,
    _watch: Child,
}

/// A port on 127.0.0.1 that takes only connections with TLS.
pub(crate) struct TlsPort {
    pub(crate) port: u16,
    /// In PEM form, like the key.
    pub(crate) certificate: String,
    pub(crate) key: String,
}

impl TlsPort {
    fn configure(&self, data: &Path) {
        let owner = std::fs::metadata(data).unwrap().uid();
        let settings = format!(
            "listen_addresses = '127.0.0.1'\nport = {}\nssl = on\n",
            self.port
        );
        for (name, text) in [
            ("server.crt", self.certificate.as_str()),
            ("server.key", &self.key),
            ("postgresql.auto.conf", &settings),
            (
                "pg_hba.conf",
                "local all all trust\nhostssl all all 127.0.0.1/32 trust\n",
            ),
        ] {
            let file = data.join(name);
            std::fs::write(&file, text).unwrap();
            // The server refuses a key that others can read.
            std::fs::set_permissions(&file, Permissions::from_mode(0o600)).unwrap();
            chown(&file, Some(owner), None).unwrap();
        }
    }
}

/// A database of the cluster.
#[derive(Clone)]
pub(crate) struct Database {
    name: String,
}

/// Adds the name of a database to [`UNUSED`] when it is dropped.
struct InUse(String);

impl Drop for InUse {
    fn drop(&mut self) {
        UNUSED.lock().unwrap().push(std::mem::take(&mut self.0));
    }
}

impl Database {
    pub(crate) async fn create() -> Self {
        Self::copy_of("template1").await.until_test_ends()
    }

    /// A database with all tables. It is copied, because migrating takes longer than most tests do.
    pub(crate) async fn migrated() -> Self {
        let migrate = async || {
            let template = Self::copy_of("template1").await;
            tessera_store::migrate(&template.url()).await.unwrap();
            template
        };
        let database = Self::copy_of(&MIGRATED.get_or_init(migrate).await.name).await;
        let own_timeline = "update config_head set timeline = uuid_send(gen_random_uuid())";
        let mut owner = database.owner().await;
        sqlx::query(own_timeline).execute(&mut owner).await.unwrap();
        database.until_test_ends()
    }

    /// A test may keep only the address. So the database lives as long as the test's runtime, and not as long as this value.
    fn until_test_ends(self) -> Self {
        let in_use = InUse(self.name.clone());
        tokio::spawn(async move {
            let _in_use = in_use;
            std::future::pending::<()>().await;
        });
        self
    }

    async fn copy_of(template: &str) -> Self {
        let cluster = tokio::task::spawn_blocking(|| &*CLUSTER).await.unwrap();
        let name = format!("test_{}", DATABASES.fetch_add(1, Ordering::Relaxed));
        let mut owner = PgConnection::connect(&cluster.url("postgres"))
            .await
            .unwrap();
        let unused = std::mem::take(&mut *UNUSED.lock().unwrap());
        for unused in unused {
            let delete = AssertSqlSafe(format!("drop database {unused} with (force)"));
            // If this fails, the database only stays until the cluster ends. That is no fault of the present test.
            drop(sqlx::query(delete).execute(&mut owner).await);
        }
        let create = AssertSqlSafe(format!("create database {name} template {template}"));
        sqlx::query(create).execute(&mut owner).await.unwrap();
        Self { name }
    }

    /// Runs what `pg_dump --inserts` wrote.
    pub(crate) async fn load(&self, dump: &Path) {
        let mut owner = self.owner().await;
        let role = "do $$ begin create role tessera_app nologin; \
                    exception when duplicate_object or unique_violation then null; end $$";
        sqlx::query(role).execute(&mut owner).await.unwrap();
        let text = std::fs::read_to_string(dump).unwrap();
        // Lines with a backslash speak to psql.
        let lines = text.lines().filter(|line| !line.starts_with('\\'));
        let statements = lines.collect::<Vec<_>>().join("\n");
        let run = sqlx::raw_sql(AssertSqlSafe(statements));
        run.execute(&mut owner).await.unwrap();
    }

    /// Gives the database to an ordinary role, which may take the application's but nothing else,
    /// and returns its address.
    pub(crate) async fn give_to_ordinary_owner(&self) -> String {
        let mut owner = self.owner().await;
        let Self { name } = self;
        for statement in [
            format!("create role owner_of_{name} login"),
            format!("grant tessera_app to owner_of_{name}"),
            format!("alter database {name} owner to owner_of_{name}"),
            format!("alter schema public owner to owner_of_{name}"),
        ] {
            sqlx::query(AssertSqlSafe(statement))
                .execute(&mut owner)
                .await
                .unwrap();
        }
        self.url()
            .replace("//tessera@", &format!("//owner_of_{name}@"))
    }

    /// Creates a role that may read every table and nothing else, and returns its address.
    pub(crate) async fn add_reader(&self) -> String {
        let role = format!("reader_of_{}", self.name);
        let create = AssertSqlSafe(format!("create role {role} login in role pg_read_all_data"));
        sqlx::query(create)
            .execute(&mut self.owner().await)
            .await
            .unwrap();
        self.url().replace("//tessera@", &format!("//{role}@"))
    }

    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    /// As the owner, through the socket.
    pub(crate) fn url(&self) -> String {
        CLUSTER.url(&self.name)
    }

    /// As the owner, through a port that somebody forwards to the socket.
    pub(crate) fn url_through(&self, port: u16) -> String {
        format!("postgres://tessera@127.0.0.1:{port}/{}", self.name)
    }

    /// Writes all of it to a file, as an operator who makes a backup.
    pub(crate) async fn dump(&self, file: &Path) {
        let file = format!("--file={}", file.display());
        run("pg_dump", &self.url(), &["--format=custom", &file]).await;
    }

    /// Makes the database what a dump says, while others may be connected.
    ///
    /// The restore locks one table after another, so it can deadlock with their transactions. PostgreSQL cancels the side that
    /// looks for the deadlock first. Here that is always the other side, unless its own lock timeout ends it earlier.
    pub(crate) async fn restore(&self, file: &Path) {
        let file = file.display().to_string();
        let arguments = ["--clean", "--if-exists", "--single-transaction", &file];
        let url = format!("{}&options=-c%20deadlock_timeout%3D1h", self.url());
        run("pg_restore", &url, &arguments).await;
    }

    pub(crate) fn socket() -> PathBuf {
        CLUSTER.folder.join(".s.PGSQL.5432")
    }

    pub(crate) async fn owner(&self) -> PgConnection {
        PgConnection::connect(&self.url()).await.unwrap()
    }
}

impl Cluster {
    pub(crate) fn start(tls: Option<&TlsPort>) -> Self {
        let programs = programs();
        let folder = tempfile::Builder::new()
            .prefix("tessera-")
            .tempdir_in(parent_folder())
            .unwrap()
            .keep();
        let runner = runner(&folder);
        let data = folder.join("data");
        let made = command(&runner, &programs.join("initdb"), &folder)
            .args([
                "--username=tessera",
                "--auth=trust",
                "--no-sync",
                "--no-locale",
                "--encoding=UTF8",
            ])
            .arg("--pgdata")
            .arg(&data)
            .output()
            .unwrap();
        assert!(
            made.status.success(),
            "initdb: {}",
            String::from_utf8_lossy(&made.stderr)
        );
        match tls {
            Some(tls) => tls.configure(&data),
            None => std::fs::write(data.join("postgresql.auto.conf"), "listen_addresses = ''\n")
                .unwrap(),
        }
        let watch = Self::serve(&runner, &programs, &folder, &data);
        let cluster = Self {
            folder,
            port: tls.map_or(5432, |tls| tls.port),
            _watch: watch,
        };
        cluster.wait_until_ready(&runner, &programs);
        cluster
    }

    fn serve(runner: &[String], programs: &Path, folder: &Path, data: &Path) -> Child {
        let mut words = runner.to_vec();
        words.push(programs.join("postgres").display().to_string());
        Command::new("sh")
            .args(["-c", WATCH, "watch"])
            .args(words)
            .arg("-D")
            .arg(data)
            .args(SETTINGS.iter().flat_map(|setting| ["-c", setting]))
            .arg("-c")
            .arg(format!("unix_socket_directories={}", folder.display()))
            .current_dir(folder)
            .env("FOLDER", folder)
            .stdin(Stdio::piped())
            .spawn()
            .unwrap()
    }

    /// `pg_ctl` knows when a server has started; it waits by itself.
    fn wait_until_ready(&self, runner: &[String], programs: &Path) {
        let mut ready = command(runner, &programs.join("pg_isready"), &self.folder);
        ready.arg("-q").arg("-h").arg(&self.folder);
        ready.arg("-p").arg(self.port.to_string());
        let deadline = std::time::Instant::now() + Duration::from_secs(60);
        while !ready.status().unwrap().success() {
            let mut log = String::new();
            let file = std::fs::File::open(self.folder.join("log"));
            drop(file.map(|mut file| file.read_to_string(&mut log)));
            assert!(
                std::time::Instant::now() < deadline,
                "the server does not start: {log}"
            );
            std::thread::yield_now();
        }
    }

    fn url(&self, database: &str) -> String {
        format!(
            "postgres://tessera@localhost/{database}?host={}",
            self.folder.display()
        )
    }
}

/// Prefers `TMPDIR`, which may be in memory. Returns `/tmp` if that path is too long, or if the user `postgres` cannot enter it.
fn parent_folder() -> PathBuf {
    let folder = std::env::temp_dir();
    let is_open = |path: &Path| std::fs::metadata(path).is_ok_and(|it| it.mode() & 0o001 != 0);
    match folder.as_os_str().len() <= PARENT_PATH_LEN_MAX && folder.ancestors().all(is_open) {
        true => folder,
        false => PathBuf::from("/tmp"),
    }
}

/// Runs a program such as `pg_dump` with the address of a database.
pub(crate) async fn client_program(program: &str, url: &str, arguments: &[&str]) -> Output {
    let mut command = tokio::process::Command::new(programs().join(program));
    command.args(["--dbname", url]).args(arguments);
    command.output().await.unwrap()
}

async fn run(program: &str, url: &str, arguments: &[&str]) {
    let done = client_program(program, url, arguments).await;
    let errors = String::from_utf8_lossy(&done.stderr);
    assert!(done.status.success(), "{program}: {errors}");
}

/// Asks until a query says `true`.
pub(crate) async fn wait_until(connection: &mut PgConnection, query: &'static str) {
    let mut turns = tokio::time::interval(Duration::from_millis(10));
    let asking = async {
        while !sqlx::query_scalar::<_, bool>(query)
            .fetch_one(&mut *connection)
            .await
            .unwrap()
        {
            turns.tick().await;
        }
    };
    let limit = Duration::from_secs(120);
    tokio::time::timeout(limit, asking).await.expect(query);
}

/// The folder of PostgreSQL's programs: that of PATH, else of the newest version installed.
fn programs() -> PathBuf {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let on_path = std::env::split_paths(&path).map(|folder| folder.join("initdb"));
    let mut versions: Vec<_> = std::fs::read_dir("/usr/lib/postgresql")
        .into_iter()
        .flatten()
        .filter_map(|entry| Some(entry.ok()?.path()))
        .collect();
    versions.sort_by_key(|folder| {
        let version = folder
            .file_name()
            .and_then(|name| name.to_str()?.parse::<u32>().ok());
        std::cmp::Reverse(version)
    });
    let versioned = versions.into_iter().map(|folder| folder.join("bin/initdb"));
    let found = on_path.chain(versioned).find_map(|program| {
        // A link may stand on PATH without its siblings.
        let folder = program.canonicalize().ok()?.parent()?.to_path_buf();
        folder.join("pg_isready").exists().then_some(folder)
    });
    found.expect("no PostgreSQL on PATH or in /usr/lib/postgresql: apt-get install postgresql")
}

/// The server refuses root, so as root it runs as the user `postgres`, who then owns the folder.
pub(crate) fn runner(folder: &Path) -> Vec<String> {
    if std::fs::metadata("/proc/self").unwrap().uid() != 0 {
        return Vec::new();
    }
    let owned = Command::new("chown")
        .arg("postgres")
        .arg(folder)
        .status()
        .unwrap();
    assert!(
        owned.success(),
        "there is no user `postgres` to run the server as"
    );
    let words = [
        "setpriv",
        "--reuid=postgres",
        "--regid=postgres",
        "--init-groups",
    ];
    words.map(ToOwned::to_owned).to_vec()
}

fn command(runner: &[String], program: &Path, folder: &Path) -> Command {
    let mut command = match runner.split_first() {
        None => Command::new(program),
        Some((first, rest)) => {
            let mut command = Command::new(first);
            command.args(rest).arg(program);
            command
        }
    };
    command.current_dir(folder);
    command
}
