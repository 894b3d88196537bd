//! See `tessera_fuzz::NODES`.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| tessera_fuzz::NODES.check(input));
