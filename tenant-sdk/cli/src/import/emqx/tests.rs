use clap::Parser as _;

use super::*;

/// `secret` and this salt, with SHA-256: the salt behind the password, and in front of it.
const SALT: &str = "de1024f462fb83910fd13151bd4bd235";
const SUFFIX: &str = "a5c52fc9480d25f6b0c16e9e61162141296d951188eecac068e9f70cd61a3de7";
const PREFIX: &str = "ef0a1e6d93ba7bdbc7c749a6062377c4d8c7a928fe458a3395a667ecf8f9afcc";
const PBKDF2: &str = "ae4c96fadce9b7c5846029b6d11a3930f6dbc4fa43164a31f7f13d961a432672";

#[derive(clap::Parser)]
struct Line {
    #[command(flatten)]
    options: Options,
}

fn try_read(text: &str, options: &str) -> anyhow::Result<Found> {
    let line = Line::parse_from(format!("x {options}").split_whitespace());
    let mut found = super::read(text.as_bytes(), &line.options)?;
    line.options.test(&mut found)?;
    Ok(found)
}

fn read(text: &str, options: &str) -> (Vec<Device>, Vec<Remark>) {
    let found = try_read(text, options).unwrap();
    (found.devices, found.remarks)
}

fn refusal(text: &str, options: &str) -> String {
    format!("{:#}", try_read(text, options).unwrap_err())
}

fn matches(device: &Device, password: &str) -> bool {
    match &device.password {
        Password::Hash(hash) => password_matches(hash, password.as_bytes()),
        Password::Plain(plain) => plain == password,
        Password::None => false,
    }
}

#[test]
fn users_keep_their_passwords() {
    let csv =
        |hash: &str| format!("user_id,password_hash,salt,is_superuser\na,{hash},{SALT},true\n");
    let bcrypt = "$2b$04$LBxBotXOKogmTmGMEgmgMORPwvTrze4BvRrlZPPRcS9LQWTbDW80W";
    for (text, options, password) in [
        (csv(SUFFIX), "", "secret"),
        (csv(&SUFFIX.to_uppercase()), "", "secret"),
        (csv(PREFIX), "", "secret"),
        (csv(SUFFIX), "--salt-position suffix", "secret"),
        (csv(PREFIX), "--salt-position prefix", "secret"),
        (
            csv(PBKDF2),
            "--algorithm pbkdf2-sha256 --iterations 10",
            "secret",
        ),
        (csv(bcrypt), "", "correct horse"),
        ("user_id,password\na,secret".into(), "", "secret"),
        (
            format!(
                r#"[{{"user_id":"a","password_hash":"{SUFFIX}","salt":"{SALT}","is_superuser":true}}]"#
            ),
            "",
            "secret",
        ),
        (
            r#"[{"user_id":"a","password":"secret","is_superuser":"false"}]"#.into(),
            "",
            "secret",
        ),
    ] {
        let (devices, remarks) = read(&text, options);
        assert_eq!(remarks, [], "{text}");
        assert_eq!(devices[0].username.as_str(), "a");
        assert!(matches(&devices[0], password), "{text}");
        assert!(!matches(&devices[0], "other"));
        let is_superuser = text.contains("true");
        assert_eq!(
            devices[0].rights == Rights::Everything,
            is_superuser,
            "{text}"
        );
    }
}

#[test]
fn files_of_spreadsheets_are_read() {
    let text = format!(
        "Devices of 2027;;;\n;;;\nUser ID;Password_Hash; Salt ;Is_SuperUser\n\"a\"; {SUFFIX} ;{SALT};TRUE\n;;;\nb;{SUFFIX};{SALT};FALSE\n"
    );
    for separator in [";", ",", "\t"] {
        let (devices, remarks) = read(&text.replace(';', separator), "");
        assert_eq!(remarks, []);
        let found: Vec<_> = devices
            .iter()
            .map(|device| (device.username.as_str(), device.location))
            .collect();
        assert_eq!(found, [("a", Location::Line(4)), ("b", Location::Line(6))]);
        assert!(matches(&devices[1], "secret"));
    }
}

