//! What the routes of users and members share.
//!
//! - `passwords`, `second_factor`, `links`: the ways to open an account. `sign_up`: how it begins.
//! - `reauthentication`, `account_notices`: what comes before and after a change to an account.
//! - `members`: joining and leaving an organization.

pub(crate) mod account_notices;
pub(crate) mod links;
pub(crate) mod members;
pub(crate) mod passwords;
pub(crate) mod reauthentication;
pub(crate) mod second_factor;
pub(crate) mod sign_up;
