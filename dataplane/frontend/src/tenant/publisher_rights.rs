//! Checks a device's retained messages and its will against what the device may do now, and its queued messages against a purge
//! (protocols/devices.md, Rights of stored messages).

use std::sync::Arc;

use moka::sync::Cache;
use tessera_config::{Config, MessageWriter, TenantObjects};
use tessera_login::is_device_of;
use tessera_mqtt::{ClientId, TopicName};
use tessera_tenancy::{
    Action, CredentialId, CredentialRecord, DeviceUsername, Policy, PrincipalId, TenantId,
    TenantObject, VariableValues,
};

/// Decides by the current policies whether a stored message or will may still be delivered, and caches these policies.
#[derive(Debug)]
pub(crate) struct PublisherRights {
    config: Config,
    /// Recently used publishers, each with the [epoch](Config::epoch) of its tenant in which it was read.
    cache: Cache<(TenantId, PrincipalId), (u64, CachedPublisher)>,
}

/// The rights of one tenant's publishers at one moment. It remembers the last publisher, because messages that follow each
/// other often have the same one.
#[derive(Debug)]
pub(crate) struct TenantRights<'a> {
    all: &'a PublisherRights,
    tenant: TenantId,
    epoch: Result<u64, RightsUnreadable>,
    last: Option<(PrincipalId, CachedPublisher)>,
}

/// The configuration cannot be read from the disk, or lacks the tenant, as that of a restored database may. The message
/// must be neither delivered nor dropped.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the rights of its publisher cannot be read")]
pub(crate) struct RightsUnreadable;

/// Publishers that are cached. Each takes about 150 bytes, and up to 6,000 more if its policy has statements. The
/// values of variables add to that.
const CACHED_PUBLISHERS_MAX: u64 = 65_536;

/// What the configuration says about the publisher of a stored message or will.
#[derive(Debug, Clone)]
struct CachedPublisher {
    /// Whether its devices can still log in.
    is_present: bool,
    rights: Rights,
}

/// What a publisher may publish.
#[derive(Debug, Clone)]
enum Rights {
    /// Nothing: its messages were purged.
    None,
    /// Everything.
    All,
    /// What its policy allows.
    Policy(Arc<BoundPolicy>),
}

/// A policy, and what `{username}` stands for in it.
#[derive(Debug)]
struct BoundPolicy {
    policy: Policy,
    /// `None`: the device has no credential, but a token issuer or a certificate authority that names it. Its name is not
    /// stored, so it is enough if any name would be allowed.
    username: Option<DeviceUsername>,
}

impl BoundPolicy {
    fn allows(&self, action: Action, client: &ClientId, topic: &TopicName) -> bool {
        let (client, topic) = (client.as_bytes(), topic.as_bytes());
        match &self.username {
            Some(username) => self.policy.allows(action, username, client, topic),
            None => self.policy.allows_publisher(action, None, topic),
        }
    }
}

impl PublisherRights {
    pub(crate) fn new(config: Config) -> Self {
        let cache = Cache::new(CACHED_PUBLISHERS_MAX);
        Self { config, cache }
    }

    /// The rights that hold now. Do not keep the value across a wait.
    pub(crate) fn of(&self, tenant: TenantId) -> TenantRights<'_> {
        TenantRights {
            all: self,
            tenant,
            epoch: self
                .config
                .epoch(tenant)
                .ok()
                .flatten()
                .ok_or(RightsUnreadable),
            last: None,
        }
    }

    /// Reads each publisher once in each epoch of its tenant.
    fn cached(
        &self,
        tenant: TenantId,
        epoch: u64,
        publisher: PrincipalId,
    ) -> Result<CachedPublisher, RightsUnreadable> {
        if let Some((of, known)) = self.cache.get(&(tenant, publisher))
            && of == epoch
        {
            return Ok(known);
        }
        let found = self.read(tenant, publisher).ok_or(RightsUnreadable)?;
        self.cache
            .insert((tenant, publisher), (epoch, found.clone()));
        Ok(found)
    }

    /// `None`: the disk cannot be read, or the tenant has just been deleted.
    fn read(&self, tenant: TenantId, publisher: PrincipalId) -> Option<CachedPublisher> {
        let credential = CredentialId::from_bytes(*publisher.as_bytes());
        let rights = |record: Arc<CredentialRecord>| {
            let username = Some(record.username.clone());
            let labels = VariableValues::of_labels(&record.labels);
            self.rights(tenant, &record.policy, username, |policy| {
                policy.bound(labels)
            })
        };
        let (is_present, rights) = match self.config.message_writer(tenant, credential)? {
            writer if writer.is_purged() => (false, Rights::None),
            // What an integration has brought in stays when one of its filters is removed.
            MessageWriter::Present(record) if record.integration => (true, Rights::All),
            MessageWriter::Present(record) => (true, rights(record)?),
            MessageWriter::Deleted(Some(former)) => (false, rights(former)?),
            MessageWriter::Deleted(None) => {
                let objects = self.config.try_objects(tenant)?;
                match policy_of_issuer(&objects, publisher) {
                    Some((policy, claims)) => {
                        // Its claims are not stored with a message, no more than its name.
                        let for_any = |policy: Policy| policy.for_any_claims(&claims);
                        (true, self.rights(tenant, policy, None, for_any)?)
                    }
                    None => (false, Rights::All),
                }
            }
        };
        Some(CachedPublisher { is_present, rights })
    }

    /// `None`: the disk cannot be read.
    fn rights(
        &self,
        tenant: TenantId,
        policy: &Policy,
        username: Option<DeviceUsername>,
        bind: impl FnOnce(Policy) -> Policy,
    ) -> Option<Rights> {
        let policy = match policy {
            Policy::AllowAll => return Some(Rights::All),
            Policy::Statements(_) => policy.clone(),
            Policy::Shared(_) => {
                let objects = self.config.try_objects(tenant)?;
                policy.resolved(|id| objects.policy(id))
            }
        };
        let policy = bind(policy);
        Some(Rights::Policy(Arc::new(BoundPolicy { policy, username })))
    }
}

