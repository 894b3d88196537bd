//! Numbers the frames of one stream, ties them to it, and signs them.

use tessera_tenancy::{Change, ChangeId, EncodedBody, Frame, FrameKey, PushEnvelope, SignedFrame};

/// Seals the frames of one stream.
#[derive(Debug)]
pub struct StreamSealer {
    key: FrameKey,
    nonce: String,
    number: u64,
}

impl StreamSealer {
    /// A stream for the node that asked with `nonce`.
    pub const fn new(key: FrameKey, nonce: String) -> Self {
        Self {
            key,
            nonce,
            number: 0,
        }
    }

    /// The next frame.
    pub fn seal(&mut self, frame: Frame<EncodedBody>) -> SignedFrame {
        let envelope = PushEnvelope {
            nonce: self.nonce.clone(),
            number: self.number,
            frame,
        };
        self.number += 1;
        let line = self.key.seal(&envelope);
        debug_assert!(
            line.as_line().len() < Frame::LINE_BYTES_MAX,
            "a frame is bounded"
        );
        line
    }

    /// The next frame, with at most [`Frame::CHANGES_MAX`] changes. `last` is the id of the last one.
    pub fn seal_changes(
        &mut self,
        changes: Vec<Change<EncodedBody>>,
        last: Option<ChangeId>,
    ) -> SignedFrame {
        debug_assert!(changes.len() <= Frame::CHANGES_MAX, "pages are bounded");
        self.seal(Frame::Changes { changes, last })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tessera_tenancy::{
        Action, CertificateFingerprint, ChangeBody, CredentialId, CredentialRecord,
        CredentialSecret, Effect, FrameUse, GeneratedSecret, LIMITS, LimitValues, ObjectId,
        OrganizationId, PasswordHash, Policy, PolicyError, Precedence, QueueOverflow, Revision,
        ScramKeys, SecretDigest, SecretKind, SharedSubscriptionStrategy, Statement, Statements,
        TenantId, TenantObject, TenantRecord, TenantSettings, TenantStatus, divide_into_frames,
        object::{EventWebhook, WebhookFormat, WebhookHeaders, WebhookSecret},
    };

    fn change(body: &ChangeBody) -> Change<EncodedBody> {
        Change {
            revision: Revision(u64::MAX),
            tenant: TenantId::from_bytes([255; 16]),
            body: body.encode(),
        }
    }

    /// A policy of as many bytes as it may have.
    fn largest_policy() -> Policy {
        let with_topic_of = |bytes| {
            Statements::try_from(vec![Statement {
                effect: Effect::Allow,
                actions: vec![Action::Publish],
                topics: vec!["a".repeat(bytes)],
            }])
        };
        let bytes_max = Statements::JSON_BYTES_MAX;
        let Err(PolicyError::Size { bytes }) = with_topic_of(bytes_max) else {
            panic!("the rest of a statement has bytes too")
        };
        Policy::Statements(with_topic_of(bytes_max - (bytes - bytes_max)).unwrap())
    }

    /// The longest of each kind: names at their bounds, numbers at theirs, all secrets.
    fn largest() -> [Change<EncodedBody>; 3] {
        let limits = LIMITS.iter().fold(LimitValues::UNSET, |all, row| {
            all.with(row.code, Some(row.value_max))
        });
        let secret = GeneratedSecret::from_random(SecretKind::Device, [7; 38]);
        let secret = CredentialSecret {
            key_id: secret.key_id(),
            digest: SecretDigest::from_bytes([255; 32]),
            scram: Some(ScramKeys {
                stored: [255; 32],
                server: [255; 32],
            }),
        };
        let password = format!("${}", "a".repeat(PasswordHash::LEN_MAX - 1));
        let certificate = CertificateFingerprint::from_bytes([255; 32]);
        let latest = Precedence {
            since: u64::MAX,
            organization: Some(OrganizationId::from_bytes([255; 16])),
        };
        [
            change(&ChangeBody::Tenant(TenantRecord {
                slug: "a".repeat(63).parse().unwrap(),
                status: TenantStatus::Suspended,
                plan: "a".repeat(63).parse().unwrap(),
                limits,
                settings: TenantSettings {
                    shared_subscription_strategy: SharedSubscriptionStrategy::Random,
                    queue_overflow: QueueOverflow::RefusePublisher,
                    ..TenantSettings::default()
                }
                .into(),
                is_converting: false,
                organization: None,
            })),
            change(&ChangeBody::Credential {
                id: CredentialId::from_bytes([255; 16]),
                record: CredentialRecord {
                    username: "a".repeat(128).parse().unwrap(),
                    secrets: vec![secret; CredentialRecord::SECRETS_MAX],
                    policy: largest_policy(),
                    passwords: vec![password.parse().unwrap(); CredentialRecord::PASSWORDS_MAX],
                    certificates: vec![certificate; CredentialRecord::CERTIFICATES_MAX],
                    precedences: [0, 1]
                        .map(|byte| (CertificateFingerprint::from_bytes([byte; 32]), latest))
                        .into(),
                    integration: true,
                    labels: (0..16)
                        .map(|at| (format!("l{at}"), "\"".repeat(128)))
                        .collect(),
                },
            }),
            change(&ChangeBody::Object {
                id: ObjectId::from_bytes([255; 16]),
                object: TenantObject::EventWebhook(EventWebhook {
                    name: "a".repeat(63).parse().unwrap(),
                    url: "u".repeat(TenantObject::JSON_BYTES_MAX + Precedence::JSON_BYTES_MAX),
                    secret: WebhookSecret::new(String::new()),
                    events: Vec::new(),
                    headers: WebhookHeaders::default(),
                    format: WebhookFormat::Batch,
                }),
            }),
        ]
    }

    #[test]
    fn the_fullest_frame_fits_a_line() {
        let key = FrameKey::from_bytes([1; 32]);
        for change in largest() {
            let mut sealer = StreamSealer::new(key.clone(), "n".repeat(64));
            let last = Some(ChangeId::from_bytes([255; 16]));
            let frames = divide_into_frames(vec![change; Frame::CHANGES_MAX], |change| {
                FrameUse::of([&change.body])
            });
            assert_eq!(
                frames.iter().map(Vec::len).sum::<usize>(),
                Frame::CHANGES_MAX
            );
            for frame in frames {
                let line = sealer.seal_changes(frame, last);
                assert!(line.as_line().len() < Frame::LINE_BYTES_MAX);
            }
        }
    }

    #[test]
    fn frames_are_numbered_and_opened_by_the_key() {
        let key = FrameKey::from_bytes([1; 32]);
        let mut sealer = StreamSealer::new(key.clone(), "nonce".into());
        let lines = [
            sealer.seal_changes(vec![change(&ChangeBody::TenantRemoved)], None),
            sealer.seal(Frame::Heartbeat { head: Revision(3) }),
        ];
        for (number, line) in (0..).zip(&lines) {
            let envelope = key.open(line.as_line()).unwrap();
            assert_eq!(
                (envelope.number, envelope.nonce.as_str()),
                (number, "nonce")
            );
        }
    }
}
