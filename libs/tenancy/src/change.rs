//! What the control plane pushes to nodes, and how a frame is signed.
//!
//! A node asks for the stream after its revision, with a nonce. What comes is one line a frame:
//! 64 hexadecimal digits of HMAC-SHA256 over the JSON that follows, a space, the JSON, a line feed.
//! The envelope carries the nonce and a dense number, so that no frame of another stream, nor an
//! older or reordered one, is accepted.
//!
//! ```text
//! Hello ─┬─> SnapshotBegin ─> Changes… ─> SnapshotEnd ─┐
//!        └──────────────────────────────────────────────┴─> (Changes | Heartbeat)…
//! ```

mod frame_key;
mod frame_members;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::history::{ChangeId, Revision, TimelineId};
use crate::ids::{CredentialId, ObjectId, OrganizationId, TenantId};
use crate::limits::LimitValues;
use crate::login::{CertificateFingerprint, PasswordHash, ScramKeys};
use crate::names::{DeviceUsername, PlanSlug, TenantSlug};
use crate::object::TenantObject;
use crate::policy::{NamedValues, Policy};
use crate::precedence::Precedence;
use crate::secret::{KeyId, SecretDigest};
use crate::settings::SettingValues;
pub use frame_key::{FrameKey, FrameOpenError, SignedFrame};
use frame_members::FrameMembers;

/// What a tenant may do now.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TenantStatus {
    /// Serves devices.
    Active,
    /// Refuses and disconnects them; keeps what it has.
    Suspended,
}

/// A tenant, as the data plane needs it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TenantRecord {
    /// Its name in SNI and user names.
    pub slug: TenantSlug,
    /// What it may do now.
    pub status: TenantStatus,
    /// The plan that reasons name.
    pub plan: PlanSlug,
    /// The effective limits: the override where there is one, else the plan's.
    pub limits: LimitValues,
    /// How it behaves: see [`SettingValues::for_nodes`].
    #[serde(default, skip_serializing_if = "SettingValues::is_empty")]
    pub settings: SettingValues,
    /// It is suspended only until it has become spread, or is restored.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_converting: bool,
    /// See [`Payer`](crate::Payer). Never set below [`ClusterLevel::FAIR_ORGANIZATIONS`](crate::ClusterLevel::FAIR_ORGANIZATIONS).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub organization: Option<OrganizationId>,
}

/// A device credential, as the data plane needs it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CredentialRecord {
    /// Its user name inside the tenant.
    pub username: DeviceUsername,
    /// Its live secrets: at most [`CredentialRecord::SECRETS_MAX`].
    pub secrets: Vec<CredentialSecret>,
    /// What its principal may do.
    pub policy: Policy,
    /// Passwords that were chosen or imported: at most [`CredentialRecord::PASSWORDS_MAX`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub passwords: Vec<PasswordHash>,
    /// Client certificates that are accepted: at most [`CredentialRecord::CERTIFICATES_MAX`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub certificates: Vec<CertificateFingerprint>,
    /// Of those certificates that have one.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub precedences: BTreeMap<CertificateFingerprint, Precedence>,
    /// An [integration](crate::integration) manages it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub integration: bool,
    /// What `{label.NAME}` stands for.
    #[serde(default, skip_serializing_if = "NamedValues::is_empty")]
    pub labels: NamedValues,
}

impl CredentialRecord {
    /// Live secrets of one credential: two, so that rotating one disconnects nobody.
    pub const SECRETS_MAX: usize = 2;
    /// Passwords of one credential, for the same reason.
    pub const PASSWORDS_MAX: usize = 2;
    /// Client certificates of one credential, for the same reason.
    pub const CERTIFICATES_MAX: usize = 2;

    /// A credential with which nobody can log in yet.
    pub const fn new(username: DeviceUsername, policy: Policy) -> Self {
        Self {
            username,
            secrets: Vec::new(),
            policy,
            passwords: Vec::new(),
            certificates: Vec::new(),
            precedences: BTreeMap::new(),
            integration: false,
            labels: NamedValues::new(),
        }
    }

    /// Whether a device can log in with it alone.
    pub const fn has_secret(&self) -> bool {
        !(self.secrets.is_empty() && self.passwords.is_empty() && self.certificates.is_empty())
    }

    /// Whether a device that proves its user name through this `login` gets its policy and labels.
    ///
    /// The tenant gives out the names in certificates, but the users of an issuer or webhook may choose theirs. So these get
    /// nothing of a credential that is a login itself. A policy that allows everything is never passed on, and neither is a
    /// policy that would replace the bound on the statements in tokens.
    pub const fn decides_for(&self, login: &TenantObject) -> bool {
        let is_trusted = match login {
            TenantObject::CertificateAuthority(_) => true,
            TenantObject::TokenIssuer(issuer) => {
                issuer.policy_claim.is_none() && !self.has_secret()
            }
            TenantObject::LoginWebhook(_) => !self.has_secret(),
            TenantObject::Policy(_)
            | TenantObject::EventWebhook(_)
            | TenantObject::Ban(_)
            | TenantObject::CustomDomain(_) => false,
        };
        is_trusted && !self.integration && !matches!(self.policy, Policy::AllowAll)
    }
}