/// What the devices of a token issuer or a certificate authority may do, and its variable claims, if the publisher is one
/// of them.
fn policy_of_issuer(
    objects: &TenantObjects,
    publisher: PrincipalId,
) -> Option<(&Policy, Vec<&str>)> {
    let mut its = objects
        .iter()
        .filter(|(id, _)| is_device_of(publisher, *id));
    its.find_map(|(_, object)| {
        if let TenantObject::TokenIssuer(issuer) = object {
            let names = issuer.variables().map(|(name, _)| name);
            return Some((&issuer.policy, names.collect()));
        }
        Some((object.policy_of_devices()?, Vec::new()))
    })
}

impl TenantRights<'_> {
    /// Whether a queued message may be delivered. It was allowed when it was acknowledged, so only a purge takes it back.
    pub(crate) fn may_deliver(&mut self, publisher: PrincipalId) -> Result<bool, RightsUnreadable> {
        Ok(!matches!(self.publisher(publisher)?.rights, Rights::None))
    }

    /// Whether a retained message may be delivered: its publisher may publish it now, or was deleted without its
    /// messages. The client identifier of the publisher is not stored, so it is enough if any identifier would be allowed.
    pub(crate) fn may_deliver_retained(
        &mut self,
        publisher: PrincipalId,
        topic: &TopicName,
    ) -> Result<bool, RightsUnreadable> {
        Ok(match &self.publisher(publisher)?.rights {
            Rights::None => false,
            Rights::All => true,
            Rights::Policy(bound) => {
                let BoundPolicy { policy, username } = &**bound;
                policy.allows_publisher(
                    Action::PublishRetained,
                    username.as_ref(),
                    topic.as_bytes(),
                )
            }
        })
    }

    /// Whether a publisher was surely deleted together with its messages.
    pub(crate) fn is_purged(&mut self, publisher: PrincipalId) -> bool {
        self.may_deliver(publisher) == Ok(false)
    }

    /// Whether a client may publish its will now: its credential is there and allows it.
    pub(crate) fn may_publish_will(
        &mut self,
        publisher: PrincipalId,
        client: &ClientId,
        topic: &TopicName,
    ) -> Result<bool, RightsUnreadable> {
        let publisher = self.publisher(publisher)?;
        Ok(publisher.is_present
            && match &publisher.rights {
                Rights::None => false,
                Rights::All => true,
                Rights::Policy(bound) => bound.allows(Action::Will, client, topic),
            })
    }

    /// Whether the policy of a stored session's owner surely denies it a topic. A session keeps its first owner when it passes to
    /// another login, which may read more. So only a credential that can still log in counts.
    pub(crate) fn is_denied_reading(
        &mut self,
        owner: PrincipalId,
        client: &ClientId,
        topic: &TopicName,
    ) -> bool {
        self.publisher(owner)
            .is_ok_and(|owner| match &owner.rights {
                Rights::None | Rights::All => false,
                Rights::Policy(bound) => {
                    let is_credential = owner.is_present && bound.username.is_some();
                    is_credential && !bound.allows(Action::Subscribe, client, topic)
                }
            })
    }

    fn publisher(&mut self, id: PrincipalId) -> Result<&CachedPublisher, RightsUnreadable> {
        let epoch = self.epoch?;
        let last = match self.last.take() {
            Some(last) if last.0 == id => last,
            Some(_) | None => (id, self.all.cached(self.tenant, epoch, id)?),
        };
        Ok(&self.last.insert(last).1)
    }
}
