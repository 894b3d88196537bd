//! Hashes of other programs (`mosquitto_passwd`, Python's `hashlib`, `argon2-cffi` and `bcrypt`), and bad ones.

use proptest::prelude::*;

use super::*;

const PASSWORD: &[u8] = b"correct horse";

/// Each is a hash of [`PASSWORD`].
const HASHES: [&str; 15] = [
    "$argon2id$v=19$m=19456,t=2,p=1$MDEyMzQ1Njc4OWFiY2RlZg$rk2Mi3E4dgRMg0fHaYaptWVZRKqs//6b6k3/nntqGJk",
    "$argon2id$v=19$m=64,t=1,p=4$c2FsdHNhbHQ$cIWivas3DgHe/rG6Ssaqhw",
    "$2a$04$5zaUfbi07/XNVXJZgeI5r.jVZQPu7t95E2j/yDg0nmhk/igmYp8TG",
    "$2b$04$LBxBotXOKogmTmGMEgmgMORPwvTrze4BvRrlZPPRcS9LQWTbDW80W",
    "$2y$04$LBxBotXOKogmTmGMEgmgMORPwvTrze4BvRrlZPPRcS9LQWTbDW80W",
    "$pbkdf2-sha1$i=10,l=20$cGVwcGVyMTI$mzTw4ri7j010Bu33GSuAUf2zeMc",
    "$pbkdf2-sha256$i=20,l=32$cGVwcGVyMTI$LbDMrGaiL9/RTKPboXNDUqoTIceRYfrkofRx+BS5IB8",
    "$pbkdf2-sha512$i=101,l=64$cGVwcGVyMTI$G8IsO8tqTbLmijD796ZnQYalxeQsW8cIkqqYtJm9o5XIHpgeHWaRFpyp9PiQDtOx5CvCtpXVT+RjFwsgQ55CnA",
    "$salted-md5$p=prefix$cGVwcGVyMTI$ws5RU+/cR+/iMFmpLC9mzg",
    "$salted-md5$p=suffix$cGVwcGVyMTI$QY2f1rcHounNziyVE2XWIg",
    "$salted-sha1$p=prefix$cGVwcGVyMTI$zxXdJXG/ktIatKqqaEOfjftKCgg",
    "$salted-sha256$p=prefix$cGVwcGVyMTI$CEoTWzjWNVP/0HZiSwtEnnn3GdFSXJW8FCafTOYPxm0",
    "$salted-sha256$p=prefix$$QQTTb42iwlQ0n4WDZ5Pr4CngyVcGOjTJHC6SAxh7VjE",
    "$salted-sha512$p=prefix$cGVwcGVyMTI$pirTA300pGf9w2I423tXTkbiSY0cMVnnEb9arq84YymLVV0LkLy5KfxXZAZxsKZc0Ns7/t35bbeGvwH2VPFSog",
    "$salted-sha512$p=suffix$cGVwcGVyMTI$22tE7tEBvrsyFGRUA7bV498EbF5YLSua11z99J9qJ+Y2buHvfwFmKZtfrVzcr7y2Tf4TYpjVj5tJuR/fWuAF7Q",
];

fn hash(text: &str) -> PasswordHash {
    text.parse().unwrap()
}

fn refusal(text: &str) -> String {
    assert!(!password_matches(&hash(text), PASSWORD), "{text}");
    check_hash(&hash(text)).unwrap_err().to_string()
}

#[test]
fn hashes_of_other_programs_match_their_password_only() {
    for text in HASHES {
        assert_eq!(check_hash(&hash(text)), Ok(()), "{text}");
        assert!(password_matches(&hash(text), PASSWORD), "{text}");
        for other in [b"correct hors".as_slice(), b"", b"Correct horse"] {
            assert!(!password_matches(&hash(text), other), "{text}");
        }
    }
}

#[test]
fn a_salt_whose_position_is_not_known_is_tried_at_each() {
    let unused_salt =
        "$salted-sha256$p=prefix$cGVwcGVyMTI$QQTTb42iwlQ0n4WDZ5Pr4CngyVcGOjTJHC6SAxh7VjE";
    let salted = HASHES
        .into_iter()
        .filter(|text| text.starts_with("$salted-"));
    for text in salted.chain([unused_salt]) {
        let any = hash(
            &text
                .replace("p=prefix", "p=any")
                .replace("p=suffix", "p=any"),
        );
        assert!(password_matches(&any, PASSWORD), "{text}");
        assert!(!password_matches(&any, b"correct hors"), "{text}");
    }
}

#[test]
fn hashes_of_mosquitto_passwd_match() {
    // `$7$101$…` and `$6$…`, as an import writes them.
    let pbkdf2 = "$pbkdf2-sha512$i=101,l=64$o47h7qJIoNeFhYo7\
        $qzkbnPJXssQliytIop7MWSjeqr3fJcZ7E2uIuZuz2NfAMBYpjbMFRs36D42HhjDB8RI+6rKAJ+yrSQ7orV1dxA";
    assert!(password_matches(&hash(pbkdf2), b"secret one"));
    let sha512 = "$salted-sha512$p=suffix$l5EBJDkY/NR0Zjdu\
        $+jLDLVk8Tu/GzKW0v92C9DwFPq31gEuffDoKJxlPoxdCxCEhe+OoPUcf5k0XRnE7Gmptm1h1BE8/bZdBj1ntjw";
    assert!(password_matches(&hash(sha512), b"secret two"));
}

