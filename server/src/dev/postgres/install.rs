//! Installs PostgreSQL with the system's package manager, or shows the command that installs it.

use std::ffi::OsStr;
use std::path::PathBuf;
use std::process::Stdio;

use tokio::process::Command;

use super::find::is_executable;

/// A package manager: its program, and the arguments of each step that installs the server.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Manager {
    program: &'static str,
    steps: &'static [&'static [&'static str]],
}

const MANAGERS: [Manager; 6] = [
    Manager {
        program: "apt-get",
        steps: &[
            &["update"],
            &["install", "-y", "--no-install-recommends", "postgresql"],
        ],
    },
    Manager {
        program: "dnf",
        steps: &[&["install", "-y", "postgresql-server"]],
    },
    Manager {
        program: "yum",
        steps: &[&["install", "-y", "postgresql-server"]],
    },
    Manager {
        program: "zypper",
        steps: &[&["--non-interactive", "install", "postgresql-server"]],
    },
    Manager {
        program: "pacman",
        steps: &[&["-Sy", "--noconfirm", "postgresql"]],
    },
    Manager {
        program: "apk",
        steps: &[&["add", "postgresql"]],
    },
];

/// Whether the caller may install packages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Authority {
    /// The caller is root.
    Root,
    /// `sudo -n` works: no password is asked for.
    Sudo,
    /// The caller may not install packages.
    None,
}

/// How PostgreSQL can be installed.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum InstallPlan {
    /// Run these commands in this order. Each is a program with its arguments.
    Run(Vec<Vec<String>>),
    /// Ask the user to run this command line.
    AskUser(String),
    /// No supported package manager was found.
    Unknown,
}

/// Why PostgreSQL was not installed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum InstallError {
    #[error(
        "PostgreSQL is not installed; run this command, then start `tessera dev` again:\n    {0}"
    )]
    AskedFor(String),
    #[error(
        "PostgreSQL is not installed, and no supported package manager was found: install PostgreSQL, or \
         set DATABASE_URL"
    )]
    Unknown,
    #[error("`{line}` failed ({status}); install PostgreSQL by hand, or set DATABASE_URL")]
    Failed { line: String, status: String },
}

/// Installs PostgreSQL if no password is needed for that. `say` prints each command.
pub(crate) async fn install(
    search_path: &OsStr,
    is_root: bool,
    say: &dyn Fn(&str),
) -> Result<(), InstallError> {
    let authority = authority(search_path, is_root).await;
    match plan(manager(search_path), authority) {
        InstallPlan::AskUser(line) => Err(InstallError::AskedFor(line)),
        InstallPlan::Unknown => Err(InstallError::Unknown),
        InstallPlan::Run(steps) => {
            say(
                "no PostgreSQL found: installing it with the system's package manager (the package may \
                 start its own database server, which `tessera dev` does not use)",
            );
            for step in steps {
                run(&step, say).await?;
            }
            Ok(())
        }
    }
}

fn plan(manager: Option<&Manager>, authority: Authority) -> InstallPlan {
    let Some(manager) = manager else {
        return InstallPlan::Unknown;
    };
    let command = |step: &&[&str]| -> Vec<String> {
        let words = std::iter::once(&manager.program).chain(step.iter());
        words.map(|word| (*word).to_owned()).collect()
    };
    let commands = manager.steps.iter().map(command);
    match authority {
        Authority::Root => InstallPlan::Run(commands.collect()),
        Authority::Sudo => InstallPlan::Run(
            commands
                .map(|words| {
                    ["sudo", "-n"]
                        .map(str::to_owned)
                        .into_iter()
                        .chain(words)
                        .collect()
                })
                .collect(),
        ),
        Authority::None => {
            let lines: Vec<String> = commands
                .map(|words| format!("sudo {}", words.join(" ")))
                .collect();
            InstallPlan::AskUser(lines.join(" && "))
        }
    }
}

fn manager(search_path: &OsStr) -> Option<&'static Manager> {
    MANAGERS
        .iter()
        .find(|manager| on_path(search_path, manager.program).is_some())
}

