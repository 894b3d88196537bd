//! Users for tests. They are written straight into the database, because hashing a password takes longer than a request.

use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering};

use reqwest::Method;
use serde_json::{Value, json};
use tessera_domain::second_factor::TotpKey;
use tessera_login_methods::password::hash_password;
use tessera_tenancy::{
    GeneratedSecret, OrganizationId, PasswordHash, SecretKind, ServerKey, UserId,
};

use crate::rig::{Call, Rig, TestResponse};

/// The public URL of the rig.
pub(crate) const ORIGIN: &str = "https://cloud.example.com";
/// The password of every user that the rig makes.
pub(crate) const PASSWORD: &str = "the password of the rig";
/// How the cookie of a user session begins.
pub(crate) const COOKIE_START: &str = "__Host-tessera=";

static PASSWORD_HASH: LazyLock<PasswordHash> =
    LazyLock::new(|| hash_password(PASSWORD.as_bytes(), [7; 16]));
static NUMBERS: AtomicU64 = AtomicU64::new(1);

/// A user who has signed in.
#[derive(Clone)]
pub(crate) struct User {
    pub(crate) id: String,
    pub(crate) email: String,
    /// For [`Call::by`].
    pub(crate) cookie: String,
}

/// What a user keeps of a second factor.
pub(crate) struct Factor {
    pub(crate) secret: String,
    /// The code that has finished the setup.
    pub(crate) first_code: String,
    pub(crate) recovery_codes: Vec<String>,
}

/// What an authenticator app with this key shows now.
pub(crate) fn app_code(secret: &str) -> String {
    let now = time::OffsetDateTime::now_utc()
        .unix_timestamp()
        .unsigned_abs();
    TotpKey::from_base32(secret).unwrap().code_at(now)
}

impl Rig {
    /// Sets up a second factor in a session that has just begun.
    pub(crate) async fn enrol(&self, cookie: &str) -> Factor {
        let post = |step: &str, body: Value| {
            self.call(Method::POST, &format!("/v1/me/second-factor/{step}"))
                .by(cookie)
                .json(&body)
        };
        let secret = post("setup", json!({})).expect(200).await.field("/secret");
        let first_code = app_code(&secret);
        let enabled = post("enable", json!({"second_factor_code": first_code}))
            .expect(200)
            .await;
        let recovery_codes = serde_json::from_str(&enabled.field("/recovery_codes")).unwrap();
        Factor {
            secret,
            first_code,
            recovery_codes,
        }
    }

    /// A code that is accepted, as if the user had waited for the app to show another.
    pub(crate) async fn next_code(&self, secret: &str) -> String {
        self.execute("update second_factors set last_step = last_step - 1")
            .await;
        app_code(secret)
    }

    /// A user with a verified address, and without any role.
    pub(crate) async fn user(&self, email: &str) -> User {
        self.insert_user(email, None).await
    }

    /// A new user with a role of the platform.
    pub(crate) async fn platform_user(&self, role: &str) -> User {
        self.insert_user(&new_address(role), Some(role)).await
    }

    /// A new user with a role in the organization of this slug or id.
    pub(crate) async fn member(&self, organization: &str, role: &str) -> User {
        let user = self.user(&new_address(role)).await;
        self.add_member(organization, &user, role).await;
        user
    }

    pub(crate) async fn add_member(&self, organization: &str, user: &User, role: &str) {
        let id = organization.parse::<OrganizationId>().ok();
        let insert = sqlx::query(
            "insert into members (organization_id, user_id, role) select organization_id, user_id, $4
            from organizations, users where (slug = $1 or organization_id = $2) and email = $3",
        );
        let insert = insert
            .bind(organization)
            .bind(id.map(|id| id.as_bytes().to_vec()))
            .bind(&user.email)
            .bind(role);
        let done = insert.execute(&mut self.database.owner().await).await;
        assert_eq!(done.unwrap().rows_affected(), 1, "{organization}");
    }

    /// The cookie of a further session of a user.
    pub(crate) async fn another_session(&self, email: &str) -> String {
        let secret = GeneratedSecret::from_random(SecretKind::UserSession, unique_bytes());
        let digest = ServerKey::from_bytes([0x22; 32]).digest(secret.expose().as_bytes());
        let insert = sqlx::query(
            "insert into user_sessions (user_session_id, user_id, key_id, digest, address, user_agent, expires_at)
            select $1, user_id, $2, $3, '192.0.2.1', 'rig', now() + interval '12 hours' from users where email = $4",
        );
        let insert = insert
            .bind(unique_bytes::<16>())
            .bind(secret.key_id().to_string())
            .bind(digest.as_bytes())
            .bind(email);
        insert
            .execute(&mut self.database.owner().await)
            .await
            .unwrap();
        format!("{COOKIE_START}{}", secret.expose())
    }

    /// A POST of somebody who has not signed in.
    pub(crate) fn visit(&self, path: &str, body: &Value) -> Call {
        self.call(Method::POST, path)
            .header("origin", ORIGIN)
            .json(body)
    }

    async fn insert_user(&self, email: &str, platform_role: Option<&str>) -> User {
        let id = UserId::from_bytes(unique_bytes());
        let insert = sqlx::query(
            "insert into users (user_id, email, is_email_verified, name, password_hash, platform_role)
            values ($1, $2, true, split_part($2, '@', 1), $3, $4)",
        );
        let insert = insert
            .bind(id.as_bytes())
            .bind(email)
            .bind(PASSWORD_HASH.as_str())
            .bind(platform_role);
        insert
            .execute(&mut self.database.owner().await)
            .await
            .unwrap();
        User {
            id: id.to_string(),
            email: email.to_owned(),
            cookie: self.another_session(email).await,
        }
    }
}

impl TestResponse {
    /// The cookie of the session that this response opens, for [`Call::by`].
    pub(crate) fn cookie(&self) -> String {
        let lines = self.headers.get_all("set-cookie").iter();
        let mut pairs = lines.filter_map(|line| line.to_str().unwrap().split(';').next());
        pairs
            .find(|pair| pair.starts_with(COOKIE_START))
            .unwrap()
            .to_owned()
    }
}

fn new_address(role: &str) -> String {
    format!(
        "{role}-{}@example.com",
        NUMBERS.fetch_add(1, Ordering::Relaxed)
    )
}

/// They differ in the first six, of which a key id is made.
fn unique_bytes<const LEN: usize>() -> [u8; LEN] {
    let mut bytes = [0x5a; LEN];
    bytes[..6].copy_from_slice(&NUMBERS.fetch_add(1, Ordering::Relaxed).to_be_bytes()[2..]);
    bytes
}
