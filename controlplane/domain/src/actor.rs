//! Who makes a request.

use std::fmt;
use std::str::FromStr;

use tessera_tenancy::{ApiKeyId, IdParseError, UserId};

/// Who makes a request. Its text is that of its id.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Actor {
    /// A program, with this API key.
    Key(ApiKeyId),
    /// A person who has signed in.
    User(UserId),
}

impl Actor {
    /// The bytes of its id. Ids are random, so no key has those of a user.
    pub const fn as_bytes(&self) -> &[u8; 16] {
        match self {
            Self::Key(id) => id.as_bytes(),
            Self::User(id) => id.as_bytes(),
        }
    }
}

impl fmt::Display for Actor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Key(id) => fmt::Display::fmt(id, f),
            Self::User(id) => fmt::Display::fmt(id, f),
        }
    }
}

impl FromStr for Actor {
    type Err = IdParseError;

    fn from_str(text: &str) -> Result<Self, IdParseError> {
        let user = text.parse().map(Self::User);
        user.or_else(|_| text.parse().map(Self::Key))
    }
}