async fn authority(search_path: &OsStr, is_root: bool) -> Authority {
    if is_root {
        return Authority::Root;
    }
    let Some(sudo) = on_path(search_path, "sudo") else {
        return Authority::None;
    };
    let asked = Command::new(sudo)
        .args(["-n", "true"])
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .status()
        .await;
    match asked {
        Ok(status) if status.success() => Authority::Sudo,
        Ok(_) | Err(_) => Authority::None,
    }
}

/// Finds a program in PATH.
pub(crate) fn on_path(search_path: &OsStr, program: &str) -> Option<PathBuf> {
    std::env::split_paths(search_path)
        .map(|dir| dir.join(program))
        .find(|file| is_executable(file))
}

async fn run(step: &[String], say: &dyn Fn(&str)) -> Result<(), InstallError> {
    let line = step.join(" ");
    say(&format!("$ {line}"));
    let failed = |status: String| InstallError::Failed {
        line: line.clone(),
        status,
    };
    let (program, arguments) = step.split_first().ok_or_else(|| failed("empty".into()))?;
    // The user sees the output on standard error, like all progress lines.
    let status = Command::new(program)
        .args(arguments)
        .env("DEBIAN_FRONTEND", "noninteractive")
        .stdin(Stdio::null())
        .stdout(std::io::stderr())
        .status()
        .await
        .map_err(|error| failed(error.to_string()))?;
    if status.success() {
        Ok(())
    } else {
        Err(failed(status.to_string()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;
    use std::os::unix::fs::PermissionsExt as _;
    use std::path::Path;
    use std::sync::Mutex;

    fn program(folder: &Path, name: &str, script: &str) {
        let file = folder.join(name);
        fs::write(&file, format!("#!/bin/sh\n{script}\n")).unwrap();
        fs::set_permissions(&file, fs::Permissions::from_mode(0o755)).unwrap();
    }

    #[test]
    fn root_and_sudo_install_and_other_users_get_a_command() {
        let apt = Some(&MANAGERS[0]);
        let InstallPlan::Run(root) = plan(apt, Authority::Root) else {
            panic!("root can install")
        };
        assert_eq!(root[0], ["apt-get", "update"]);
        assert_eq!(root[1].last().unwrap(), "postgresql");
        let InstallPlan::Run(sudo) = plan(apt, Authority::Sudo) else {
            panic!("sudo can install")
        };
        assert_eq!(sudo[1][..3], ["sudo", "-n", "apt-get"]);
        let InstallPlan::AskUser(line) = plan(apt, Authority::None) else {
            panic!("the user must install")
        };
        assert_eq!(
            line,
            "sudo apt-get update && sudo apt-get install -y --no-install-recommends postgresql"
        );
        assert_eq!(plan(None, Authority::Root), InstallPlan::Unknown);
    }

    #[tokio::test]
    async fn sudo_is_used_only_if_it_needs_no_password() {
        let root = tempfile::tempdir().unwrap();
        let path = root.path().as_os_str();
        assert_eq!(authority(path, false).await, Authority::None);
        program(root.path(), "sudo", "exit 1");
        assert_eq!(authority(path, false).await, Authority::None);
        program(root.path(), "sudo", "exit 0");
        assert_eq!(authority(path, false).await, Authority::Sudo);
        assert_eq!(authority(path, true).await, Authority::Root);
    }

    #[tokio::test]
    async fn the_error_names_the_failed_step() {
        let root = tempfile::tempdir().unwrap();
        program(root.path(), "dnf", "exit 0");
        assert_eq!(manager(root.path().as_os_str()).unwrap().program, "dnf");
        let said = Mutex::new(Vec::new());
        let step = ["sh".to_owned(), "-c".to_owned(), "exit 3".to_owned()];
        let error = run(&step, &|line| said.lock().unwrap().push(line.to_owned())).await;
        let text = error.unwrap_err().to_string();
        assert!(
            text.contains("`sh -c exit 3` failed (exit status: 3)"),
            "{text}"
        );
        assert_eq!(*said.lock().unwrap(), ["$ sh -c exit 3"]);
    }
}