#[test]
fn tables_are_read_as_psql_and_mysql_write_them() {
    let tables = [
        "username,password_hash,salt,is_superuser,created\na,HASH,SALT,f,\nb,HASH,SALT,t,\n",
        "username|password_hash|salt|is_superuser\na|HASH|SALT|f\nb|HASH|SALT|t\n(2 rows)\n",
        " username | password_hash | salt | is_superuser \n----------+------+----+---\n a | HASH | SALT | \n b | HASH | SALT | t\n(2 Zeilen)\n\n",
        "username\tpassword_hash\tsalt\tis_superuser\na\tHASH\tSALT\t\\N\nb\tHASH\tSALT\tt\n",
        "username\tpassword\tsalt\tis_superuser\na\tHASH\tSALT\tNULL\nb\tHASH\tSALT\t1\n",
        "+--+--+\n| username | password_hash | salt | superuser |\n+--+--+\n| a | HASH | SALT | no |\n| b | HASH | SALT | Yes |\n+--+--+\n2 rows in set (0.00 sec)\n",
    ];
    for table in tables {
        let (devices, remarks) = read(&table.replace("HASH", SUFFIX).replace("SALT", SALT), "");
        assert_eq!(remarks, [], "{table}");
        let found = devices
            .iter()
            .map(|one| (one.username.as_str(), &one.rights));
        let expected = [("a", &Rights::Unnamed), ("b", &Rights::Everything)];
        assert_eq!(Vec::from_iter(found), expected, "{table}");
        assert!(devices.iter().all(|one| matches(one, "secret")), "{table}");
    }
    let (devices, remarks) = read("username\tpassword\na\tNULL\nb\tx\\\\y\n", "");
    assert!(devices.is_empty() && remarks[1].text.contains("one backslash or two"));
}

#[test]
fn a_hash_does_not_become_the_password() {
    let text = format!("username,password\na,{SUFFIX}\n");
    assert!(refusal(&text, "").contains("name the column `password_hash`"));
    let (devices, _) = read(&text, &format!("--test-user a --test-password {SUFFIX}"));
    assert!(matches(&devices[0], SUFFIX));
}

#[test]
fn a_banned_user_of_version_4_is_left_out() {
    let text = r#"{"blacklist": [{"who": {"username": "a"}}, {"who": {"peerhost": "192.0.2.1"}}],
        "auth_mnesia": [{"login": "a", "password": "e5e9fa1ba31ecd1ae84f75caaa474f3a663f05f4"}]}"#;
    let (devices, remarks) = read(text, "");
    assert_eq!((devices.len(), remarks.len()), (0, 2));
    assert!(remarks.iter().all(|remark| remark.is_loss));
}

