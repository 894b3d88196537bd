//! The files of `dist`, as `build.rs` has embedded them.

use std::fmt;

/// What browsers take as data, and neither show nor run.
const UNKNOWN_TYPE: &str = "application/octet-stream";

/// The page with its files.
#[derive(Debug)]
pub(crate) struct Bundle {
    /// Of the names and contents of all files, the page among them.
    pub(crate) digest: &'static str,
    /// The page. It refers to a file as `"./NAME`.
    pub(crate) index: &'static str,
    pub(crate) files: &'static [File],
}

pub(crate) struct File {
    /// Its path in `dist`.
    pub(crate) name: &'static str,
    pub(crate) plain: &'static [u8],
    pub(crate) gzipped: &'static [u8],
}

impl Bundle {
    pub(crate) const EMBEDDED: Self = include!(concat!(env!("OUT_DIR"), "/bundle.rs"));

    /// `path` is the digest, a slash and the name.
    pub(crate) fn file(&self, path: &str) -> Option<&'static File> {
        let name = path.strip_prefix(self.digest)?.strip_prefix('/')?;
        self.files.iter().find(|file| file.name == name)
    }
}

impl File {
    pub(crate) fn content_type(&self) -> &'static str {
        match self.name.rsplit('.').next() {
            Some("js") => "text/javascript; charset=utf-8",
            Some("css") => "text/css; charset=utf-8",
            // Browsers download Markdown instead of showing it.
            Some("md" | "txt") => "text/plain; charset=utf-8",
            Some("svg") => "image/svg+xml",
            Some("png") => "image/png",
            Some("woff2") => "font/woff2",
            Some(_) | None => UNKNOWN_TYPE,
        }
    }
}

impl fmt::Debug for File {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_file_has_a_known_type_and_the_page_refers_only_to_files_that_exist() {
        let bundle = Bundle::EMBEDDED;
        for file in bundle.files {
            assert_ne!(file.content_type(), UNKNOWN_TYPE, "{file:?}");
        }
        let references = bundle.index.split("\"./").skip(1);
        let names: Vec<_> = references
            .filter_map(|rest| rest.split('"').next())
            .collect();
        assert!(!names.is_empty());
        for name in names {
            assert!(
                bundle.file(&format!("{}/{name}", bundle.digest)).is_some(),
                "{name}"
            );
        }
    }
}
