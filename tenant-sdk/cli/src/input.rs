//! Reads the text files that options name, with or without a byte-order mark.

use std::io::Read;
use std::path::Path;

use anyhow::{Context as _, ensure};
use tessera_tenancy::encoding::to_utf8;

/// Largest file that is read. The API takes no body of this size.
const FILE_BYTES_MAX: u64 = 16 << 20;

/// The text of a file, or of standard input for `-`. An error never repeats the text, which may be a secret.
pub(crate) fn read_text(path: &Path) -> anyhow::Result<String> {
    let name = path.display();
    let reading = || format!("reading {name}");
    let source: Box<dyn Read> = if path == Path::new("-") {
        Box::new(std::io::stdin())
    } else {
        Box::new(std::fs::File::open(path).with_context(reading)?)
    };
    let mut bytes = Vec::new();
    let read = source.take(FILE_BYTES_MAX + 1).read_to_end(&mut bytes);
    ensure!(
        read.with_context(reading)? as u64 <= FILE_BYTES_MAX,
        "{name} has more than {FILE_BYTES_MAX} bytes"
    );
    let text = String::from_utf8(to_utf8(&bytes).into_owned()).ok();
    text.with_context(|| format!("{name} is not UTF-8"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_of_powershell_are_read() {
        let file = tempfile::NamedTempFile::new().unwrap();
        for saved in [&b"\xef\xbb\xbf{}"[..], b"\xff\xfe{\0}\0"] {
            std::fs::write(&file, saved).unwrap();
            assert_eq!(read_text(file.path()).unwrap(), "{}");
        }
    }
}