#[test]
fn a_new_hash_is_the_one_that_other_programs_make() {
    let hash = hash_password(PASSWORD, *b"0123456789abcdef");
    assert_eq!(hash.as_str(), HASHES[0]);
}

#[test]
fn what_costs_too_much_is_refused_with_the_bound() {
    let argon2 = |costs: &str| {
        refusal(&format!(
            "$argon2id$v=19${costs}$c2FsdHNhbHQ$cIWivas3DgHe/rG6Ssaqhw"
        ))
    };
    let pbkdf2 = |rounds| refusal(&HASHES[7].replace("i=101", &format!("i={rounds}")));
    for (refusal, says) in [
        (
            argon2("m=65537,t=1,p=1"),
            "`m` of the password hash must be 8 to 65536, not 65537",
        ),
        (
            argon2("m=65536,t=4,p=1"),
            "`m` and `t` of the password hash must be 8 to 196608, not 262144",
        ),
        (argon2("m=64,t=4294967295,p=1"), "`t`"),
        (argon2("m=64,t=0,p=1"), "`t`"),
        (argon2("m=64,t=1,p=17"), "`p`"),
        (argon2("m=64,t=1,p=0"), "`p`"),
        (
            pbkdf2(250_001),
            "`i` of the password hash must be 1 to 250000, not 250001",
        ),
        (pbkdf2(0), "`i`"),
        (
            refusal(&HASHES[2].replace("$04$", "$13$")),
            "cost of the password hash must be 4 to 12, not 13",
        ),
        (refusal(&HASHES[2].replace("$04$", "$00$")), "cost"),
    ] {
        assert!(refusal.contains(says), "{refusal}");
    }
}

#[test]
fn rounds_count_for_each_block_of_the_hash() {
    let text = format!(
        "$pbkdf2-sha1$i=125000,l=40$cGVwcGVyMTI${}",
        BASE64_STANDARD_NO_PAD.encode([7; 40])
    );
    assert_eq!(check_hash(&hash(&text)), Ok(()));
    let over = check_hash(&hash(&text.replace("125000", "125001"))).unwrap_err();
    assert!(over.to_string().contains("1 to 125000"), "{over}");
}

#[test]
fn what_is_no_hash_is_refused_with_what_is_wrong() {
    for (text, says) in [
        ("$", "not known"),
        ("$1$abc$def", "not known"),
        (
            "$2x$04$5zaUfbi07/XNVXJZgeI5r.jVZQPu7t95E2j/yDg0nmhk/igmYp8TG",
            "not known",
        ),
        ("$argon2id", "form"),
        (
            "$argon2id$v=16$m=64,t=1,p=4$c2FsdHNhbHQ$cIWivas3DgHe/rG6Ssaqhw",
            "form",
        ),
        (
            "$argon2id$v=19$m=+64,t=1,p=4$c2FsdHNhbHQ$cIWivas3DgHe/rG6Ssaqhw",
            "form",
        ),
        (
            "$argon2id$v=19$m=64,t=1,p=4,x=1$c2FsdHNhbHQ$cIWivas3DgHe/rG6Ssaqhw",
            "form",
        ),
        (
            "$argon2id$v=19$m=64,t=1,p=4$c2FsdHNhbHQ$cIWivas3DgHe/rG6Ssaqhw==",
            "form",
        ),
        (
            "$argon2id$v=19$m=64,t=1,p=4$c2FsdA$cIWivas3DgHe/rG6Ssaqhw",
            "salt of the password hash must have 8 to 64",
        ),
        (
            "$argon2id$v=19$m=64,t=1,p=4$c2FsdHNhbHQ$cIWivas3DgHe",
            "hash of the password hash must have 16 to 64",
        ),
        ("$2b$04$short", "60 characters"),
        (
            "$pbkdf2-sha256$i=20,l=20$cGVwcGVyMTI$LbDMrGaiL9/RTKPboXNDUqoTIceRYfrkofRx+BS5IB8",
            "length of the hash",
        ),
        (
            "$salted-sha512$p=middle$cGVwcGVyMTI$ws5RU+/cR+/iMFmpLC9mzg",
            "form",
        ),
        (
            "$salted-sha512$p=prefix$cGVwcGVyMTI$ws5RU+/cR+/iMFmpLC9mzg",
            "64 to 64 bytes, not 16",
        ),
    ] {
        let refusal = refusal(text);
        assert!(refusal.contains(says), "{text}: {refusal}");
    }
}

proptest! {
    #[test]
    fn no_text_panics(text in "\\$(argon2id|2b|pbkdf2-sha1|salted-md5)\\$[!-~]{0,80}", password: Vec<u8>) {
        prop_assert!(!password_matches(&hash(&text), &password));
    }

    #[test]
    fn no_changed_hash_panics(which in 0..HASHES.len(), at: usize, byte in b'!'..=b'~') {
        let mut text = HASHES[which].as_bytes().to_vec();
        let at = at % text.len();
        text[at] = byte;
        if let Ok(hash) = String::from_utf8(text).unwrap().parse() {
            // Not compared with a password: some changes make that slow.
            let _is_usable = check_hash(&hash).is_ok();
        }
    }
}
