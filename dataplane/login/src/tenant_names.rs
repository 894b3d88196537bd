//! Which tenant a device belongs to: decided from what it shows, without I/O.
//!
//! The server name names the tenant. Without one, what the device logs in with does, or else the part of its user name before the
//! first dot.

/// What a device shows that may name its tenant. Each is a slug, except the user name.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TenantNames<'t, 'u> {
    /// From the names under which the device knows the server: see [`slug_in_server_name`].
    pub server_names: Vec<&'t str>,
    /// The tenant of its generated secret, token or certificate, if there is only one.
    pub proof: Option<&'t str>,
    /// The user name as the device sent it. Empty if it sent none.
    pub username: &'u str,
}

/// A device's tenant, and its user name there.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Named<'t, 'u> {
    /// The tenant's slug. There may be no such tenant.
    pub tenant: &'t str,
    /// Empty if the device sent none.
    pub username: &'u str,
}

/// Why no tenant was found.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum NotNamed {
    /// Nothing names one.
    #[error("the device did not identify its tenant")]
    Nothing,
    /// Different ones are named.
    #[error("the device's credentials belong to different tenants")]
    Disagreement,
}

impl<'t, 'u: 't> TenantNames<'t, 'u> {
    /// The tenant, and the user name without it.
    ///
    /// A user name may begin with the slug and a dot on any connection, and this is taken away once. So the user `a.b` of
    /// tenant `acme` may send `acme.a.b` everywhere, and `a.b` where something else names the tenant. Only the user
    /// `acme.x` must always send `acme.acme.x`: `acme.x` is `x`, whatever other users there are.
    pub fn tenant(&self) -> Result<Named<'t, 'u>, NotNamed> {
        let mut named = self.server_names.iter().copied().chain(self.proof);
        let Some(tenant) = named.next() else {
            let (tenant, username) = self.username.split_once('.').ok_or(NotNamed::Nothing)?;
            return Ok(Named { tenant, username });
        };
        if named.any(|other| other != tenant) {
            return Err(NotNamed::Disagreement);
        }
        let behind_slug = self.username.strip_prefix(tenant);
        let behind_dot = behind_slug.and_then(|rest| rest.strip_prefix('.'));
        let username = behind_dot.unwrap_or(self.username);
        Ok(Named { tenant, username })
    }
}

/// What stands before the device domain in a server name: `acme` in `acme.mqtt.example.com`. `None`: the domain itself,
/// or a name outside it, which says nothing. Two labels before it are no slug, so they name a tenant that does not exist.
pub fn slug_in_server_name<'a>(name: &'a str, device_domain: &str) -> Option<&'a str> {
    let name = name.strip_suffix('.').unwrap_or(name);
    name.strip_suffix(device_domain)?.strip_suffix('.')
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn tenant<'a>(
        server_names: &[&'a str],
        proof: Option<&'a str>,
        username: &'a str,
    ) -> Result<(&'a str, &'a str), NotNamed> {
        let names = TenantNames {
            server_names: server_names.to_vec(),
            proof,
            username,
        };
        names.tenant().map(|named| (named.tenant, named.username))
    }

    #[test]
    fn a_server_name_and_a_proof_must_agree() {
        const NO: Option<&str> = None;
        let acme = Some("acme");
        let (nothing, disagreement) = (Err(NotNamed::Nothing), Err(NotNamed::Disagreement));
        for (server_names, proof, username, expected) in [
            // Only the user name.
            (&[][..], NO, "acme.sensor", Ok(("acme", "sensor"))),
            (&[], NO, "acme.a.b", Ok(("acme", "a.b"))),
            (&[], NO, "acme.acme.x", Ok(("acme", "acme.x"))),
            (&[], NO, "acme.", Ok(("acme", ""))),
            (&[], NO, "sensor", nothing),
            (&[], NO, "", nothing),
            // A server name.
            (&["acme"], NO, "sensor", Ok(("acme", "sensor"))),
            (&["acme"], NO, "acme.sensor", Ok(("acme", "sensor"))),
            (&["acme"], NO, "a.b", Ok(("acme", "a.b"))),
            (&["acme"], NO, "acme.a.b", Ok(("acme", "a.b"))),
            (&["acme"], NO, "acme.acme.x", Ok(("acme", "acme.x"))),
            (&["acme"], NO, "acmes.x", Ok(("acme", "acmes.x"))),
            (&["acme"], NO, "acme", Ok(("acme", "acme"))),
            (&["acme"], NO, "", Ok(("acme", ""))),
            // The name of another tenant is a part of the user name. So nobody is locked out when a tenant is created.
            (&["acme"], NO, "beta.sensor", Ok(("acme", "beta.sensor"))),
            // Two server names: TLS and WebSocket.
            (&["acme", "acme"], NO, "x", Ok(("acme", "x"))),
            (&["acme", "beta"], NO, "x", disagreement),
            // A proof.
            (&[], acme, "", Ok(("acme", ""))),
            (&[], acme, "x", Ok(("acme", "x"))),
            (&[], acme, "acme.x", Ok(("acme", "x"))),
            (&["acme"], acme, "x", Ok(("acme", "x"))),
            (&["beta"], acme, "x", disagreement),
        ] {
            let shown = (server_names, proof, username);
            assert_eq!(tenant(server_names, proof, username), expected, "{shown:?}");
        }
    }

    #[test]
    fn a_server_name_names_a_tenant_inside_the_device_domain_only() {
        for (name, expected) in [
            ("acme.mqtt.example.com", Some("acme")),
            ("acme.mqtt.example.com.", Some("acme")),
            ("a.b.mqtt.example.com", Some("a.b")),
            (".mqtt.example.com", Some("")),
            ("mqtt.example.com", None),
            ("acmemqtt.example.com", None),
            ("acme.example.com", None),
            ("localhost", None),
            ("", None),
        ] {
            assert_eq!(
                slug_in_server_name(name, "mqtt.example.com"),
                expected,
                "{name}"
            );
        }
    }

    fn slug() -> impl Strategy<Value = Option<&'static str>> {
        prop::sample::select(vec![None, Some("a"), Some("b"), Some("ab")])
    }

    proptest! {
        #[test]
        fn a_device_gets_into_no_tenant_that_it_does_not_show(
            server_names in prop::collection::vec(slug(), 0..3),
            proof in slug(),
            username in "[ab.]{0,6}",
        ) {
            let server_names: Vec<&str> = server_names.into_iter().flatten().collect();
            let named: Vec<&str> = server_names.iter().copied().chain(proof).collect();
            match tenant(&server_names, proof, &username) {
                Ok((found, device)) => {
                    prop_assert!(named.iter().all(|slug| *slug == found));
                    let whole = format!("{found}.{device}");
                    prop_assert!(username == whole || (!named.is_empty() && username == device));
                    // With its tenant in front, the same user is found on every connection.
                    prop_assert_eq!(tenant(&server_names, proof, &whole), Ok((found, device)));
                    prop_assert_eq!(tenant(&[], None, &whole), Ok((found, device)));
                }
                Err(NotNamed::Nothing) => prop_assert!(named.is_empty() && !username.contains('.')),
                Err(NotNamed::Disagreement) => prop_assert!(named.iter().any(|slug| *slug != named[0])),
            }
        }
    }
}
