//! A node on a full disk. First messages of devices fill the disk, then another program does.

use std::process::Stdio;
use std::time::Duration;

use rumqttc::QoS;
use rumqttc::v5::mqttbytes::v5::PubAckReason;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, Lines};
use tokio::process::{Child, ChildStdin, ChildStdout, Command};
use tokio::time::{Instant, sleep};

use crate::clients::{Login, v5, v311};
use crate::dev::{Sandbox, TESSERA, TIMEOUT, arguments_of, text};
use crate::standalone::listens;

/// Runs a node on a small file system. Reads one order from each input line. Node and file system exist only for this
/// process and end with it.
///
/// Another program has a file there from the beginning. So there is certainly enough space again once that file is gone,
/// however much of the rest the node has used.
const SCRIPT: &str = r#"
set -e
small=$1; stored=$2; shift 2
mount -t tmpfs -o size=128m tessera "$small"
head -c 32M /dev/zero >"$small/others"
# The reserve was sized for the large disk. A node deletes it at each start.
tar -c -C "$stored" --exclude reserve . | tar -x -C "$small"
while read -r word; do
    case $word in
        start) "$@" </dev/null >/dev/null & node=$! ;;
        kill) kill -KILL "$node"; wait "$node" || true ;;
        fill) cat /dev/zero >>"$small/others" 2>/dev/null || true ;;
        free) rm "$small/others" ;;
    esac
    echo "$word"
done
"#;

/// Small enough for the default packet limit of rumqttc.
const PAYLOAD_LEN: usize = 9_000;

struct SmallDisk {
    _shell: Child,
    orders: ChildStdin,
    done: Lines<BufReader<ChildStdout>>,
}

impl SmallDisk {
    /// Copies the data folder in `arguments` to the small disk. The node will use the copy.
    fn new(sandbox: &Sandbox, mut arguments: Vec<String>) -> Self {
        let small = sandbox.path("small");
        std::fs::create_dir(&small).unwrap();
        let option = arguments.iter().position(|option| option == "--data-dir");
        let folder = &mut arguments[option.unwrap() + 1];
        let stored = std::mem::replace(folder, small.to_str().unwrap().to_owned());
        let mut shell = Command::new("unshare")
            .args(["--mount", "--pid", "--fork", "--kill-child", "--mount-proc"])
            // Without root, mounting needs a new user namespace.
            .args((!rustix::process::getuid().is_root()).then_some("--map-root-user"))
            .args(["sh", "-c", SCRIPT, "sh"])
            .arg(&small)
            .args([stored, TESSERA.to_owned()])
            .args(arguments)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(std::fs::File::create(sandbox.path("node.log")).unwrap())
            .kill_on_drop(true)
            .spawn()
            .unwrap();
        Self {
            orders: shell.stdin.take().unwrap(),
            done: BufReader::new(shell.stdout.take().unwrap()).lines(),
            _shell: shell,
        }
    }

    async fn order(&mut self, word: &str) {
        let line = format!("{word}\n");
        self.orders.write_all(line.as_bytes()).await.unwrap();
        let done = self.done.next_line().await.unwrap();
        assert_eq!(done.as_deref(), Some(word));
    }

    async fn start(&mut self, login: &Login) {
        self.order("start").await;
        listens(login.port).await;
    }
}

/// Publishes retained messages until the disk is full. Returns how many were stored.
async fn fill(publisher: &mut v5::Client, payload: &str) -> usize {
    for stored in 0.. {
        let reason = publisher.retain(&format!("kept/{stored}"), payload).await;
        if reason != PubAckReason::Success {
            assert_eq!(reason, PubAckReason::QuotaExceeded);
            return stored;
        }
    }
    unreachable!("the loop ends when the disk is full")
}

/// Publishes a message repeatedly until PUBACK has the expected reason code.
async fn until_answered(publisher: &mut v5::Client, payload: &str, expected: PubAckReason) {
    let deadline = Instant::now() + TIMEOUT;
    while publisher.retain("new", payload).await != expected {
        assert!(Instant::now() < deadline, "never answered {expected:?}");
        sleep(Duration::from_millis(20)).await;
    }
}

#[tokio::test]
async fn a_node_on_a_full_disk_refuses_only_messages_that_must_be_stored() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let chosen = sandbox.tessera("tenant set demo over_rate=refuse").await;
    assert!(chosen.status.success(), "{}", text(&chosen.stderr));
    let login = Login::of(&dev.ready, 0);
    let arguments = arguments_of(dev.node_pid());
    dev.stop().await;
    let mut disk = SmallDisk::new(&sandbox, arguments);
    disk.start(&login).await;
    let payload = "x".repeat(PAYLOAD_LEN);
    let mut publisher = v5::Client::connect(&login, "publisher").await;
    let mut before = v311::Client::connect(&login, "before", true).await;
    before.subscribe("live", QoS::AtMostOnce).await;
    let stored = fill(&mut publisher, &payload).await;
    assert!(stored > 1_000, "{stored} messages of {PAYLOAD_LEN} bytes");

    // Clients stay connected, new ones can connect, and messages that need no storage are delivered.
    let mut after = v311::Client::connect(&login, "after", false).await;
    after.publish("live", QoS::AtMostOnce, false, "still").await;
    assert_eq!(text(&before.next().await.payload), "still");

    disk.order("kill").await;
    disk.start(&login).await;
    let mut reader = v311::Client::connect(&login, "reader", true).await;
    reader.subscribe("kept/#", QoS::AtLeastOnce).await;
    for _ in 0..stored {
        assert_eq!(reader.next().await.payload.len(), PAYLOAD_LEN);
    }
    let mut publisher = v5::Client::connect(&login, "publisher").await;
    for at in 0..stored / 3 * 2 {
        let cleared = publisher.retain(&format!("kept/{at}"), "").await;
        assert_eq!(cleared, PubAckReason::Success, "{at} of {stored}");
    }
    until_answered(&mut publisher, &payload, PubAckReason::Success).await;

    // Now another program fills the disk completely. The node may still free some space and use it again.
    disk.order("fill").await;
    fill(&mut publisher, &payload).await;
    disk.order("kill").await;
    disk.start(&login).await;
    let mut publisher = v5::Client::connect(&login, "publisher").await;
    assert_eq!(publisher.retain("new", "").await, PubAckReason::Success);
    disk.order("free").await;
    until_answered(&mut publisher, &payload, PubAckReason::Success).await;
}
