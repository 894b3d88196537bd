//! What must hold for every file that is offered as a backup. The fuzz target `backup` runs it. The stores have the checks
//! of its pages.

#![allow(clippy::unwrap_used, reason = "a broken invariant must panic")]

use std::io::{self, Read};

use tessera_tenancy::backup::Checksum;

use super::records::{Record, Records};

/// The input is the size of the pieces in which the file is read, and the file. Returns whether it is read to its end.
pub fn check(input: &[u8]) -> bool {
    let Some((&piece, file)) = input.split_first() else {
        return false;
    };
    let whole = read(file);
    assert_eq!(
        read(Pieces(file, u64::from(piece) + 1)),
        whole,
        "the pieces matter"
    );
    let Ok((records, checksum)) = whole else {
        return false;
    };
    assert_eq!(checksum, Checksum::of(file));
    // The reader skips the time at the end of the header.
    let header = file.get(..write(0, &[]).len()).unwrap_or_default();
    let time = header
        .last_chunk()
        .map_or(0, |time| u64::from_be_bytes(*time));
    assert_eq!(write(time, &records), file, "no writer makes this file");
    true
}

fn read(file: impl Read) -> Result<(Vec<Record>, Checksum), String> {
    let mut reader = Records::open(file).map_err(|error| error.to_string())?;
    let records: Result<_, _> = std::iter::from_fn(|| reader.read().transpose()).collect();
    Ok((
        records.map_err(|error| error.to_string())?,
        reader.checksum(),
    ))
}

fn write(now_ms: u64, records: &[Record]) -> Vec<u8> {
    let mut writer = Records::create(Vec::new(), now_ms).unwrap();
    records
        .iter()
        .for_each(|record| writer.write(record).unwrap());
    writer.file
}

/// A file that gives at most so many bytes at once.
struct Pieces<'a>(&'a [u8], u64);

impl Read for Pieces<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        (&mut self.0).take(self.1).read(buffer)
    }
}

/// Inputs that [`check`] accepts.
pub fn seeds() -> Vec<Vec<u8>> {
    let records = [
        Record::Sessions("sessions".into()),
        Record::Sessions("".into()),
        Record::Retained("messages".into()),
    ];
    [&records[..], &[]]
        .map(|records| [vec![2], write(7, records)].concat())
        .into()
}

#[cfg(test)]
#[path = "../../../../fuzz/seeded.rs"]
mod seeded;

#[test]
fn seeds_and_their_mutants_keep_the_invariants() {
    seeded::run(check, &seeds(), 2_000);
}
