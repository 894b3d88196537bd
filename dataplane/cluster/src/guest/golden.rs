//! The bytes with which new nodes and operators of release 3d58365 ask a member. They never change.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;

use super::{Request, Response, read, write};

#[tokio::test]
async fn requests_have_the_released_bytes() {
    // The form, the end in seconds, the proof, and the public key of the cluster.
    let token = [&[1][..], &[2; 8], &[3; 32], &[4; 89]].concat();
    let token = format!("tjn_{}", URL_SAFE_NO_PAD.encode(token));
    for (request, body) in [
        (Request::Join, &b"\x00"[..]),
        (Request::Operate(b"{}".to_vec()), b"\x01\x02{}"),
    ] {
        let released = [b"\xb2\x01", token.as_bytes(), body].concat();
        assert_eq!(postcard::to_vec(&(&token, &request)).unwrap(), released);
        let found = read(&mut released.as_slice(), |shown| shown.to_string() == token).await;
        assert_eq!(
            format!("{:?}", found.unwrap()),
            format!("{:?}", Some(request))
        );
    }
}

#[tokio::test]
async fn answers_have_the_released_bytes() {
    let admitted = Response::Admitted {
        cluster: "clu_00000000000000000000000005".parse().unwrap(),
        key: "key".to_owned(),
        members: vec![1, 0],
    };
    for (response, released) in [
        (
            admitted,
            &b"\x00\x1eclu_00000000000000000000000005\x03key\x02\x01\x00"[..],
        ),
        (Response::Refused, b"\x01"),
        (Response::NotReady, b"\x02"),
        (Response::Operated(b"{}".to_vec()), b"\x03\x02{}"),
    ] {
        let mut written = Vec::new();
        write(&mut written, &response).await.unwrap();
        assert_eq!(written, released, "{response:?}");
        let found: Response = postcard::from_bytes(released).unwrap();
        assert_eq!(format!("{found:?}"), format!("{response:?}"));
    }
}