/// One live secret of a credential, at rest.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CredentialSecret {
    /// The public part.
    pub key_id: KeyId,
    /// HMAC-SHA256 of the whole text under the server key.
    pub digest: SecretDigest,
    /// For SCRAM-SHA-256. Secrets from before it was offered have none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scram: Option<ScramKeys>,
}

/// One change of one tenant, whole: applying it twice is applying it once.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Change<Body = ChangeBody> {
    /// Its number. In a snapshot: the snapshot's.
    pub revision: Revision,
    /// Whose it is.
    pub tenant: TenantId,
    /// What it says.
    pub body: Body,
}

/// What a change says.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum ChangeBody {
    /// The tenant is now this.
    Tenant(TenantRecord),
    /// The tenant was deleted with all its credentials.
    TenantRemoved,
    /// The credential is now this.
    Credential {
        /// Which one.
        id: CredentialId,
        /// What it is.
        record: CredentialRecord,
    },
    /// The credential was deleted. The messages that its devices left are still delivered if `former` allows it.
    CredentialRemoved {
        /// Which one.
        id: CredentialId,
        /// Its last record without secrets, whose policy decides on its messages from now on. Absent if all may be
        /// delivered; then a snapshot does not name the credential.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        former: Option<CredentialRecord>,
    },
    /// The object is now this.
    Object {
        /// Which one.
        id: ObjectId,
        /// What it is.
        object: TenantObject,
    },
    /// The object was deleted.
    ObjectRemoved {
        /// Which one.
        id: ObjectId,
    },
}

/// One message of a push stream.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(
    tag = "frame",
    rename_all = "snake_case",
    try_from = "FrameMembers<Body>"
)]
pub enum Frame<Body = ChangeBody> {
    /// Opens every stream.
    Hello {
        /// The history that the revisions below belong to.
        timeline: TimelineId,
        /// The newest committed revision.
        head: Revision,
    },
    /// What follows, up to the end, is the whole configuration at this revision.
    SnapshotBegin {
        /// The revision of all that follows.
        revision: Revision,
        /// The node has applied changes that the database does not have: it was restored, or another
        /// server took its place.
        #[serde(skip_serializing_if = "is_false")]
        other_history: bool,
        /// An operator said that this database is right although it has no tenant.
        #[serde(skip_serializing_if = "is_false")]
        empty_allowed: bool,
    },
    /// Changes in ascending revision; inside a snapshot, in any order.
    Changes {
        /// At most [`Frame::CHANGES_MAX`].
        changes: Vec<Change<Body>>,
        /// The id of the last one; none inside a snapshot.
        #[serde(skip_serializing_if = "Option::is_none")]
        last: Option<ChangeId>,
    },
    /// The snapshot is complete: what it did not name does not exist any more.
    SnapshotEnd {
        /// The same revision as at its begin.
        revision: Revision,
        /// The id of the change with that revision.
        #[serde(skip_serializing_if = "Option::is_none")]
        last: Option<ChangeId>,
    },
    /// There is no change; the connection works.
    Heartbeat {
        /// The newest committed revision.
        head: Revision,
    },
}

impl Frame {
    /// Changes in one frame.
    pub const CHANGES_MAX: usize = 256;
    /// Bytes of one line, its signature and line feed included.
    pub const LINE_BYTES_MAX: usize = 1 << 20;
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde hands it in so")]
const fn is_false(flag: &bool) -> bool {
    !*flag
}

/// A frame with what ties it to its stream.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PushEnvelope<Body = ChangeBody> {
    /// The nonce that the node asked with.
    pub nonce: String,
    /// 0, 1, 2, … in this stream.
    pub number: u64,
    /// The message.
    pub frame: Frame<Body>,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::registry::choices::{QueueOverflow, SharedSubscriptionStrategy};
    use crate::registry::{LimitCode, TenantSettings};

    pub(super) fn envelope() -> PushEnvelope {
        let change = Change {
            revision: Revision(7),
            tenant: TenantId::from_bytes([1; 16]),
            body: ChangeBody::Tenant(TenantRecord {
                slug: "acme".parse().unwrap(),
                status: TenantStatus::Active,
                plan: "free".parse().unwrap(),
                limits: LimitValues::UNSET
                    .with(LimitCode::Connections, Some(100))
                    .with(LimitCode::PublishesPerSecond, Some(100)),
                settings: SettingValues::default(),
                is_converting: false,
                organization: None,
            }),
        };
        PushEnvelope {
            nonce: "n".into(),
            number: 3,
            frame: Frame::Changes {
                changes: vec![change],
                last: None,
            },
        }
    }

