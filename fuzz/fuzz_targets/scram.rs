//! See `tessera_fuzz::SCRAM`.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| tessera_fuzz::SCRAM.check(input));
