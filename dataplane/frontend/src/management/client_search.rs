//! Finds the clients that match a filter, with bounded work for each page.
//!
//! It reads the list of all clients window by window. That list has shorter identifiers first, so the identifiers with a
//! prefix stand in one run for each length. The search jumps from run to run.

use tessera_mqtt::ClientId;
use tessera_tenancy::{CLIENT_ID_LEN_MAX, ClientFilter, ClientPage, TenantId};

use super::error::RequestError;
use crate::frontend::Frontend;

/// Clients that are read at once.
const WINDOW_LEN: usize = 125;
/// Windows that are read for one page: 5,000 clients.
const WINDOWS_MAX: usize = 40;
/// The first character that an identifier can have.
const FIRST_CHARACTER: &str = "\u{1}";

/// Where the search goes on.
#[derive(Debug, PartialEq, Eq)]
enum Next {
    /// With the next client.
    Here,
    /// With this identifier, the first possible one of the next run.
    At(String),
    /// No further identifier can have the prefix.
    End,
}

impl Frontend {
    /// The next clients after the identifier `after` that match; at most `max`. The page may be empty and yet not the last.
    pub(crate) async fn find_clients(
        &self,
        tenant: TenantId,
        filter: &ClientFilter,
        mut after: String,
        max: usize,
    ) -> Result<ClientPage, RequestError> {
        let mut page = ClientPage::default();
        let mut keep_matching = |read: ClientPage| {
            let matching = read.clients.into_iter().filter(|one| filter.matches(one));
            page.clients.extend(matching);
            page.clients.len()
        };
        let mut examined_until = None;
        for _ in 0..WINDOWS_MAX {
            examined_until = None;
            match next_run(&filter.prefix, &after) {
                Next::Here => {}
                Next::At(first) => {
                    let client = ClientId::try_from(first.as_str())?;
                    keep_matching(self.client(tenant, client).await?);
                    after = first;
                }
                Next::End => break,
            }
            let from = (!after.is_empty()).then(|| ClientId::try_from(after.as_str()));
            let window = self.clients(tenant, from.transpose()?, WINDOW_LEN).await?;
            examined_until = window.end().map(str::to_owned);
            let found = keep_matching(window);
            match &examined_until {
                Some(end) if found < max => after.clone_from(end),
                Some(_) | None => break,
            }
        }
        page.more = examined_until.is_some();
        page.examined_until = examined_until;
        Ok(page.truncated(max).shortened())
    }
}

/// Where the first identifier after `after` can be that begins with `prefix`.
fn next_run(prefix: &str, after: &str) -> Next {
    if after.starts_with(prefix) {
        return Next::Here;
    }
    let is_past_run = after > prefix;
    let len = prefix.len().max(after.len() + usize::from(is_past_run));
    if len > CLIENT_ID_LEN_MAX {
        return Next::End;
    }
    let rest = FIRST_CHARACTER.repeat(len - prefix.len());
    Next::At(format!("{prefix}{rest}"))
}

#[cfg(test)]
mod tests {
    use tessera_tenancy::client_order;

    use super::*;

    #[test]
    fn a_jump_goes_forward_and_passes_no_identifier_with_the_prefix() {
        let mut all = vec![String::new()];
        for _ in 0..3 {
            let longer = all.iter().flat_map(|id| {
                [FIRST_CHARACTER, "a", "b", "é"].map(|character| format!("{id}{character}"))
            });
            all = all.iter().cloned().chain(longer).collect();
        }
        for prefix in ["a", "b", "ab", "é"] {
            for after in all.iter().filter(|after| !after.starts_with(prefix)) {
                let Next::At(first) = next_run(prefix, after) else {
                    panic!("no jump to {prefix:?} after {after:?}")
                };
                assert!(first.starts_with(prefix) && client_order(&first) > client_order(after));
                let between = client_order(after)..client_order(&first);
                let mut passed = all.iter().filter(|id| between.contains(&client_order(id)));
                assert_eq!(passed.find(|id| id.starts_with(prefix)), None);
            }
        }
    }

    #[test]
    fn the_search_stays_in_a_run_and_ends_after_the_longest_identifier() {
        assert_eq!(next_run("", ""), Next::Here);
        assert_eq!(next_run("a", "ab"), Next::Here);
        assert_eq!(next_run("a", &"b".repeat(CLIENT_ID_LEN_MAX)), Next::End);
        assert_eq!(next_run(&"a".repeat(CLIENT_ID_LEN_MAX + 1), ""), Next::End);
    }
}
