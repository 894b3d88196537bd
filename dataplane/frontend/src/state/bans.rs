//! Keeps banned clients out. A CONNECT is checked after its login, and all connections of a tenant when its bans change.

use std::cell::LazyCell;
use std::net::IpAddr;

use tessera_login::{Identity, Proof};
use tessera_mqtt::{ClientId, ReasonCode};
use tessera_session::Refusal;
use tessera_tenancy::object::{BanIndex, BanSubject};
use tessera_tenancy::{ObjectName, TenantId};

use crate::outbox::{EndReason, Outbox};
use crate::state::FrontendState;

impl FrontendState {
    /// Refuses a device that has logged in, if it is banned. The refusal names the ban, but not its reason.
    pub(crate) fn check_bans(
        &self,
        identity: &Identity,
        client: Option<&ClientId>,
        address: IpAddr,
    ) -> Result<(), Refusal> {
        let objects = self.config.try_objects(identity.tenant).ok_or_else(|| {
            Refusal::new(
                ReasonCode::ServerUnavailable,
                "the tenant's bans cannot be read",
            )
        })?;
        match self.find_ban(objects.bans(), identity, client, address) {
            None => Ok(()),
            Some(name) => Err(Refusal::new(
                ReasonCode::Banned,
                format!("the ban `{name}` applies to this client"),
            )),
        }
    }

    /// Ends a connection if it is banned.
    pub(crate) fn end_if_banned(&self, tenant: TenantId, outbox: &Outbox) {
        if self.is_banned(self.config.objects(tenant).bans(), outbox) {
            outbox.end(EndReason::Banned);
        }
    }

    /// Ends all connections of a tenant that are banned. Their own tasks are not asked, because the task of a client that
    /// reads nothing would not look.
    pub(crate) fn end_banned(&self, tenant: TenantId) {
        // Most tenants have no connection to this node, and their objects need not be read.
        let objects = LazyCell::new(|| self.config.objects(tenant));
        let is_banned = |outbox: &Outbox| self.is_banned(objects.bans(), outbox);
        self.connections
            .end_if(tenant, EndReason::Banned, is_banned);
    }

    fn is_banned(&self, bans: &BanIndex, outbox: &Outbox) -> bool {
        let ban = self.find_ban(
            bans,
            &outbox.identity(),
            Some(outbox.client()),
            outbox.address(),
        );
        ban.is_some()
    }

    fn find_ban<'a>(
        &self,
        bans: &'a BanIndex,
        identity: &Identity,
        client: Option<&ClientId>,
        address: IpAddr,
    ) -> Option<&'a ObjectName> {
        // Whoever has an API key manages the bans, and is no device. Nor is an integration.
        if bans.is_empty() || identity.proof == Proof::Api || identity.is_integration {
            return None;
        }
        let subject = BanSubject {
            client_id: client.map(ClientId::as_str),
            username: Some(identity.username.as_str()),
            address: Some(address),
        };
        bans.find(&subject, self.environment.date_seconds())
    }
}
