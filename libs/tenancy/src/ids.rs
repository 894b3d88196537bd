//! Typed ids: 128 random bits behind a prefix (`ten_…`), and the numbers that name nodes.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::base32;
use crate::names::DeviceUsername;

/// The text is not an id of the kind that was asked for.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("not a valid id: expected `{prefix}` followed by 26 characters of Crockford base32")]
pub struct IdParseError {
    prefix: &'static str,
}

macro_rules! typed_id {
    ($(#[$doc:meta])* $name:ident, $prefix:literal) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub struct $name([u8; 16]);

        impl $name {
            /// What its text starts with.
            pub const PREFIX: &'static str = $prefix;

            /// The id that these 16 bytes are. A new id takes them from a random source.
            pub const fn from_bytes(bytes: [u8; 16]) -> Self {
                Self(bytes)
            }

            /// The 16 bytes, as they stand in keys.
            pub const fn as_bytes(&self) -> &[u8; 16] {
                &self.0
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, concat!($prefix, "{}"), base32::encode(self.0))
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                fmt::Display::fmt(self, f)
            }
        }

        impl FromStr for $name {
            type Err = IdParseError;

            fn from_str(text: &str) -> Result<Self, IdParseError> {
                text.strip_prefix($prefix)
                    .and_then(base32::decode)
                    .map(Self)
                    .ok_or(IdParseError { prefix: $prefix })
            }
        }

        impl Serialize for $name {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.collect_str(self)
            }
        }

        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                let text = String::deserialize(deserializer)?;
                text.parse().map_err(serde::de::Error::custom)
            }
        }
    };
}

typed_id! {
    /// A tenant: one MQTT namespace. The first component of every stored key; random, so that
    /// key ranges cut by its first byte are even.
    TenantId, "ten_"
}
typed_id! {
    /// An organization: the customer that owns tenants.
    OrganizationId, "org_"
}
typed_id! {
    /// A device credential.
    CredentialId, "crd_"
}
typed_id! {
    /// A shared policy, token issuer, certificate authority or webhook of a tenant.
    ObjectId, "obj_"
}
typed_id! {
    /// An API key for the REST API.
    ApiKeyId, "key_"
}
typed_id! {
    /// The time from a user's sign-in to its end.
    UserSessionId, "ses_"
}
typed_id! {
    /// A link that can be used once, such as an invitation.
    LinkId, "lnk_"
}
typed_id! {
    /// A user: a person who signs in to the REST API.
    UserId, "usr_"
}
typed_id! {
    /// Work that continues after its request was answered.
    OperationId, "op_"
}
typed_id! {
    /// A request of the control plane to nodes.
    NodeRequestId, "que_"
}
typed_id! {
    /// A backup.
    BackupId, "bak_"
}
typed_id! {
    /// One attempt to restore a tenant through one node.
    AttemptId, "att_"
}
typed_id! {
    /// The identity behind a credential. Each client identifier belongs to one principal.
    PrincipalId, "prn_"
}
typed_id! {
    /// A cluster, made once by its initialisation.
    ClusterId, "clu_"
}
typed_id! {
    /// A process of a node, as the source of metered usage. It is random, so a copy of a data folder gets another one.
    MeterSourceId, "src_"
}

impl From<CredentialId> for PrincipalId {
    /// A credential acts as the principal of the same bits; rotating its secret keeps it.
    fn from(credential: CredentialId) -> Self {
        Self(credential.0)
    }
}

// A stored session has only the id of its principal. To say whose it was also after that login was deleted, the id ends
// with a part of the user name's digest:
//
//   credential:       random (6)          · digest[2..12]
//   no credential:    object's id (4)     · digest[0..12]

/// Bytes of a principal that say which object names it.
const OBJECT_LEN: usize = 4;
/// Bytes of a credential's id that are random.
const RANDOM_LEN: usize = 6;

impl CredentialId {
    /// The id of a new credential with this user name.
    pub fn new(random: [u8; RANDOM_LEN], username: &DeviceUsername) -> Self {
        Self(ending_with(&random, username))
    }
}

impl PrincipalId {
    /// The writer of all messages that are published through the REST API.
    pub const API: Self = Self(*b"tessera-rest-api");

    /// The principal of a device without a credential, which a token issuer, an authority or a login webhook names.
    pub fn of_object(object: ObjectId, username: &DeviceUsername) -> Self {
        Self(ending_with(&object.0[..OBJECT_LEN], username))
    }

    /// Whether this object names the principal.
    pub fn is_of_object(self, object: ObjectId) -> bool {
        self.0[..OBJECT_LEN] == object.0[..OBJECT_LEN]
    }

    /// Whether the id was made for this user name. Credentials that older versions created have ids that are all
    /// random.
    pub fn has_username(self, username: &DeviceUsername) -> bool {
        self.0 == ending_with(&self.0[..RANDOM_LEN], username)
    }
}

/// An id that begins with `head`, which has at least [`OBJECT_LEN`] bytes.
fn ending_with(head: &[u8], username: &DeviceUsername) -> [u8; 16] {
    let mut id = [0; 16];
    id[OBJECT_LEN..].copy_from_slice(&username.digest()[..16 - OBJECT_LEN]);
    id[..head.len()].copy_from_slice(head);
    id
}

macro_rules! number_id {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        #[serde(transparent)]
        pub struct $name(pub u64);

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                fmt::Display::fmt(&self.0, f)
            }
        }
    };
}

number_id! {
    /// A node: random, on its disk, never used again.
    NodeId
}
number_id! {
    /// One run of a node's process: larger at each start.
    Incarnation
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn an_id_reads_back_from_its_text(bytes: [u8; 16]) {
            let id = TenantId::from_bytes(bytes);
            prop_assert_eq!(id.to_string().parse::<TenantId>(), Ok(id));
        }

        #[test]
        fn ids_sort_as_their_texts(a: [u8; 16], b: [u8; 16]) {
            let (x, y) = (TenantId::from_bytes(a), TenantId::from_bytes(b));
            prop_assert_eq!(x.cmp(&y), x.to_string().cmp(&y.to_string()));
        }
    }

    #[test]
    fn a_principal_says_which_user_name_it_was_made_for() {
        let (name, other) = ("abc".parse().unwrap(), "abd".parse().unwrap());
        let object = ObjectId::from_bytes([7; 16]);
        let issued = PrincipalId::of_object(object, &name);
        // Stored sessions have this form. The digest of `abc` is in FIPS 180-2, B.1.
        let stored = "07070707ba7816bf8f01cfea414140de";
        assert_eq!(crate::encode_hex(issued.as_bytes()), stored);
        assert!(issued.is_of_object(object));
        for principal in [issued, CredentialId::new([9; 6], &name).into()] {
            assert!(principal.has_username(&name) && !principal.has_username(&other));
            assert!(!principal.is_of_object(ObjectId::from_bytes([8; 16])));
        }
    }

    #[test]
    fn an_id_of_another_kind_is_refused() {
        let id = TenantId::from_bytes([7; 16]).to_string();
        assert!(id.parse::<CredentialId>().is_err());
        assert!(
            "ten_zzzzzzzzzzzzzzzzzzzzzzzzzz"
                .parse::<TenantId>()
                .is_err(),
            "130 bits"
        );
        assert!("ten_".parse::<TenantId>().is_err());
    }
}
