use serde_json::json;

use super::*;

const HASH: &str = "$2b$10$N9qo8uLOickgx2ZMRZoMyeIjZAgcfl7p92ldGxad68LJZdL17lhWy";

fn encodings(text: &str) -> [Vec<u8>; 3] {
    let marked = format!("\u{feff}{text}");
    let utf16 = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
    [text.into(), marked.into(), utf16]
}

fn password_of(entry: &Entry) -> &str {
    entry.password.as_ref().unwrap().expose()
}

#[test]
fn a_sheet_reads_the_same_however_it_was_saved() {
    let sheet = "[Batch 7]~~\r\nUser~Jo\r\n\r\nUser Name~PASSWORD~Policy~Labels~Label: Serial-No\r\n\
        Küche~\" a,;\"\"b€ 12\"~Pumps~\"site=north; Model=X2\"~007\r\n~~\r\n\r\n 0042 ~ secret two \r\n";
    for saved in [",", ";", "\t", "|"]
        .iter()
        .flat_map(|separator| encodings(&sheet.replace('~', separator)))
    {
        let file = read(&saved, &Rights::ExistingPolicy("others".into())).unwrap();
        assert!(file.refusals.is_empty(), "{file:?}");
        let found = file.entries.iter().map(|entry| {
            let ImportedCredential {
                username,
                policy_name,
                labels,
                ..
            } = &entry.credential;
            json!([
                entry.location.to_string(),
                username,
                password_of(entry),
                policy_name,
                labels
            ])
        });
        let labels = json!({"site": "north", "model": "X2", "serial-no": "007"});
        let expected = [
            json!(["line 5", "Küche", " a,;\"b€ 12", "pumps", labels]),
            json!(["line 8", "0042", "secret two", "others", {}]),
        ];
        assert_eq!(found.collect::<Vec<_>>(), expected);
    }
}

#[test]
fn json_is_read_with_a_byte_order_mark() {
    let list = json!([{"username": "Küche", "password_hash": HASH}]);
    for saved in [json!({"credentials": list}), list]
        .iter()
        .flat_map(|json| encodings(&json.to_string()))
    {
        assert_eq!(
            read(&saved, &Rights::Unnamed).unwrap().entries[0]
                .credential
                .username,
            "Küche"
        );
    }
}

#[test]
fn a_wrong_row_is_refused_with_its_line_and_without_its_password() {
    for (row, says) in [
        ("good,top-secret", "already in line 2"),
        (",top-secret", "`username` is empty"),
        ("a;top-secret", "neither"),
        ("..,top-secret", "`username`: must not"),
        ("3.52099E+14,top-secret", "format the column as text"),
        ("a,#NAME?", "format the column as text"),
        (&format!("a,{HASH}"), "is a hash"),
        (&format!("a,top-secret,{HASH}"), "not both"),
        ("a,,top-secret", "`password_hash`"),
        ("a,top-secret\u{200b}", "invisible"),
        ("a,top-secret,,north", "must have the form"),
        ("a,top-secret,,7=north", "`label.7`"),
        ("a,top-secret,,a=1;a=2", "twice"),
        ("a,top-secret,,,more", "more fields"),
        ("\"a,top-secret\nb,top-secret", "not closed"),
        ("a, \"top-secret\"", "beside the quotation marks"),
        ("a,\"top\"-secret", "beside the quotation marks"),
    ] {
        let text = format!("username,password,password_hash,labels\ngood,,{HASH}\n{row}\n");
        let file = read(text.as_bytes(), &Rights::Unnamed).unwrap();
        assert_eq!((file.entries.len(), file.refusals.len()), (1, 1), "{row}");
        let refusal = &file.refusals[0];
        assert_eq!(refusal.location, Location::Line(3));
        assert!(
            refusal.why.contains(says) && !format!("{refusal:?}").contains("top-secret"),
            "{refusal:?}"
        );
    }
}

#[test]
fn an_entry_without_a_policy_among_others_gets_only_what_an_option_gives() {
    let list = json!([
        {"username": "a", "password_hash": HASH, "policy_name": "device"},
        {"username": "b", "password_hash": HASH},
    ]);
    for text in [
        "username,password,policy\na,one,device\nb,two,\n",
        "username\tpassword\tpolicy\na\tone\tdevice\nb\ttwo\tNULL\n",
        "username,password,policy\nb,two,\n",
        &list.to_string(),
    ] {
        let file = read(text.as_bytes(), &Rights::Unnamed).unwrap();
        assert!(
            file.entries
                .iter()
                .all(|one| one.credential.username == "a")
        );
        assert!(file.refusals[0].why.contains("--policy or --everything"));
        for entry in read(text.as_bytes(), &Rights::Everything).unwrap().entries {
            assert_eq!(
                entry.credential.everything,
                entry.credential.username == "b"
            );
        }
    }
}

#[test]
fn a_user_that_is_switched_off_or_has_no_password_is_not_let_in() {
    let text = "user_id,password,Is Active\na,one,t\nb,two,f\nc,three,\nd,NULL,yes\ne,\\N,1\n";
    let file = read(text.as_bytes(), &Rights::Unnamed).unwrap();
    assert_eq!((file.entries.len(), file.refusals.len()), (1, 4));
    assert!(
        file.refusals[0]
            .why
            .contains("switched off by the column `active`")
    );
}

#[test]
fn short_passwords_and_what_is_not_read_are_told() {
    let file = read(b"username,password,room\na,b,7", &Rights::Unnamed).unwrap();
    assert_eq!(
        (password_of(&file.entries[0]), file.remarks.len()),
        ("b", 2)
    );
    for (remark, says) in file.remarks.iter().zip(["room", "short"]) {
        assert!(remark.text.contains(says), "{remark:?}");
    }
}

#[test]
fn of_a_sheet_in_windows_1252_only_the_rows_in_ascii_are_read() {
    let sheet = b"username;password\r\npump;a\r\nK\xfcche;b\r\nfan;5\x80\r\n";
    let file = read(sheet, &Rights::Unnamed).unwrap();
    assert_eq!((file.entries.len(), file.refusals.len()), (1, 2));
    for refusal in &file.refusals {
        assert!(
            refusal.why.contains("save the file as UTF-8"),
            "{refusal:?}"
        );
    }
    let json = b"[{\"username\": \"K\xfcche\"}]";
    let error = read(json, &Rights::Unnamed).unwrap_err().to_string();
    assert!(error.contains("save the file as UTF-8"), "{error}");
}

#[test]
fn one_damaged_line_does_not_change_the_encoding_of_the_others() {
    let file = read(b"username,password\na,\xc3\xa4\nb,\xe4", &Rights::Unnamed).unwrap();
    assert_eq!(password_of(&file.entries[0]), "ä");
    assert!(file.refusals[0].why.contains("not in UTF-8"));
}

#[test]
fn a_file_that_cannot_be_understood_is_refused_whole() {
    for (text, says) in [
        ("a,secret", "`username,password`"),
        ("name,password\na,b", "line 1 has no column `username`"),
        ("Pumps\nuser;pin\na;b", "line 2 has no column `password`"),
        ("username,password\n", "no row"),
        ("user,username,password\na,b,c", "two columns"),
        ("// pumps\n{\"credentials\": []}", "line 1 column 1"),
        ("PK\x03\x04", "as CSV"),
    ] {
        let error = read(text.as_bytes(), &Rights::Unnamed)
            .unwrap_err()
            .to_string();
        assert!(error.contains(says), "{error}");
    }
}
