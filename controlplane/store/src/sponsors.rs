//! The sponsor of a link or a user session is the API key, or the user of the platform, on whose authority it exists.
//!
//! A sign-in link passes its sponsor on to its session, and a session to the links that are made in it. Foreign keys delete them
//! all with the sponsor.

use tessera_domain::Actor;
use tessera_tenancy::{ApiKeyId, UserId};

use crate::convert::id_bytes;
use crate::error::StoreError;
use crate::store::Tx;

impl Tx {
    /// The name of the key, or the mail address of the user. It is empty if the sponsor has just been deleted.
    pub async fn sponsor_name(&mut self, sponsor: Actor) -> Result<String, StoreError> {
        let query = sqlx::query_scalar!(
            r#"select coalesce((select name from api_keys where api_key_id = $1), (select email from users where user_id = $1), '')
                as "name!""#,
            sponsor.as_bytes()
        );
        Ok(query.fetch_one(&mut *self.sql).await?)
    }

    /// Ends the links and sessions that a user sponsors.
    pub async fn delete_sponsored_by(&mut self, user: UserId) -> Result<(), StoreError> {
        // Links come first: this waits for one that is being used, so the next statement sees its session.
        let links = sqlx::query!(
            "delete from links where sponsor_user_id = $1",
            user.as_bytes()
        );
        self.run(links).await?;
        let sessions = sqlx::query!(
            "delete from user_sessions where sponsor_user_id = $1",
            user.as_bytes()
        );
        self.run(sessions).await.map(drop)
    }
}

/// The values of `sponsor_key_id` and `sponsor_user_id`.
pub(crate) fn to_columns(sponsor: Option<&Actor>) -> (Option<&[u8]>, Option<&[u8]>) {
    match sponsor {
        Some(Actor::Key(id)) => (Some(id.as_bytes().as_slice()), None),
        Some(Actor::User(id)) => (None, Some(id.as_bytes().as_slice())),
        None => (None, None),
    }
}

pub(crate) fn from_columns(
    key: Option<Vec<u8>>,
    user: Option<Vec<u8>>,
) -> Result<Option<Actor>, StoreError> {
    Ok(match (key, user) {
        (Some(id), _) => Some(Actor::Key(ApiKeyId::from_bytes(id_bytes(&id)?))),
        (None, Some(id)) => Some(Actor::User(UserId::from_bytes(id_bytes(&id)?))),
        (None, None) => None,
    })
}
