//! Checks the way to the server: its name, its port, and its clock.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use tessera_sdk::mqtt::ServerUrl;
use tessera_sdk::rest::{Client, Error};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc2822;
use tokio::net::TcpStream;
use tokio::time::timeout;

use super::report::{Outcome, Problem};

/// How long each step may take.
pub(super) const TIME_LIMIT: Duration = Duration::from_secs(5);
/// The most addresses of one name that are tried.
const ADDRESSES_MAX: usize = 8;
/// How much two clocks may differ.
const CLOCK_DIFFERENCE_MAX: Duration = Duration::from_secs(60);

/// Finds the addresses of a name.
pub(super) async fn resolve(host: &str, port: u16) -> Outcome<Vec<SocketAddr>> {
    let found = timeout(TIME_LIMIT, tokio::net::lookup_host((host, port))).await;
    let found = found.unwrap_or_else(|_elapsed| Err(io::ErrorKind::TimedOut.into()));
    resolved(host, found.map(|found| found.take(ADDRESSES_MAX).collect()))
}

fn resolved(host: &str, found: io::Result<Vec<SocketAddr>>) -> Outcome<Vec<SocketAddr>> {
    let problem = |why: String| {
        Problem::new(
            format!("{host} has no address{why}"),
            "a host name that resolves",
            "check the spelling of the name, and the DNS server of this machine",
        )
    };
    let addresses = found.map_err(|error| problem(format!(": {}", describe(&error))))?;
    if addresses.is_empty() {
        return Err(problem(String::new()));
    }
    if host.parse::<IpAddr>().is_ok() {
        return Ok((format!("{host} is an address"), addresses));
    }
    let texts = addresses.iter().map(|found| found.ip().to_string());
    let texts = texts.collect::<Vec<_>>().join(", ");
    Ok((format!("{host} is {texts}"), addresses))
}

/// Connects to the first address that accepts a connection.
pub(super) async fn open(server: &ServerUrl, addresses: &[SocketAddr]) -> Outcome<TcpStream> {
    let mut failures = Vec::new();
    for address in addresses {
        let opened = timeout(TIME_LIMIT, TcpStream::connect(address)).await;
        match opened.unwrap_or_else(|_elapsed| Err(io::ErrorKind::TimedOut.into())) {
            Ok(stream) => {
                failures.insert(0, format!("{address} accepts connections"));
                return Ok((failures.join("; "), stream));
            }
            Err(error) => failures.push(format!("{address}: {}", describe(&error))),
        }
    }
    Err(Problem::new(
        failures.join("; "),
        format!("a server that listens on port {}", server.port()),
        "check that the server runs (`tessera dev` starts one on this machine), that the port is the right one, \
         and that no firewall is in between",
    ))
}

fn describe(error: &io::Error) -> String {
    match error.kind() == io::ErrorKind::TimedOut {
        true => format!("no answer within {} s", TIME_LIMIT.as_secs()),
        false => error.to_string(),
    }
}

/// Compares the clock of this machine with the server's: certificates and tokens are valid for a time.
pub(super) async fn compare_clocks(api: &Result<Client, Error>) -> Outcome<()> {
    let date = match api {
        Ok(api) => api.server_date().await.map_err(|error| error.to_string()),
        Err(error) => Err(error.to_string()),
    };
    let date = date.map_err(|error| {
        Problem::new(
            format!("the API does not say what time it is: {error}"),
            "an API that answers",
            "check the API URL",
        )
    })?;
    compare(
        date.as_deref().unwrap_or_default(),
        OffsetDateTime::now_utc(),
    )
}

fn compare(date: &str, now: OffsetDateTime) -> Outcome<()> {
    let server = OffsetDateTime::parse(date, &Rfc2822).map_err(|_not_a_date| {
        Problem::new(
            format!("the API answers with the date {date:?}"),
            "a date",
            "check the API URL",
        )
    })?;
    let difference = (now - server).unsigned_abs();
    if difference <= CLOCK_DIFFERENCE_MAX {
        let found = "the clock of this machine and the server's show the same time";
        return Ok((found.to_owned(), ()));
    }
    let direction = if now < server { "behind" } else { "ahead of" };
    Err(Problem::new(
        format!(
            "the clock of this machine is {} s {direction} the server's",
            difference.as_secs()
        ),
        format!("at most {} s", CLOCK_DIFFERENCE_MAX.as_secs()),
        "set the clock of this machine, for example by NTP",
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_without_an_address_is_named() {
        let silent = Err(io::ErrorKind::TimedOut.into());
        let problem = resolved("acme.example.com", silent).unwrap_err();
        let found = "acme.example.com has no address: no answer within 5 s";
        assert_eq!(problem.found, found);
        let problem = resolved("acme.example.com", Ok(Vec::new())).unwrap_err();
        assert_eq!(problem.found, "acme.example.com has no address");
    }

    #[test]
    fn a_wrong_clock_is_named() {
        let date = "Tue, 22 Dec 2026 19:46:45 GMT";
        let server = OffsetDateTime::parse(date, &Rfc2822).unwrap();
        assert!(compare(date, server + Duration::from_secs(30)).is_ok());
        for (now, found) in [
            (
                server - Duration::from_secs(3_600),
                "3600 s behind the server's",
            ),
            (
                server + Duration::from_secs(90),
                "90 s ahead of the server's",
            ),
        ] {
            let problem = compare(date, now).unwrap_err();
            assert!(problem.found.ends_with(found), "{problem:?}");
        }
        assert!(compare("", server).is_err());
    }
}
