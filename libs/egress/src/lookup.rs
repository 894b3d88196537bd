//! Looks names up, and lets only public and allowed addresses through.

use std::collections::HashMap;
use std::error::Error;
use std::future::Future;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::pin::Pin;
use std::sync::Arc;

use parking_lot::Mutex;
use reqwest::dns::{Addrs, Name, Resolve, Resolving};
use tokio::sync::Semaphore;

use crate::address::is_public;
use crate::networks::AllowedNetworks;
use crate::url::{AddressScope, is_localhost};

/// Lookups of one name at once. Each takes a thread until the name server answers, and who owns a name decides how long
/// that is.
const LOOKUPS_OF_A_NAME_MAX: usize = 2;

/// Resolves to the addresses of a name.
pub type AddressesFuture<'a> = Pin<Box<dyn Future<Output = io::Result<Vec<IpAddr>>> + Send + 'a>>;

/// Finds the addresses of a name.
pub trait Resolver: Send + Sync + 'static {
    /// All of them. Whether requests may go there is decided by others.
    fn resolve<'a>(&'a self, name: &'a str) -> AddressesFuture<'a>;
}

/// Asks the operating system.
#[derive(Debug, Default)]
pub struct SystemResolver {
    /// One entry for each name that is being looked up.
    running: Mutex<HashMap<String, Arc<Semaphore>>>,
}

impl SystemResolver {
    async fn look_up(&self, name: &str) -> io::Result<Vec<IpAddr>> {
        let permits = {
            let mut running = self.running.lock();
            running.retain(|_, permits| Arc::strong_count(permits) > 1);
            let new = || Arc::new(Semaphore::new(LOOKUPS_OF_A_NAME_MAX));
            Arc::clone(running.entry(name.to_owned()).or_insert_with(new))
        };
        let permit = permits.acquire_owned().await.map_err(io::Error::other)?;
        let host = name.to_owned();
        // The task goes on when the request has timed out, and holds the permit until its thread is free.
        let lookup = tokio::spawn(async move {
            let answers = tokio::net::lookup_host((host, 0)).await;
            drop(permit);
            answers.map(|answers| answers.map(|address| address.ip()).collect())
        });
        lookup.await.map_err(io::Error::other)?
    }
}

impl Resolver for SystemResolver {
    fn resolve<'a>(&'a self, name: &'a str) -> AddressesFuture<'a> {
        Box::pin(self.look_up(name))
    }
}

/// A name has an address that requests must not go to.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{name} leads to {address}, which requests must not go to")]
pub(crate) struct RefusedAddress {
    pub(crate) name: String,
    pub(crate) address: IpAddr,
}

/// The only way from a name to a connection.
#[derive(Clone)]
pub(crate) struct CheckedLookup {
    pub(crate) resolver: Arc<dyn Resolver>,
    pub(crate) networks: AllowedNetworks,
    pub(crate) scope: AddressScope,
    /// Names of test servers. Empty outside tests: see [`crate::testing`].
    pub(crate) test_servers: HashMap<String, SocketAddr>,
}

impl CheckedLookup {
    pub(crate) fn new(resolver: Arc<dyn Resolver>, networks: AllowedNetworks) -> Self {
        Self {
            resolver,
            networks,
            scope: AddressScope::PublicOrAllowed,
            test_servers: HashMap::new(),
        }
    }

    /// The addresses of a name or IP address, if all of them are permitted.
    pub(crate) async fn addresses(
        &self,
        host: &str,
    ) -> Result<Vec<IpAddr>, Box<dyn Error + Send + Sync>> {
        let answers = match host.parse::<IpAddr>() {
            Ok(address) => vec![address],
            // These names may be used with plain HTTP, so no name server may lead them to another machine.
            Err(_) if is_localhost(host) => self.networks.localhost(),
            Err(_) => self.resolver.resolve(host).await?,
        };
        // One bad answer is enough: which of them is used is decided by who owns the name.
        if let Some(&address) = answers.iter().find(|address| !self.permits(**address)) {
            let name = host.to_owned();
            return Err(RefusedAddress { name, address }.into());
        }
        Ok(answers)
    }

