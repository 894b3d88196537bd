//! Tests supervision with real processes: shell scripts.

use std::path::PathBuf;

use rustix::process::Signal;
use tessera_sdk::rest::{Client, RetryPolicy};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpListener;
use tokio::task::JoinHandle;

use super::*;
use crate::dev::child::{Kind, OwnProgram};
use crate::dev::process::signal_child;

struct Supervised {
    folder: tempfile::TempDir,
    stop: watch::Sender<Stop>,
    events: mpsc::Receiver<Event>,
    task: JoinHandle<io::Result<()>>,
}

/// Supervises a script that has the folder's path in its arguments. It is ready when `probe` gets an answer.
fn supervised(script: &str, probe: Client) -> Supervised {
    let folder = tempfile::tempdir().unwrap();
    let program = Program {
        role: Role::Node,
        log: folder.path().join("node.log"),
        kind: Kind::Own(OwnProgram {
            data_dir: None,
            executable: PathBuf::from("sh"),
            arguments: vec!["-c".into(), script.into(), folder.path().into()],
            environment: Vec::new(),
            probe,
        }),
    };
    let processes = Arc::new(Mutex::new(ProcessFile::open(folder.path().join("p.json"))));
    let (stop, stop_receiver) = watch::channel(Stop::No);
    let (sender, events) = mpsc::channel(16);
    let task = tokio::spawn(supervise(program, processes, stop_receiver, sender));
    Supervised {
        folder,
        stop,
        events,
        task,
    }
}

fn probe(address: String) -> Client {
    let once = RetryPolicy {
        attempts_max: 1,
        ..RetryPolicy::default()
    };
    Client::builder(address).retry(once).build().unwrap()
}

/// A client of a server that always answers that it is ready.
async fn ready() -> Client {
    probe_of(b"HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: 0\r\n\r\n").await
}

/// A client of a server that never answers. The server holds its port, which that of another test could get otherwise.
async fn never_ready() -> Client {
    probe_of(b"").await
}

/// A client of a server that sends these bytes after each request, and closes the connection.
async fn probe_of(answer: &'static [u8]) -> Client {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            // A client may have given up meanwhile. The next one must still be served.
            if let Ok(1..) = stream.read(&mut [0; 1024]).await {
                stream.write_all(answer).await.unwrap_or_default();
            }
        }
    });
    probe(address)
}

impl Supervised {
    async fn ready_pid(&mut self) -> u32 {
        match self.events.recv().await.unwrap() {
            Event::Ready { pid, .. } => pid,
            event @ (Event::Ended { .. } | Event::GaveUp { .. }) => panic!("{event:?}"),
        }
    }

    async fn until_logged(&self, text: &str) {
        while log_tail(&self.folder.path().join("node.log")) != text {
            sleep(CHECK_INTERVAL).await;
        }
    }

    async fn stopped(self) {
        self.task.await.unwrap().unwrap();
    }
}

#[tokio::test]
async fn after_too_many_failed_starts_the_last_log_lines_are_reported() {
    let mut it = supervised("echo 'port taken' >&2; exit 3", never_ready().await);
    for start in 1..STARTS_MAX {
        let event = it.events.recv().await.unwrap();
        assert!(matches!(event, Event::Ended { .. }), "{start}: {event:?}");
    }
    let gave_up = Event::GaveUp {
        role: Role::Node,
        how: "exited with code 3".into(),
        log: vec!["port taken"; usize::try_from(STARTS_MAX).unwrap()].join("\n"),
    };
    assert_eq!(it.events.recv().await.unwrap(), gave_up);
    it.stopped().await;
}

#[tokio::test]
async fn a_killed_process_is_restarted_and_can_be_stopped() {
    let mut it = supervised("read line", ready().await);
    let first = it.ready_pid().await;
    signal_child(first, Signal::KILL);
    let ended = Event::Ended {
        role: Role::Node,
        how: "was ended by a signal: 9 (SIGKILL)".into(),
        pause: Duration::from_millis(100),
    };
    assert_eq!(it.events.recv().await.unwrap(), ended);
    let second = it.ready_pid().await;
    assert_ne!(first, second);
    let record = ProcessRecord::of(Role::Node, second).unwrap();
    it.stop.send_replace(Stop::Gracefully);
    let folder = it.folder.path().to_owned();
    it.stopped().await;
    assert!(!record.is_running(&folder));
}

#[tokio::test]
async fn a_process_that_ignores_the_stop_signal_is_killed_after_a_second_signal() {
    let mut it = supervised(
        "trap '' TERM; echo ignoring; while :; do read line || :; done",
        ready().await,
    );
    it.ready_pid().await;
    it.until_logged("ignoring").await;
    // From here on, only the timers that the supervisor waits for let time pass, however slow the machine is.
    tokio::time::pause();
    it.stop.send_replace(Stop::Gracefully);
    it.stop.send_replace(Stop::AtOnce);
    let start_time = Instant::now();
    it.stopped().await;
    assert!(
        start_time.elapsed() < STOP_TIMEOUT,
        "the process is killed before the normal timeout"
    );
}

#[tokio::test]
async fn a_stop_works_during_the_pause_before_a_restart() {
    let mut it = supervised("exit 1", never_ready().await);
    it.events.recv().await.unwrap();
    it.stop.send_replace(Stop::Gracefully);
    it.stopped().await;
}
