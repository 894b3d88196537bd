//! The commands and programs of the README, the tutorial and other pages work, and print what the pages show.
//!
//! One bash runs the code blocks of a page in order, in a folder that looks like a clone with a running `dev`:
//! - `sh` is run, and must succeed.
//! - `python` and `js` are written to the file that the comment in their first line names.
//! - `text` is what the block before it prints, line by line. `…` stands for any words, and a line that has nothing else
//!   for any lines. A last line `^C` says that the reader interrupts the command there.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use tokio::process::Command;
use tokio::time::timeout;

use crate::dev::{Sandbox, TESSERA, TIMEOUT, text};
use crate::every_client::installed;

const README: &str = include_str!("../../README.md");
const TUTORIAL: &str = include_str!("../../docs/tutorial.md");
const AUDIT: &str = include_str!("../../docs/audit.md");
const PLANS: &str = include_str!("../../docs/plans.md");
const DEVICES: &str = include_str!("../../docs/devices.md");

/// The line that the script prints after each step.
const STEP_END: &str = "--- end of step ---";

/// The start of each script. Variables that name another installation are removed.
///
/// `interrupt_after LINE COMMAND` runs a command until it has printed the line. It prints each line once, because a
/// program that was interrupted before may not have acknowledged its message, which then comes again.
const PRELUDE: &str = r#"
set -euo pipefail
exec 2>&1
unset "${!TESSERA_@}"
PATH=$CLIENTS/python/bin:$PATH
interrupt_after() {
    local line
    local -A seen
    exec 3< <(exec timeout 100 bash -c "$2" 2>&1)
    while IFS= read -r line <&3; do
        [ -n "${seen["+$line"]-}" ] || echo "$line"
        seen["+$line"]=yes
        [ "$line" != "$1" ] || break
    done
    kill $!
    wait $! || echo '^C'
}
"#;

/// A code block of a page, and the output that the page shows for it.
struct Step<'a> {
    language: &'a str,
    code: &'a str,
    shown: Option<&'a str>,
}

#[tokio::test]
async fn the_commands_of_the_pages_print_what_the_pages_show() {
    let clients = installed().await;
    let sandbox = Sandbox::with_defaults();
    let mut dev = sandbox.start().await;
    make_clone(&sandbox);
    symlink(clients.join("node_modules"), sandbox.path("node_modules")).unwrap();
    let devices = DEVICES
        .replace("=8883 ", &format!("={} ", dev.ready["mqtts_port"]))
        .replace(":8084/", &format!(":{}/", dev.ready["wss_port"]));
    for page in [README, TUTORIAL, &devices, AUDIT, PLANS] {
        follow(page, &sandbox.path("."), &clients).await;
    }
    dev.stop().await;
}

#[test]
fn only_an_ellipsis_stands_for_what_a_page_leaves_out() {
    for (shown, printed, is_equal) in [
        ("a b\nc", "a   b\nc", true),
        ("a … d", "a b c d", true),
        ("…\nc", "a\nb\nc", true),
        ("a b", "a b c", false),
        ("a … d", "a b\nc d", false),
        ("a\nc", "a\nb\nc", false),
        ("…\nc", "a\nb", false),
    ] {
        assert_eq!(is_shown(shown, printed), is_equal, "{shown:?}, {printed:?}");
    }
}

/// Runs a page that needs no MQTT library against the `dev` of another test.
pub(crate) async fn follow_in(sandbox: &Sandbox, page: &str) {
    make_clone(sandbox);
    follow(page, &sandbox.path("."), &sandbox.path("no-clients")).await;
}

/// The same for a page that has programs in Python.
pub(crate) async fn follow_with_clients(sandbox: &Sandbox, page: &str) {
    make_clone(sandbox);
    follow(page, &sandbox.path("."), &installed().await).await;
}

/// The part of a page from one heading up to another.
pub(crate) fn between<'a>(page: &'a str, heading: &str, end: &str) -> &'a str {
    let (_, rest) = page.split_once(heading).unwrap();
    rest.split_once(end).unwrap().0
}

/// Makes the folder look like a clone in which Tessera was built and `dev` runs.
fn make_clone(sandbox: &Sandbox) {
    for (link, original) in [
        (".tessera/dev", sandbox.data()),
        ("target/release/tessera", PathBuf::from(TESSERA)),
    ] {
        let link = sandbox.path(link);
        fs::create_dir_all(link.parent().unwrap()).unwrap();
        symlink(original, link).unwrap();
    }
}

/// Runs the steps of a page, and compares their output with the page.
async fn follow(page: &str, clone: &Path, clients: &Path) {
    let steps = steps(page);
    assert!(steps.iter().any(|step| step.shown.is_some()), "{page}");
    let script: String = steps.iter().map(Step::script).collect();
    let mut bash = Command::new("bash");
    bash.arg("-c")
        .arg(format!("{PRELUDE}{script}"))
        .current_dir(clone)
        .env("CLIENTS", clients)
        // Some versions of Node.js warn of functions that MQTT.js uses.
        .env("NODE_NO_WARNINGS", "1")
        .stdin(Stdio::null())
        .kill_on_drop(true);
    let output = timeout(TIMEOUT, bash.output()).await.unwrap().unwrap();
    let transcript = text(&output.stdout);
    assert!(output.status.success(), "{transcript}");
    for (step, printed) in steps.iter().zip(transcript.split(STEP_END)) {
        assert!(
            step.shown.is_none_or(|shown| is_shown(shown, printed)),
            "{}printed something else than the page shows:{printed}",
            step.code
        );
    }
}

fn steps(page: &str) -> Vec<Step<'_>> {
    let mut steps: Vec<Step<'_>> = Vec::new();
    for block in page.split("```").skip(1).step_by(2) {
        match block.split_once('\n').unwrap() {
            // The commands that build and test Tessera.
            ("", _) => {}
            ("text", shown) => steps.last_mut().unwrap().shown = Some(shown),
            (language, code) => steps.push(Step {
                language,
                code,
                shown: None,
            }),
        }
    }
    steps
}

impl Step<'_> {
    fn script(&self) -> String {
        let code = self.code;
        let until = self.shown.and_then(|shown| shown.strip_suffix("\n^C\n"));
        let commands = if self.language != "sh" {
            let file = code.split_whitespace().nth(1).unwrap();
            format!("printf %s {} > {file}", quote(code))
        } else if let Some(until) = until {
            let last_line = until.lines().last().unwrap();
            format!("interrupt_after {} {}", quote(last_line), quote(code))
        } else {
            code.to_owned()
        };
        format!("{commands}\necho '{STEP_END}'\n")
    }
}

fn quote(word: &str) -> String {
    format!("'{}'", word.replace('\'', r"'\''"))
}

fn is_shown(shown: &str, printed: &str) -> bool {
    fits(
        shown.trim().lines(),
        printed.trim().lines(),
        |shown, printed| {
            fits(
                shown.split_whitespace(),
                printed.split_whitespace(),
                str::eq,
            )
        },
    )
}

/// Whether the items are equal, where a `…` in `shown` stands for any number of printed items.
fn fits<'a, I>(mut shown: I, mut printed: I, is_equal: fn(&str, &str) -> bool) -> bool
where
    I: Iterator<Item = &'a str> + Clone,
{
    match shown.next() {
        None => printed.next().is_none(),
        Some("…") => loop {
            if fits(shown.clone(), printed.clone(), is_equal) {
                return true;
            }
            if printed.next().is_none() {
                return false;
            }
        },
        Some(item) => {
            printed.next().is_some_and(|other| is_equal(item, other))
                && fits(shown, printed, is_equal)
        }
    }
}