    fn permits(&self, address: IpAddr) -> bool {
        self.networks.contains(address)
            || (self.scope == AddressScope::PublicOrAllowed && is_public(address))
    }
}

impl Resolve for CheckedLookup {
    fn resolve(&self, name: Name) -> Resolving {
        if let Some(server) = self.test_servers.get(name.as_str()) {
            let server: Addrs = Box::new([*server].into_iter());
            return Box::pin(std::future::ready(Ok(server)));
        }
        let lookup = self.clone();
        Box::pin(async move {
            let answers = lookup.addresses(name.as_str()).await?;
            // Port 0 stands for the port of the request.
            let answers: Addrs = Box::new(
                answers
                    .into_iter()
                    .map(|address| SocketAddr::new(address, 0)),
            );
            Ok(answers)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::networks::allowing;

    /// Always gives these answers.
    struct MadeUp(Vec<IpAddr>);

    impl Resolver for MadeUp {
        fn resolve<'a>(&'a self, _name: &'a str) -> AddressesFuture<'a> {
            Box::pin(std::future::ready(Ok(self.0.clone())))
        }
    }

    async fn look_up(answers: &[&str]) -> Result<Vec<SocketAddr>, String> {
        let scope = AddressScope::PublicOrAllowed;
        look_up_in(&[], scope, "hooks.example.com", answers).await
    }

    async fn look_up_in(
        networks: &[&str],
        scope: AddressScope,
        name: &str,
        answers: &[&str],
    ) -> Result<Vec<SocketAddr>, String> {
        let answers = answers.iter().map(|answer| answer.parse().unwrap());
        let resolver = Arc::new(MadeUp(answers.collect()));
        let lookup = CheckedLookup {
            scope,
            ..CheckedLookup::new(resolver, allowing(networks))
        };
        let found = lookup.resolve(name.parse().unwrap()).await;
        found
            .map(Iterator::collect)
            .map_err(|error| error.to_string())
    }

    #[tokio::test]
    async fn public_answers_pass() {
        let found = look_up(&["1.1.1.1", "2606:4700::1111"]).await.unwrap();
        let expected = ["1.1.1.1:0", "[2606:4700::1111]:0"];
        assert_eq!(found, expected.map(|address| address.parse().unwrap()));
    }

    #[tokio::test]
    async fn an_allowed_network_passes_and_its_exceptions_do_not_reach_the_internet() {
        use AddressScope::{AllowedOnly, PublicOrAllowed};
        for (scope, answer, passes) in [
            (PublicOrAllowed, "10.1.2.3", true),
            (PublicOrAllowed, "1.1.1.1", true),
            (PublicOrAllowed, "10.2.0.1", false),
            (AllowedOnly, "10.1.2.3", true),
            (AllowedOnly, "1.1.1.1", false),
            (AllowedOnly, "169.254.169.254", false),
        ] {
            let found = look_up_in(&["10.1.0.0/16"], scope, "a.example.com", &[answer]).await;
            assert_eq!(found.is_ok(), passes, "{scope:?} {answer}");
        }
    }

    #[tokio::test]
    async fn no_name_server_decides_where_localhost_is() {
        let (networks, scope) = (["127.0.0.0/8", "10.0.0.0/8"], AddressScope::AllowedOnly);
        let found = look_up_in(&networks, scope, "app.localhost", &["10.0.0.1"]).await;
        assert_eq!(found.unwrap(), ["127.0.0.1:0".parse().unwrap()]);
    }

    #[tokio::test]
    async fn one_answer_inside_a_network_is_enough_to_refuse() {
        for inside in [
            "127.0.0.1",
            "10.0.0.1",
            "169.254.169.254",
            "::1",
            "::ffff:127.0.0.1",
            "fd00:ec2::254",
        ] {
            for answers in [[inside, "1.1.1.1"], ["1.1.1.1", inside]] {
                let refused = look_up(&answers).await.unwrap_err();
                assert!(refused.contains(inside), "{refused}");
            }
        }
    }
}
