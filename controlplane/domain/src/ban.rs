//! What a request may say of a ban.

use tessera_tenancy::ObjectName;
use tessera_tenancy::object::{AddressRange, AddressRangeError, Ban};
use time::OffsetDateTime;

use crate::clients::check_client_id;
use crate::text::{REASON_LEN_MAX, Violation, check_display, check_username};

/// The last second of the year 9999. A later time could not be shown in UTC.
const EXPIRES_AT_SECONDS_MAX: u64 = 253_402_300_799;

/// The members of a request, as they were sent.
#[derive(Debug, Clone, Default)]
pub struct NewBan {
    /// Whole client identifiers.
    pub client_ids: Vec<String>,
    /// Whole user names.
    pub usernames: Vec<String>,
    /// Addresses and networks.
    pub addresses: Vec<String>,
    /// Why; it may be empty.
    pub reason: String,
    /// When it ends.
    pub expires_at: Option<OffsetDateTime>,
}

impl NewBan {
    /// The ban, if all its members are right. `former` is the one that it replaces, and `now` is in Unix seconds.
    pub fn check(self, name: ObjectName, former: Option<&Ban>, now: u64) -> Result<Ban, Violation> {
        if self.client_ids.is_empty() && self.usernames.is_empty() && self.addresses.is_empty() {
            let detail = "must have a value in `client_ids`, `usernames` or `addresses`";
            return Err(Violation::new("", "empty", detail));
        }
        check_values("/client_ids", &self.client_ids, check_client_id)?;
        check_values("/usernames", &self.usernames, check_username)?;
        if !self.reason.is_empty() {
            check_display("/reason", &self.reason, REASON_LEN_MAX)?;
        }
        Ok(Ban {
            name,
            addresses: check_values("/addresses", &self.addresses, check_range)?,
            client_ids: self.client_ids,
            usernames: self.usernames,
            reason: self.reason,
            expires_at_seconds: self
                .expires_at
                .map(|end| check_end(end, former, now))
                .transpose()?,
        })
    }
}

fn check_values<T>(
    pointer: &str,
    values: &[String],
    check: fn(&str, &str) -> Result<T, Violation>,
) -> Result<Vec<T>, Violation> {
    if values.len() > Ban::VALUES_MAX {
        let detail = format!(
            "must have at most {} values, has {}",
            Ban::VALUES_MAX,
            values.len()
        );
        return Err(Violation::new(pointer, "too_many_values", detail));
    }
    let values = values.iter().enumerate();
    values
        .map(|(at, value)| check(&format!("{pointer}/{at}"), value))
        .collect()
}

fn check_range(pointer: &str, text: &str) -> Result<AddressRange, Violation> {
    let invalid =
        |error: AddressRangeError| Violation::new(pointer, "invalid_value", error.to_string());
    text.parse().map_err(invalid)
}

/// An expired ban may keep its end, so that a script can write it again.
fn check_end(time: OffsetDateTime, former: Option<&Ban>, now: u64) -> Result<u64, Violation> {
    let former_end = former.and_then(|ban| ban.expires_at_seconds);
    let detail = match u64::try_from(time.unix_timestamp()) {
        Ok(end) if end > EXPIRES_AT_SECONDS_MAX => "must be before the year 10000 in UTC",
        Ok(end) if end > now || Some(end) == former_end => return Ok(end),
        Ok(_) | Err(_) => "is in the past, and must be in the future; to end a ban now, delete it",
    };
    Err(Violation::new("/expires_at", "invalid_value", detail))
}
