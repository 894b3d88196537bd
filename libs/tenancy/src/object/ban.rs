//! Bans: clients that may not connect, although their login is right.

use std::collections::{BTreeSet, HashMap};
use std::fmt;
use std::net::IpAddr;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::names::ObjectName;

/// Keeps clients out. It applies to a client that matches any one of its values.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Ban {
    /// Unique among the tenant's bans.
    pub name: ObjectName,
    /// Whole client identifiers.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub client_ids: Vec<String>,
    /// Whole user names, without the tenant.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub usernames: Vec<String>,
    /// Where clients connect from.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub addresses: Vec<AddressRange>,
    /// Why, for the tenant's people. Devices are not told.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub reason: String,
    /// When it ends, in Unix time. `None`: never.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expires_at_seconds: Option<u64>,
}

/// What is known of a client that a ban may apply to.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct BanSubject<'a> {
    /// Its client identifier.
    pub client_id: Option<&'a str>,
    /// Its user name, without the tenant.
    pub username: Option<&'a str>,
    /// Where it connects from.
    pub address: Option<IpAddr>,
}

impl Ban {
    /// Values in each of the three lists.
    pub const VALUES_MAX: usize = 50;

    /// Whether it keeps this client out at this Unix time.
    pub fn applies_to(&self, subject: &BanSubject<'_>, now_seconds: u64) -> bool {
        let index = BanIndex::new([self]);
        index.find(subject, now_seconds).is_some()
    }
}

/// The values of a tenant's bans. The time of a lookup does not grow with their number.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct BanIndex {
    /// The name and the end of each ban. Those that end later have higher positions.
    bans: Vec<(ObjectName, u64)>,
    /// For each value, the position of the ban that lasts longest among those that have it.
    client_ids: HashMap<String, usize>,
    usernames: HashMap<String, usize>,
    networks: HashMap<Network, usize>,
    prefix_lens: BTreeSet<u8>,
}

impl BanIndex {
    /// The index of these bans.
    pub fn new<'a>(bans: impl IntoIterator<Item = &'a Ban>) -> Self {
        let end = |ban: &Ban| ban.expires_at_seconds.unwrap_or(u64::MAX);
        let mut bans: Vec<&Ban> = bans.into_iter().collect();
        bans.sort_by_key(|ban| end(ban));
        let mut index = Self::default();
        for (position, ban) in bans.into_iter().enumerate() {
            index.bans.push((ban.name.clone(), end(ban)));
            let entry = |value: &String| (value.clone(), position);
            index.client_ids.extend(ban.client_ids.iter().map(entry));
            index.usernames.extend(ban.usernames.iter().map(entry));
            for range in &ban.addresses {
                index.networks.insert(range.network, position);
                index.prefix_lens.insert(range.network.prefix_len);
            }
        }
        index
    }

    /// Whether the tenant has no ban.
    pub const fn is_empty(&self) -> bool {
        self.bans.is_empty()
    }

    /// The name of the ban that keeps a client out at this Unix time. Of several, the one that lasts longest.
    pub fn find(&self, subject: &BanSubject<'_>, now_seconds: u64) -> Option<&ObjectName> {
        let by_client_id = subject.client_id.and_then(|id| self.client_ids.get(id));
        let by_username = subject.username.and_then(|name| self.usernames.get(name));
        let by_address = self.prefix_lens.iter().filter_map(|prefix_len| {
            let network = Network::of(subject.address?.to_canonical(), *prefix_len)?;
            self.networks.get(&network)
        });
        let longest = by_address.chain(by_client_id).chain(by_username).max()?;
        let (name, end) = self.bans.get(*longest)?;
        (now_seconds < *end).then_some(name)
    }
}

/// An IP address, or a network in CIDR notation. It keeps the spelling in which it was written.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct AddressRange {
    text: String,
    network: Network,
}

/// A text is no [`AddressRange`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("must be an IP address or a network, such as 192.0.2.7, 192.0.2.0/24 or 2001:db8::/32")]
pub struct AddressRangeError;

/// The addresses of one family that begin with the same bits.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
struct Network {
    is_ipv4: bool,
    prefix_len: u8,
    prefix: u128,
}

impl Network {
    /// `None`: the address has fewer bits.
    fn of(address: IpAddr, prefix_len: u8) -> Option<Self> {
        let bits = match address {
            IpAddr::V4(address) => address.to_bits().into(),
            IpAddr::V6(address) => address.to_bits(),
        };
        let host_len = bit_len(address).checked_sub(prefix_len)?;
        Some(Self {
            is_ipv4: address.is_ipv4(),
            prefix_len,
            prefix: u128::checked_shr(bits, host_len.into()).unwrap_or(0),
        })
    }

