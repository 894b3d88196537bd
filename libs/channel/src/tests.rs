use super::*;

fn key(lines: &[&str]) -> FrameKey {
    let lines = Vec::from_iter(lines.iter().map(|byte| byte.repeat(32)));
    lines.join("\n").parse().unwrap()
}

/// The node's side, and that of the control plane.
fn pair() -> (Channel, Channel) {
    let (node, header) = Channel::open(&key(&["11"]), "POST", "/a").unwrap();
    let control = Channel::accept(&key(&["11"]), "POST", "/a", &header);
    (node, control.unwrap())
}

#[test]
fn a_body_arrives_however_the_network_divides_it() {
    let text = b"a secret ".repeat(20_000);
    for piece in [1, 1_000, usize::MAX] {
        let (mut node, mut control) = pair();
        let records = control.encryptor.encrypt(&text).unwrap();
        assert_eq!(records.len(), encrypted_len(text.len()));
        assert!(!records.windows(8).any(|bytes| bytes == b"a secret"));
        let pieces = records.chunks(piece);
        let read = pieces.flat_map(|piece| node.decryptor.decrypt(piece).unwrap());
        assert!(Vec::from_iter(read) == text);
    }
}

#[test]
fn a_header_fits_only_its_request_and_its_key() {
    let (_, header) = Channel::open(&key(&["11"]), "GET", "/a?b").unwrap();
    let fits = |byte, method, target, header| {
        Channel::accept(&key(&[byte]), method, target, header).is_some()
    };
    assert!(fits("11", "GET", "/a?b", &header));
    assert!(!fits("22", "GET", "/a?b", &header));
    assert!(!fits("11", "POST", "/a?b", &header));
    assert!(!fits("11", "GET", "/a?c", &header));
    assert!(!fits("11", "GET", "/a?b", &header[..2 * SALT_LEN]));
}

#[test]
fn a_record_that_is_changed_repeated_reflected_or_of_another_request_is_refused() {
    let refused = Err(ChannelError::Decrypt);
    for at in LENGTH_LEN..encrypted_len(5) {
        let (mut node, mut control) = pair();
        let mut record = node.encryptor.encrypt(b"hello").unwrap();
        record[at] ^= 1;
        assert_eq!(control.decryptor.decrypt(&record), refused);
    }
    let (mut node, mut control) = pair();
    let record = node.encryptor.encrypt(b"hello").unwrap();
    assert_eq!(control.decryptor.decrypt(&record).unwrap(), b"hello");
    for mut decryptor in [control.decryptor, node.decryptor, pair().1.decryptor] {
        assert_eq!(decryptor.decrypt(&record), refused);
    }
    for plain in [&b"{\"a\":1}"[..], &[0; 4]] {
        assert_eq!(pair().0.decryptor.decrypt(plain), refused);
    }
}

#[test]
fn the_key_can_be_replaced_while_both_sides_run() {
    let steps = [&["11"][..], &["11", "22"], &["22", "11"], &["22"]].map(key);
    for (one, next) in steps.iter().zip(&steps[1..]) {
        for (of_node, of_control) in [(one, next), (next, one)] {
            let (mut node, header) = Channel::open(of_node, "GET", "/").unwrap();
            let mut control = Channel::accept(of_control, "GET", "/", &header).unwrap();
            let record = control.encryptor.encrypt(b"hello").unwrap();
            assert_eq!(node.decryptor.decrypt(&record).unwrap(), b"hello");
        }
    }
}
