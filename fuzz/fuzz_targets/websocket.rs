//! See `tessera_fuzz::WEBSOCKET`.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| tessera_fuzz::WEBSOCKET.check(input));
