//! Why the server ends a connection, and what it tells the client.

use tessera_inbox::ConnectionEnd;
use tessera_mqtt::ReasonCode;

/// Why the server ends a connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum EndReason {
    /// Another connection uses the client identifier now.
    TakenOver,
    /// A node has taken the session for a moment, to change it.
    SessionChanged,
    /// The client sent nothing for 1.5 times its keep alive.
    KeepAliveTimeout,
    /// The queue in memory is full, and the client takes nothing.
    Stalled,
    /// The credential or the secret was deleted.
    CredentialRevoked,
    /// The client's token has expired.
    TokenExpired,
    /// The policy needs a claim of the client's token that the connection has not kept.
    VariableClaimsChanged,
    /// A credential of the client's name has begun or ceased to give it its rights.
    LoginChanged,
    /// The policy denies to connect now.
    ConnectDenied,
    /// The credential's policy does not allow all of the client's subscriptions any more.
    SubscriptionDenied,
    /// The tenant is suspended or deleted.
    TenantClosed,
    /// Somebody asked for it over the REST API.
    EndedByOperator,
    /// A new ban applies to the client. MQTT 5 allows the reason code for bans only in CONNACK.
    Banned,
    /// The node is shutting down.
    ShuttingDown,
    /// The node is overloaded, and another one has room for the client.
    Overloaded,
    /// The node has lost its lease: other nodes may have taken its sessions over.
    LeaseLost,
    /// The node cannot read whether a stored message may be delivered. The message stays for the next connection.
    RightsUnreadable,
    /// The node cannot read the session's queue. Another node may.
    QueueUnreadable,
    /// The node denies something that a newer configuration of another node may allow.
    ConfigBehind,
}

impl EndReason {
    /// Whether another connection has, or may have, the session. Then this one must not write its messages any more.
    pub(super) const fn fences(self) -> bool {
        match self {
            Self::TakenOver | Self::SessionChanged | Self::LeaseLost => true,
            Self::KeepAliveTimeout
            | Self::Stalled
            | Self::CredentialRevoked
            | Self::TokenExpired
            | Self::VariableClaimsChanged
            | Self::LoginChanged
            | Self::ConnectDenied
            | Self::TenantClosed
            | Self::EndedByOperator
            | Self::Banned
            | Self::SubscriptionDenied
            | Self::RightsUnreadable
            | Self::QueueUnreadable
            | Self::ConfigBehind
            | Self::Overloaded
            | Self::ShuttingDown => false,
        }
    }

    /// The reason code of the DISCONNECT that a version 5 client gets.
    pub(crate) const fn code(self) -> ReasonCode {
        match self {
            Self::TakenOver => ReasonCode::SessionTakenOver,
            Self::KeepAliveTimeout => ReasonCode::KeepAliveTimeout,
            Self::Stalled => ReasonCode::QuotaExceeded,
            Self::CredentialRevoked | Self::ConnectDenied | Self::SubscriptionDenied => {
                ReasonCode::NotAuthorized
            }
            Self::TokenExpired | Self::VariableClaimsChanged | Self::LoginChanged => {
                ReasonCode::MaximumConnectTime
            }
            Self::TenantClosed | Self::EndedByOperator | Self::SessionChanged | Self::Banned => {
                ReasonCode::AdministrativeAction
            }
            Self::ShuttingDown => ReasonCode::ServerShuttingDown,
            Self::Overloaded
            | Self::LeaseLost
            | Self::RightsUnreadable
            | Self::QueueUnreadable
            | Self::ConfigBehind => ReasonCode::ServerBusy,
        }
    }

    /// The reason as a name, for the programs that get events.
    pub(crate) const fn cause(self) -> &'static str {
        match self {
            Self::TakenOver => ConnectionEnd::TAKEN_OVER,
            Self::KeepAliveTimeout => "keep_alive_timeout",
            Self::Stalled => "limit_reached",
            Self::CredentialRevoked => "credential_revoked",
            Self::TokenExpired => "token_expired",
            Self::ConnectDenied
            | Self::SubscriptionDenied
            | Self::VariableClaimsChanged
            | Self::LoginChanged => "policy_denied",
            Self::TenantClosed => "tenant_closed",
            Self::EndedByOperator | Self::SessionChanged => "ended_by_operator",
            Self::Banned => "banned",
            Self::ShuttingDown => "server_shutdown",
            Self::Overloaded => "server_overloaded",
            Self::LeaseLost
            | Self::RightsUnreadable
            | Self::QueueUnreadable
            | Self::ConfigBehind => ConnectionEnd::SERVER_FAILED,
        }
    }

    /// The reason in words.
    pub(crate) const fn text(self) -> &'static str {
        match self {
            Self::TakenOver => "another connection took this client identifier",
            Self::SessionChanged => "the server has changed or ended the session; connect again",
            Self::KeepAliveTimeout => "nothing was heard for 1.5 times the keep alive",
            Self::Stalled => {
                "the client's queue is full, and it has taken no message for 5 seconds"
            }
            Self::CredentialRevoked => "the credential was revoked",
            Self::TokenExpired => "the token has expired",
            Self::VariableClaimsChanged => {
                "the issuer's variable claims have changed; connect again"
            }
            Self::LoginChanged => "the credential with this username has changed; connect again",
            Self::ConnectDenied => "the credential's policy no longer allows connecting",
            Self::SubscriptionDenied => "the credential's policy denies a subscription now",
            Self::TenantClosed => "the tenant is suspended or deleted",
            Self::EndedByOperator => "an operator ended the connection",
            Self::Banned => "the client is banned",
            Self::ShuttingDown => "the server is shutting down",
            Self::Overloaded => "this node is overloaded; connect again to get another one",
            Self::LeaseLost => "this node was cut off from the others",
            Self::RightsUnreadable => "this node cannot read the rights of a message's publisher",
            Self::QueueUnreadable => "this node cannot read the queue of the session",
            Self::ConfigBehind => "this node may lack the latest configuration of the tenant",
        }
    }
}
