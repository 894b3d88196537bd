//! Schemas that the API document has by name. `#[schema(value_type = Slug)]` makes a field refer to
//! one. What they say is added where the document is made, from the rules that the server enforces.

#[cfg(feature = "openapi")]
use utoipa::openapi::{ObjectBuilder, RefOr, Schema};

macro_rules! named {
    ($($(#[$doc:meta])* $name:ident;)*) => {
        /// The name of each.
        pub const NAMES: &[&str] = &[$(stringify!($name)),*];

        $(
            $(#[$doc])*
            #[derive(Debug, Clone, Copy)]
            pub enum $name {}

            #[cfg(feature = "openapi")]
            impl utoipa::PartialSchema for $name {
                fn schema() -> RefOr<Schema> {
                    RefOr::T(ObjectBuilder::new().into())
                }
            }

            #[cfg(feature = "openapi")]
            impl utoipa::ToSchema for $name {}
        )*
    };
}

named! {
    /// The slug of a new tenant or organization.
    Slug;
    /// The slug of a plan.
    PlanName;
    /// The id or slug of an organization.
    OrganizationName;
    /// The user name of a new credential.
    Username;
    /// A DNS name.
    HostName;
    /// How a token is signed.
    TokenAlgorithm;
    /// The keys of a token issuer.
    JsonWebKeySet;
    /// A part of a certificate that can be a user name.
    CertificateField;
    /// A password that a customer chooses.
    Password;
    /// The password of a user.
    UserPassword;
    /// An email address.
    EmailAddress;
    /// The URL of a link for people.
    LinkUrl;
    /// The domain of email addresses.
    MailDomain;
    /// A name for people.
    DisplayName;
    /// Why a quota is overridden.
    Reason;
    /// What a token must hold, or the name of a claim in it.
    TokenText;
    /// The name of a claim that a policy can use.
    VariableClaim;
    /// A type of events.
    EventType;
    /// A topic filter of a policy.
    TopicFilter;
    /// A new API key of the platform: `ApiKeyCreate` with other roles.
    PlatformKeyCreate;
    /// A new API key of an organization: `ApiKeyCreate` with more scopes.
    OrganizationKeyCreate;
    /// A postal address.
    PostalAddress;
    /// A text below an invoice.
    InvoiceNote;
    /// Labels, by name.
    Labels;
    /// Labels to set or to remove, by name.
    LabelsPatch;
    /// The value of every setting.
    TenantSettings;
    /// Settings to change, by name.
    TenantSettingsPatch;
    /// Values for some settings, by name.
    SettingChoices;
    /// Overrides, by name of the quota.
    QuotaOverrides;
    /// Overrides to set or to remove, by name of the quota.
    QuotaOverridesPatch;
    /// What a plan grants, by name of the quota.
    PlanQuotas;
    /// Upper bounds, by name of the quota.
    Caps;
    /// Upper bounds to set or to remove, by name of the quota.
    CapsChanges;
}
