//! See `tessera_fuzz::BACKUP`.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| tessera_fuzz::BACKUP.check(input));
