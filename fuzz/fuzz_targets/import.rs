//! See `tessera_fuzz::IMPORT`.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| tessera_fuzz::IMPORT.check(input));
