//! What nodes of release 3d58365 send at the start of a stream. Newer ones read it and write it in the same way.

use serde_json::{Value, json};

use super::{Introduction, TAKEN};

#[test]
fn the_introduction_of_a_forwarded_connection_keeps_the_released_form() {
    let handshake = json!({"server_names": ["acme.localhost"], "certificates": [[48, 0]], "is_passed_on": false});
    for (address, details) in [("127.0.0.1:1", Value::Null), ("[::1]:1", handshake)] {
        let peer = json!({"address": address, "details": details});
        let released = json!({"tenant": "ten_00000000000000000000000005", "peer": peer});
        let read: Introduction = serde_json::from_str(&released.to_string()).unwrap();
        assert_eq!(serde_json::to_value(read).unwrap(), released);
    }
    assert_eq!(TAKEN, 1);
}