    fn parse(text: &str) -> Option<Self> {
        let (address, prefix_len) = match text.split_once('/') {
            Some((address, prefix_len)) => (address, Some(prefix_len)),
            None => (text, None),
        };
        let written: IpAddr = address.parse().ok()?;
        let prefix_len = match prefix_len {
            // Without a sign or leading zeros.
            Some(text) => text
                .parse()
                .ok()
                .filter(|len: &u8| len.to_string() == text)?,
            None => bit_len(written),
        };
        // An IPv4 address may be written as one of IPv6: ::ffff:192.0.2.7.
        let address = written.to_canonical();
        let mapping_len = bit_len(written) - bit_len(address);
        Self::of(address, prefix_len.checked_sub(mapping_len)?)
    }
}

const fn bit_len(address: IpAddr) -> u8 {
    if address.is_ipv4() { 32 } else { 128 }
}

impl FromStr for AddressRange {
    type Err = AddressRangeError;

    fn from_str(text: &str) -> Result<Self, AddressRangeError> {
        Ok(Self {
            network: Network::parse(text).ok_or(AddressRangeError)?,
            text: text.to_owned(),
        })
    }
}

impl TryFrom<String> for AddressRange {
    type Error = AddressRangeError;

    fn try_from(text: String) -> Result<Self, AddressRangeError> {
        text.parse()
    }
}

impl From<AddressRange> for String {
    fn from(range: AddressRange) -> Self {
        range.text
    }
}

impl fmt::Display for AddressRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::TenantObject;

    fn ban(json: Value) -> Ban {
        serde_json::from_value(json).unwrap()
    }

    #[test]
    fn the_stored_and_pushed_form_of_a_ban_is_golden() {
        for text in [
            r#"{"type":"ban","name":"a","client_ids":["c"],"usernames":["u"],"addresses":["2001:DB8::1/32"],"reason":"r","expires_at_seconds":7}"#,
            r#"{"type":"ban","name":"a","usernames":["u"]}"#,
        ] {
            let object: TenantObject = serde_json::from_str(text).unwrap();
            assert_eq!(serde_json::to_string(&object).unwrap(), text);
            assert_eq!(object.object_type().as_str(), "ban");
        }
    }

    #[test]
    fn a_ban_of_a_range_applies_to_its_addresses_and_to_no_others() {
        for (range, inside, outside) in [
            ("192.0.2.7", "192.0.2.7", "192.0.2.6"),
            ("192.0.2.77/25", "192.0.2.127", "192.0.2.128"),
            ("192.0.2.0/24", "::ffff:192.0.2.1", "::192.0.2.1"),
            ("::ffff:192.0.2.0/120", "192.0.2.1", "192.0.3.1"),
            ("2001:db8::/32", "2001:db8:ffff::1", "2001:db9::"),
            ("2001:db8::1", "2001:db8::1", "2001:db8::"),
            ("0.0.0.0/0", "203.0.113.1", "2001:db8::1"),
            ("::/0", "2001:db8::1", "203.0.113.1"),
        ] {
            let ban = ban(json!({"name": "a", "addresses": [range]}));
            let applies = [inside, outside].map(|address| {
                let subject = BanSubject {
                    address: Some(address.parse().unwrap()),
                    ..BanSubject::default()
                };
                ban.applies_to(&subject, 0)
            });
            assert_eq!(applies, [true, false], "{range}");
        }
        for wrong in [
            "",
            "/8",
            "192.0.2",
            "192.0.2.0/",
            "192.0.2.0/33",
            "192.0.2.0/+8",
            "192.0.2.0/08",
            "::/129",
            "::ffff:192.0.2.0/95",
        ] {
            assert_eq!(
                wrong.parse::<AddressRange>(),
                Err(AddressRangeError),
                "{wrong}"
            );
        }
    }

    #[test]
    fn the_ban_that_lasts_longest_is_found_until_it_ends() {
        let bans = [
            ban(json!({"name": "long", "usernames": ["u"], "expires_at_seconds": 20})),
            ban(
                json!({"name": "short", "client_ids": ["c"], "usernames": ["u"], "expires_at_seconds": 10}),
            ),
            ban(json!({"name": "endless", "client_ids": ["d"]})),
        ];
        let index = BanIndex::new(&bans);
        for (client_id, username, now, expected) in [
            ("c", "u", 0, Some("long")),
            ("x", "u", 19, Some("long")),
            ("c", "u", 20, None),
            ("c", "x", 9, Some("short")),
            ("c", "x", 10, None),
            ("d", "u", u64::MAX - 1, Some("endless")),
            ("u", "c", 0, None),
        ] {
            let subject = BanSubject {
                client_id: Some(client_id),
                username: Some(username),
                address: None,
            };
            let found = index.find(&subject, now).map(ObjectName::as_str);
            assert_eq!(found, expected, "{subject:?} at {now}");
        }
    }
}
