//! The engine's folder. Only one process can use it, and its format must be known.

use std::fs::{self, File, TryLockError};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use parking_lot::Mutex;

use crate::error::OpenError;
use crate::range::StoreKind;

/// The archive of the log.
pub(crate) const ARCHIVE_FILE: &str = "log.redb";
/// The journal of the log.
pub(crate) const JOURNAL_FILE: &str = "log.journal";
const LOCK_FILE: &str = "lock";
const FORMAT_FILE: &str = "format";
const FORMAT_WORDS: &str = "tessera shard storage";

/// The storage formats of all releases. Other formats are refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Format {
    /// The archive has the whole log.
    WithoutJournal = 4,
    /// The journal may have entries, which earlier versions would miss.
    WithJournal = 5,
}

/// A folder that this process has locked, until it is released or dropped.
#[derive(Debug)]
pub(crate) struct Folder {
    lock: Mutex<Option<File>>,
}

impl Folder {
    /// Creates the folder if necessary, locks it and checks its format.
    pub(crate) fn open(path: &Path) -> Result<Self, OpenError> {
        create_folder(path).map_err(|source| OpenError::io(path, source))?;
        let lock = lock(path)?;
        check_format(path)?;
        Ok(Self {
            lock: Mutex::new(Some(lock)),
        })
    }

    /// Unlocks the folder.
    pub(crate) fn release(&self) {
        self.lock.lock().take();
    }
}

/// Fails if the folder of an engine that has run before has lost its log. The engine itself would take it for a new one.
pub fn check_log_exists(folder: &Path) -> Result<(), OpenError> {
    let archive = folder.join(ARCHIVE_FILE);
    match fs::metadata(&archive) {
        Ok(found) if found.len() > 0 => Ok(()),
        Err(source) if source.kind() != io::ErrorKind::NotFound => {
            Err(OpenError::io(archive, source))
        }
        Ok(_) | Err(_) => Err(OpenError::damaged(archive, "it is missing or empty")),
    }
}

fn lock(folder: &Path) -> Result<File, OpenError> {
    let path = folder.join(LOCK_FILE);
    let file = File::options()
        .create(true)
        .truncate(false)
        .write(true)
        .open(&path)
        .map_err(|source| OpenError::io(&path, source))?;
    match file.try_lock() {
        Ok(()) => Ok(file),
        Err(TryLockError::WouldBlock) => Err(OpenError::Locked {
            folder: folder.to_owned(),
        }),
        Err(TryLockError::Error(source)) => Err(OpenError::io(path, source)),
    }
}

fn check_format(folder: &Path) -> Result<(), OpenError> {
    const OLDEST: u32 = Format::WithoutJournal as u32;
    const NEWEST: u32 = Format::WithJournal as u32;
    let path = folder.join(FORMAT_FILE);
    let write = || {
        write_format(folder, Format::WithoutJournal).map_err(|source| OpenError::io(&path, source))
    };
    let bytes = match fs::read(&path) {
        Ok(bytes) => bytes,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return write(),
        Err(source) => return Err(OpenError::io(path, source)),
    };
    let found = String::from_utf8_lossy(&bytes)
        .trim()
        .strip_prefix(FORMAT_WORDS)
        .and_then(|rest| rest.trim().parse().ok());
    match found {
        Some(found) if found > NEWEST => Err(OpenError::NewerFormat {
            folder: folder.to_owned(),
            found,
            supported: NEWEST,
        }),
        Some(NEWEST) => {
            let journal = folder.join(JOURNAL_FILE);
            match journal.try_exists() {
                Ok(true) => Ok(()),
                Ok(false) => Err(OpenError::damaged(journal, "it is missing")),
                Err(source) => Err(OpenError::io(journal, source)),
            }
        }
        Some(OLDEST) => Ok(()),
        Some(_) | None => Err(OpenError::damaged(path, "it names no storage format")),
    }
}

/// Writes a damaged format file of a closed engine again. `false`: it was intact. Blocks.
pub fn salvage_format(folder: &Path) -> Result<bool, OpenError> {
    check_log_exists(folder)?;
    let _locked = lock(folder)?;
    let path = match check_format(folder) {
        Err(OpenError::Damaged { path, .. }) if path.ends_with(FORMAT_FILE) => path,
        Ok(()) | Err(_) => return Ok(false),
    };
    let format = match folder.join(JOURNAL_FILE).exists() {
        true => Format::WithJournal,
        false => Format::WithoutJournal,
    };
    write_format(folder, format).map_err(|source| OpenError::io(path, source))?;
    Ok(true)
}

/// Durable when this returns. Writes nothing if the folder has this format.
pub(crate) fn write_format(folder: &Path, format: Format) -> io::Result<()> {
    let (path, text) = (
        folder.join(FORMAT_FILE),
        format!("{FORMAT_WORDS} {}\n", format as u32),
    );
    match fs::read_to_string(&path) {
        Ok(found) if found == text => Ok(()),
        Ok(_) | Err(_) => write_durably(&path, text.as_bytes()),
    }
}