#[test]
fn what_cannot_be_imported_is_named_and_the_rest_is_imported() {
    let text = format!(
        "user_id,password_hash,salt,is_superuser\n\
         a\u{202e}b,{SUFFIX},{SALT},false\n\
         short,abcd,{SALT},false\n\
         odd,xyz,{SALT},false\n\
         none,,,false\n\
         ,{SUFFIX},{SALT},false\n\
         maybe,{SUFFIX},{SALT},perhaps\n\
         moved,{SUFFIX},{SALT},false,true\n\
         salt,{SUFFIX},\u{fffd},false\n\
         user_id,password_hash,salt,is_superuser\n\
         Küche 1/+#,{SUFFIX},{SALT},false\n"
    );
    let (devices, remarks) = read(&text, "");
    assert_eq!(devices.len(), 1);
    let expected = [
        (2, "must not contain"),
        (
            3,
            "4 hexadecimal digits, which is not salted-sha256: give --algorithm",
        ),
        (4, "hexadecimal"),
        (5, "neither"),
        (6, "no `user_id`"),
        (7, "true or false"),
        (8, "more fields than the header"),
        (9, "`salt` is not in UTF-8"),
    ];
    assert_eq!(remarks.len(), expected.len(), "{remarks:?}");
    for (remark, (line, says)) in remarks.iter().zip(expected) {
        assert_eq!(remark.location, Location::Line(line));
        assert!(remark.text.contains(says), "{}", remark.text);
    }
    let (_, remarks) = read(r#"[{"user_id":"a"},{"user_id":7,"password":"x"}]"#, "");
    assert_eq!(remarks.len(), 1);
    assert_eq!(remarks[0].location, Location::Entry(1));
}

#[test]
fn a_file_of_another_kind_is_refused() {
    for (text, says) in [
        ("", "header"),
        ("a,b,c\n1,2,3", "user_id"),
        ("user_id,password\n", "contains no users"),
        ("[]", "contains no users"),
        ("{\"data\":[]}", "list of objects"),
        ("[1]", "list of objects"),
    ] {
        let refusal = refusal(text, "");
        assert!(refusal.contains(says), "{text}: {refusal}");
    }
}

#[test]
fn a_password_in_json_keeps_its_spaces() {
    let (devices, _) = read(r#"[{"user_id":"a","password":" secret "}]"#, "");
    assert!(matches(&devices[0], " secret "));
}

#[test]
fn a_known_password_shows_wrong_options_before_anything_is_imported() {
    let text = format!("user_id,password_hash,salt\na,{PBKDF2},{SALT}\n");
    assert!(try_read(&text, "").unwrap().has_untested_hashes);
    let test = "--test-user a --test-password secret";
    assert!(refusal(&text, test).contains("compare --algorithm"));
    let right = format!("{test} --algorithm pbkdf2-sha256 --iterations 10");
    assert!(!try_read(&text, &right).unwrap().has_untested_hashes);
    assert!(refusal(&text, "--test-user b --test-password x").contains("not among the users"));
}

#[test]
fn namespaces_are_not_mixed_in_one_tenant() {
    let text = "user_id,password,namespace\na,one,east\na,two,west\nb,three,\n";
    let said = refusal(text, "");
    assert!(
        said.contains(r#""east", "global", "west""#) && said.contains("--namespace"),
        "{said}"
    );
    assert!(refusal(text, "--namespace north").contains("no user is in"));
    for (namespace, password) in [("east", "one"), ("west", "two"), ("global", "three")] {
        let (devices, remarks) = read(text, &format!("--namespace {namespace}"));
        assert!(devices.len() == 1 && matches(&devices[0], password));
        assert!(remarks[0].text.ends_with("skipped: 2"), "{remarks:?}");
    }
}

#[test]
fn no_column_is_passed_over_in_silence() {
    let (devices, remarks) = read("user_id,password,namespace,room\na,one,east,7\n", "");
    assert_eq!((devices.len(), remarks.len()), (1, 2));
    assert!(remarks[0].text.contains("room") && remarks[1].text.contains("east"));
}

#[test]
fn the_export_of_version_4_is_read() {
    // `secret`, with the salt FF 00 9C 21 or with none.
    let text = r#"{"version": "4.4",
        "users": [{"username": "admin", "password": "AAAA", "tags": "administrator"}],
        "auth_mnesia": [
            {"login": "sha256", "type": "username", "created_at": 1,
             "password": "/wCcITI2M2U0OGFhZjQ2MzE5MmMyYjQ4OWJkZTVhYjZiNzI2OGEyNzNjOGRhYmI3MGUwOWYzYWNlNjIzZDgyOGE3MjI="},
            {"login": "unsalted", "password": "e5e9fa1ba31ecd1ae84f75caaa474f3a663f05f4"},
            {"login": "plain", "type": "username", "password": "c2VjcmV0"},
            {"login": "pump", "type": "clientid", "password": "/wCcITNhZjQ1ODU3NGU2Y2UyMDNkZjZhODQyNGE5ZDNkM2U3"}],
        "auth_username": [{"username": "md5", "password": "/wCcITNhZjQ1ODU3NGU2Y2UyMDNkZjZhODQyNGE5ZDNkM2U3"}],
        "acl_mnesia": [{"type": "all", "topic": "a", "action": "pub", "access": "deny"}]}"#;
    let found = try_read(text, "").unwrap();
    let names: Vec<_> = found
        .devices
        .iter()
        .map(|one| one.username.as_str())
        .collect();
    assert_eq!(names, ["sha256", "unsalted", "md5"]);
    assert!(
        found
            .devices
            .iter()
            .all(|one| matches(one, "secret") && !matches(one, "other"))
    );
    let expected = [
        "is not an md5",
        "by its client ID",
        "--policy replaces them",
    ];
    assert_eq!(found.remarks.len(), expected.len(), "{:?}", found.remarks);
    for (remark, says) in found.remarks.iter().zip(expected) {
        assert!(remark.is_loss && remark.text.contains(says), "{remark:?}");
    }
}

#[test]
fn a_salt_that_is_no_text_is_given_in_base64() {
    let text = r#"[{"user_id": "a", "password_hash": "3af458574e6ce203df6a8424a9d3d3e7", "salt_base64": "/wCcIQ=="}]"#;
    assert!(matches(&read(text, "--algorithm md5").0[0], "secret"));
}

#[test]
fn names_and_salts_in_windows_1252_are_refused_with_the_cause() {
    let file = [
        b"user_id;password;salt;password_hash\nK\xfcche;5\x80\nb;;\xfc;",
        SUFFIX.as_bytes(),
    ]
    .concat();
    let found = super::read(&file, &Line::parse_from(["x"]).options).unwrap();
    assert_eq!((found.devices.len(), found.remarks.len()), (0, 2));
    for remark in &found.remarks {
        assert!(
            remark.is_loss && remark.text.contains("save the file as UTF-8"),
            "{remark:?}"
        );
    }
}
