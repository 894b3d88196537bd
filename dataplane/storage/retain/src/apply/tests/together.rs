//! Messages that came together change the same as one after the other.

use super::*;

fn messages() -> impl Strategy<Value = Vec<Message>> {
    let message = ("[ab]", "[xy]{1,9}", prop::option::of(0_u32..2));
    let message =
        message.prop_map(|(topic, payload, expiry)| super::message(&topic, &payload, expiry));
    prop::collection::vec(message, 0..9)
}

proptest! {
    #[test]
    fn one_command_does_what_several_would(
        messages in messages(),
        messages_max in 0_u64..3,
        bytes_max in 0_u64..200,
    ) {
        let bounds = RetainBounds { messages_max, bytes_max };
        let (mut one_by_one, mut at_once) = (MemoryRows::default(), MemoryRows::default());
        let put = |message| put_within(&mut one_by_one, tenant(1), message, bounds, 1_000);
        let expected: Vec<_> = messages.iter().map(put).collect();
        let encode = |message: &Message| {
            (path_of(&message.topic), encode_body(message, WRITER, Duration::ZERO))
        };
        let encoded: Vec<_> = messages.iter().map(encode).collect();
        let messages = encoded.iter().map(|(path, body)| (&path[..], &body[..])).collect();
        let command = Command::PutAll { bounds, messages };
        let (reply, _) = apply_command(&cx(1_000), &mut at_once, tenant(1), &command).unwrap();
        prop_assert_eq!(reply, Reply::PutAll(expected));
        // The figures of nothing may be stored or not.
        let figures = [&at_once, &one_by_one].map(|rows| query::figures(rows, tenant(1)).unwrap());
        prop_assert_eq!(figures[0], figures[1]);
        for rows in [&mut at_once, &mut one_by_one] {
            rows.0.remove(&Row::Figures.key(tenant(1)));
        }
        prop_assert_eq!(at_once, one_by_one);
    }
}

#[test]
fn if_one_message_cannot_be_read_none_is_stored() {
    let mut rows = MemoryRows::default();
    let body = encode_body(&message("t", "x", None), WRITER, Duration::ZERO);
    let path = path_of(&topic("t"));
    let command = Command::PutAll {
        bounds: UNBOUNDED,
        messages: vec![(&path, &body), (&path, b"")],
    };
    let (reply, _) = apply_command(&cx(0), &mut rows, tenant(1), &command).unwrap();
    assert_eq!(reply, Reply::Malformed);
    assert!(rows.0.is_empty());
}
