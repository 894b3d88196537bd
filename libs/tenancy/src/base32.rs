//! Crockford base32 of 128 bits, lower case: 26 characters, no `i l o u`.

use std::fmt;

const ALPHABET: &[u8; 32] = b"0123456789abcdefghjkmnpqrstvwxyz";

/// The digit of each byte.
const DIGITS: [Option<u8>; 256] = {
    let (mut digits, mut digit) = ([None; 256], 0);
    while digit < 32 {
        digits[ALPHABET[digit as usize] as usize] = Some(digit);
        digit += 1;
    }
    digits
};

/// Characters that 128 bits take.
pub(crate) const TEXT_LEN: usize = 26;

pub(crate) fn encode(bytes: [u8; 16]) -> impl fmt::Display {
    let (mut value, mut text) = (u128::from_be_bytes(bytes), [0; TEXT_LEN]);
    for character in text.iter_mut().rev() {
        *character = ALPHABET[(value & 31) as usize];
        value >>= 5;
    }
    fmt::from_fn(move |f| f.write_str(str::from_utf8(&text).map_err(|_not_ascii| fmt::Error)?))
}

pub(crate) fn decode(text: &str) -> Option<[u8; 16]> {
    if text.len() != TEXT_LEN {
        return None;
    }
    let mut value: u128 = 0;
    for (at, byte) in text.bytes().enumerate() {
        let digit = u128::from(DIGITS[usize::from(byte)]?);
        // 26 digits hold 130 bits: the first may use only three of its five.
        if at == 0 && digit > 7 {
            return None;
        }
        value = (value << 5) | digit;
    }
    Some(value.to_be_bytes())
}