    #[test]
    fn the_wire_form_is_golden() {
        let json = serde_json::to_string(&envelope()).unwrap();
        let golden = concat!(
            r#"{"nonce":"n","number":3,"frame":{"frame":"changes","changes":[{"revision":7,"#,
            r#""tenant":"ten_0105083g40r4g20g0r40g20g3082","body":{"kind":"tenant","slug":"acme","#,
            r#""status":"active","plan":"free","limits":{"connections":100,"publishes_per_second":100}}}]}}"#
        );
        let tenant = TenantId::from_bytes([1; 16]).to_string();
        assert_eq!(
            json,
            golden.replace("ten_0105083g40r4g20g0r40g20g3082", &tenant)
        );
    }

    #[test]
    fn a_removed_credential_is_golden_with_and_without_what_its_messages_are_judged_by() {
        let id = CredentialId::from_bytes([5; 16]);
        let plain = format!(r#"{{"kind":"credential_removed","id":"{id}"}}"#);
        let judged = plain.replace(
            '}',
            r#","former":{"username":"s-7","secrets":[],"policy":{"statements":[]}}}"#,
        );
        let nothing = Policy::Statements(Vec::new().try_into().unwrap());
        let former = CredentialRecord::new("s-7".parse().unwrap(), nothing);
        for (former, golden) in [(None, plain), (Some(former), judged)] {
            let body = ChangeBody::CredentialRemoved { id, former };
            assert_eq!(serde_json::to_string(&body).unwrap(), golden);
            assert_eq!(serde_json::from_str::<ChangeBody>(&golden).unwrap(), body);
        }
    }

    #[test]
    fn labels_are_golden() {
        let golden =
            r#"{"username":"s-7","secrets":[],"policy":"allow_all","labels":{"site":"berlin"}}"#;
        let record: CredentialRecord = serde_json::from_str(golden).unwrap();
        assert_eq!(record.labels["site"], "berlin");
        assert_eq!(serde_json::to_string(&record).unwrap(), golden);
    }

    #[test]
    fn objects_are_golden() {
        let id = ObjectId::from_bytes([5; 16]);
        let object = TenantObject::Policy(crate::object::SharedPolicy {
            name: "main".parse().unwrap(),
            statements: crate::policy::Statements::default(),
        });
        let object_json = r#"{"type":"policy","name":"main","statements":[]}"#;
        for (body, golden) in [
            (
                ChangeBody::Object { id, object },
                format!(r#"{{"kind":"object","id":"{id}","object":{object_json}}}"#),
            ),
            (
                ChangeBody::ObjectRemoved { id },
                format!(r#"{{"kind":"object_removed","id":"{id}"}}"#),
            ),
        ] {
            assert_eq!(serde_json::to_string(&body).unwrap(), golden);
            assert_eq!(serde_json::from_str::<ChangeBody>(&golden).unwrap(), body);
        }
    }

    #[test]
    fn what_a_frame_says_of_history_is_golden_and_may_be_missing() {
        let last = Some(ChangeId::from_bytes([0xab; 16]));
        let id = "ab".repeat(16);
        let revision = Revision(7);
        let begin = |other_history, empty_allowed| Frame::SnapshotBegin {
            revision,
            other_history,
            empty_allowed,
        };
        let changes = |last| Frame::Changes {
            changes: Vec::new(),
            last,
        };
        let cases = [
            (begin(false, false), r#"{"frame":"snapshot_begin","revision":7}"#.to_owned()),
            (
                begin(true, true),
                r#"{"frame":"snapshot_begin","revision":7,"other_history":true,"empty_allowed":true}"#
                    .to_owned(),
            ),
            (changes(None), r#"{"frame":"changes","changes":[]}"#.to_owned()),
            (changes(last), format!(r#"{{"frame":"changes","changes":[],"last":"{id}"}}"#)),
            (
                Frame::SnapshotEnd { revision, last },
                format!(r#"{{"frame":"snapshot_end","revision":7,"last":"{id}"}}"#),
            ),
        ];
        for (frame, golden) in cases {
            assert_eq!(serde_json::to_string(&frame).unwrap(), golden);
            assert_eq!(serde_json::from_str::<Frame>(&golden).unwrap(), frame);
        }
    }

    #[test]
    fn settings_are_golden_and_a_record_without_them_has_the_defaults() {
        let before = concat!(
            r#"{"kind":"tenant","slug":"acme","status":"active","plan":"free","#,
            r#""limits":{"connections":100,"publishes_per_second":100}}"#
        );
        let ChangeBody::Tenant(record) = serde_json::from_str(before).unwrap() else {
            panic!("a tenant was written")
        };
        assert!(record.settings.is_empty());
        let settings = TenantSettings {
            shared_subscription_strategy: SharedSubscriptionStrategy::Sticky,
            queue_overflow: QueueOverflow::RefusePublisher,
            ..TenantSettings::default()
        };
        let body = ChangeBody::Tenant(TenantRecord {
            settings: settings.into(),
            ..record
        });
        let settings = concat!(
            r#","settings":{"shared_subscription_strategy":"sticky","#,
            r#""queue_overflow":"refuse_publisher"}}"#
        );
        let golden = before.strip_suffix('}').unwrap().to_owned() + settings;
        assert_eq!(serde_json::to_string(&body).unwrap(), golden);
        assert_eq!(serde_json::from_str::<ChangeBody>(&golden).unwrap(), body);
    }
}
