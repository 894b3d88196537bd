//! Who is calling, and what it may see and do.
//!
//! - `caller`: its roles and scopes. `client_address`: where it calls from.
//! - `user_session`: the user of a cookie. `sign_in_requirements`: the roles that its way of signing in withholds.
//! - `visible`: the tenant or organization that the path names. `references`: the organization or plan that the body names.

pub(crate) mod caller;
pub(crate) mod client_address;
pub(crate) mod references;
pub(crate) mod sign_in_requirements;
pub(crate) mod user_session;
pub(crate) mod visible;