/// Replaces the whole content of a file. The new content is durable when this returns. After a
/// crash the file has either the old or the new content.
pub(crate) fn write_durably(path: &Path, content: &[u8]) -> io::Result<()> {
    let folder = folder_of(path);
    let mut name = path.file_name().unwrap_or_default().to_owned();
    name.push(".new");
    let new = folder.join(name);
    let mut file = File::create(&new)?;
    file.write_all(content)?;
    file.sync_all()?;
    drop(file);
    fs::rename(&new, path)?;
    sync_names(folder)
}

/// Creates a folder and its missing parents. Their names are durable when this returns.
pub(crate) fn create_folder(path: &Path) -> io::Result<()> {
    create_folder_with(path, &mut sync_names)
}

/// Also syncs the parent of an existing folder, because an earlier process may have ended before it
/// did that.
fn create_folder_with(
    path: &Path,
    sync: &mut dyn FnMut(&Path) -> io::Result<()>,
) -> io::Result<()> {
    let parent = folder_of(path);
    match fs::create_dir(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound && parent != path => {
            create_folder_with(parent, sync)?;
            fs::create_dir(path)?;
        }
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists && path.is_dir() => {}
        other => other?,
    }
    sync(parent)
}

/// The folder that contains a file or folder.
pub(crate) fn folder_of(path: &Path) -> &Path {
    match path.parent() {
        Some(parent) if !parent.as_os_str().is_empty() => parent,
        Some(_) | None => Path::new("."),
    }
}

/// Makes the names of the files in a folder durable. Without this, a synced file can lose its name
/// in a crash.
pub(crate) fn sync_names(folder: &Path) -> io::Result<()> {
    File::open(folder)?.sync_all()
}

/// The path of a state file. The file of stripe 0 exists as soon as the store was opened once.
pub(crate) fn stripe_path(folder: &Path, kind: StoreKind, stripe: u8) -> PathBuf {
    folder.join(format!("state-{kind}-{stripe}.redb"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_can_be_opened_only_once_at_a_time() {
        let temp = tempfile::tempdir().unwrap();
        let first = Folder::open(temp.path()).unwrap();
        assert!(matches!(
            Folder::open(temp.path()),
            Err(OpenError::Locked { .. })
        ));
        drop(first);
        Folder::open(temp.path()).unwrap();
    }

    #[test]
    fn a_folder_that_has_lost_its_journal_is_refused() {
        let temp = tempfile::tempdir().unwrap();
        write_format(temp.path(), Format::WithJournal).unwrap();
        let error = Folder::open(temp.path()).unwrap_err();
        assert!(error.to_string().contains(JOURNAL_FILE), "{error}");
    }

    #[test]
    fn a_newer_format_and_an_unknown_file_are_refused() {
        let temp = tempfile::tempdir().unwrap();
        drop(Folder::open(temp.path()).unwrap());
        let format = temp.path().join(FORMAT_FILE);
        fs::write(&format, format!("{FORMAT_WORDS} 6\n")).unwrap();
        let error = Folder::open(temp.path()).unwrap_err();
        assert!(matches!(
            error,
            OpenError::NewerFormat {
                found: 6,
                supported: 5,
                ..
            }
        ));
        assert!(
            error.to_string().contains("use the newer version"),
            "{error}"
        );
        for unknown in ["something else".to_owned(), format!("{FORMAT_WORDS} 3")] {
            fs::write(&format, unknown).unwrap();
            assert!(matches!(
                Folder::open(temp.path()),
                Err(OpenError::Damaged { .. })
            ));
        }
    }

    #[test]
    fn the_parents_of_a_new_folder_are_synced() {
        let temp = tempfile::tempdir().unwrap();
        let (above, below) = (temp.path().join("a"), temp.path().join("a/b"));
        let mut synced = Vec::new();
        let mut sync = |folder: &Path| {
            synced.push(folder.to_owned());
            Ok(())
        };
        create_folder_with(&below.join("c"), &mut sync).unwrap();
        create_folder_with(&below.join("c"), &mut sync).unwrap();
        assert!(below.join("c").is_dir());
        assert_eq!(synced, [temp.path(), &above, &below, &below]);
        fs::write(above.join("file"), "").unwrap();
        assert!(create_folder(&above.join("file")).is_err());
    }

    #[test]
    fn a_file_is_replaced_whole() {
        let temp = tempfile::tempdir().unwrap();
        let path = temp.path().join("file");
        write_durably(&path, b"one").unwrap();
        write_durably(&path, b"two").unwrap();
        assert_eq!(fs::read(&path).unwrap(), b"two");
        assert_eq!(
            fs::read_dir(temp.path()).unwrap().count(),
            1,
            "nothing is left beside it"
        );
    }
}
