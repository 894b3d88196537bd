//! The rules of a tenant that several routes share.
//!
//! - `logins`: its devices' passwords, certificates and policies. `object_limits`: how many objects it may have.
//! - `suspension`: what the operator's suspension forbids. `tenant_health`: whether its messages arrive.
//! - `storage_mail`: warns its owners when its storage fills up. `issuers`: who signs its tokens.

pub(crate) mod issuers;
pub(crate) mod logins;
pub(crate) mod object_limits;
pub(crate) mod storage_mail;
pub(crate) mod suspension;
pub(crate) mod tenant_health;
