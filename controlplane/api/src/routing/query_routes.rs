//! Routes that take the names that devices choose in the query: client identifiers, topic filters and user names.
//!
//! A path cannot hold every name. HTTP libraries and proxies resolve `.` and `..`, also if they are percent-encoded, so
//! that a request for the client `..` would reach its tenant. A query reaches the server as it was sent.
//!
//! Each of these routes is an alias of one with the names in its path. A request is rewritten to that route before it is
//! routed, and the API document has a copy of its operations. So the two forms cannot differ.

use std::fmt::Write as _;
use std::sync::Arc;

use axum::Router;
use axum::extract::Request;
use axum::http::Uri;
use axum::routing::{MethodFilter, on};
use serde_json::Value;
use tessera_api_types::ErrorCode;

use crate::access::caller::Caller;
use crate::app::App;
use crate::error::ApiError;
use crate::routing::action_routes::address_of_resource;

/// How the paths of all aliases begin. The tenant follows.
const TENANTS: &str = "/v1/tenants/";

/// A route whose names are in the query. Both paths are relative to the tenant.
struct Alias {
    path: &'static str,
    target: &'static str,
    /// The methods of the target.
    methods: MethodFilter,
    names: &'static [Name],
}

/// A name in both forms.
struct Name {
    in_query: &'static str,
    in_path: &'static str,
}

const CLIENT: Name = Name {
    in_query: "client_id",
    in_path: "client_id",
};
const FILTER: Name = Name {
    in_query: "filter",
    in_path: "filter",
};
const USER: Name = Name {
    in_query: "username",
    in_path: "credential",
};
const KEY_ID: Name = Name {
    in_query: "key_id",
    in_path: "key_id",
};

static ALIASES: [Alias; 11] = [
    Alias {
        path: "client",
        target: "clients/{client_id}",
        methods: MethodFilter::GET.or(MethodFilter::DELETE),
        names: &[CLIENT],
    },
    Alias {
        path: "client/activity",
        target: "clients/{client_id}/activity",
        methods: MethodFilter::GET,
        names: &[CLIENT],
    },
    Alias {
        path: "client/connection",
        target: "clients/{client_id}/connection",
        methods: MethodFilter::DELETE,
        names: &[CLIENT],
    },
    Alias {
        path: "client/presence",
        target: "presence/{client_id}",
        methods: MethodFilter::GET,
        names: &[CLIENT],
    },
    Alias {
        path: "client/subscriptions",
        target: "clients/{client_id}/subscriptions",
        methods: MethodFilter::GET,
        names: &[CLIENT],
    },
    Alias {
        path: "client/subscription",
        target: "clients/{client_id}/subscriptions/{filter}",
        methods: MethodFilter::PUT.or(MethodFilter::DELETE),
        names: &[CLIENT, FILTER],
    },
    Alias {
        path: "client/queue",
        target: "clients/{client_id}/queue",
        methods: MethodFilter::GET.or(MethodFilter::DELETE),
        names: &[CLIENT],
    },
    Alias {
        path: "client/queue/message",
        target: "clients/{client_id}/queue/message",
        methods: MethodFilter::GET,
        names: &[CLIENT],
    },
    Alias {
        path: "credential",
        target: "credentials/{credential}",
        methods: MethodFilter::GET
            .or(MethodFilter::PATCH)
            .or(MethodFilter::DELETE),
        names: &[USER],
    },
    Alias {
        path: "credential/rotate",
        target: "credentials/{credential}/rotate",
        methods: MethodFilter::POST,
        names: &[USER],
    },
    Alias {
        path: "credential/secret",
        target: "credentials/{credential}/secrets/{key_id}",
        methods: MethodFilter::DELETE,
        names: &[USER, KEY_ID],
    },
];

/// The address that the caller asked for, if it was rewritten.
#[derive(Debug, Clone)]
pub(crate) struct OriginalUri(pub(crate) Uri);

/// Puts the aliases, and the resources that are named like actions, in front of a complete router.
pub(crate) fn in_front_of(router: Router) -> Router {
    let rewrite = |mut request: Request| {
        let (method, uri) = (request.method(), request.uri());
        if let Some(target) = rewritten(uri).or_else(|| address_of_resource(method, uri)) {
            let original = std::mem::replace(request.uri_mut(), target);
            request.extensions_mut().insert(OriginalUri(original));
        }
        std::future::ready(request)
    };
    Router::new()
        .fallback_service(router)
        .layer(axum::middleware::map_request(rewrite))
}

/// Refuses the requests to aliases that could not be rewritten.
pub(crate) fn refusals() -> Router<Arc<App>> {
    ALIASES.iter().fold(Router::new(), |router, alias| {
        let refuse = move |_: Caller| std::future::ready(alias.refusal());
        router.route(&of_tenant(alias.path), on(alias.methods, refuse))
    })
}

/// Adds the operations of the aliases to the paths of the API document.
pub(crate) fn describe(paths: &mut Value) {
    for alias in &ALIASES {
        let mut operations = paths[of_tenant(alias.target)].clone();
        for (_method, operation) in operations.as_object_mut().into_iter().flatten() {
            alias.describe(operation);
        }
        paths[of_tenant(alias.path)] = operations;
    }
}

impl Alias {
    fn refusal(&self) -> ApiError {
        let names = self.names.iter().map(|name| format!("`{}`", name.in_query));
        let names = names.collect::<Vec<_>>().join(" and ");
        let detail = format!(
            "the query must have {names}: not empty, not repeated, and within the length in the API document"
        );
        ApiError::new(ErrorCode::InvalidParameter, detail)
    }

    /// Turns an operation of the target into that of the alias.
    fn describe(&self, operation: &mut Value) {
        let id = operation["operationId"]
            .as_str()
            .unwrap_or_default()
            .to_owned();
        operation["operationId"] = format!("{id}_by_query").into();
        operation["description"] = format!(
            "The same as `{id}`, with the names in the query. Use it for names that others chose: HTTP libraries and \
             proxies change a path that has `.` or `..` in it."
        )
        .into();
        for parameter in operation["parameters"].as_array_mut().into_iter().flatten() {
            if let Some(name) = self
                .names
                .iter()
                .find(|name| parameter["name"] == name.in_path)
            {
                parameter["name"] = name.in_query.into();
                parameter["in"] = "query".into();
            }
        }
    }
}

fn of_tenant(path: &str) -> String {
    format!("{TENANTS}{{tenant}}/{path}")
}

/// The address of the target. `None` if this is no alias, or a name is missing, empty or repeated.
fn rewritten(uri: &Uri) -> Option<Uri> {
    let (tenant, path) = uri.path().strip_prefix(TENANTS)?.split_once('/')?;
    let alias = ALIASES.iter().find(|alias| alias.path == path)?;
    let mut parameters: Vec<&str> = uri.query()?.split('&').collect();
    let mut target = alias.target.to_owned();
    for name in alias.names {
        let is_name = |parameter: &mut &str| parameter.split('=').next() == Some(name.in_query);
        let given: Vec<&str> = parameters.extract_if(.., is_name).collect();
        let [given] = given.as_slice() else {
            return None;
        };
        let (_, value) = given
            .split_once('=')
            .filter(|(_, value)| !value.is_empty())?;
        target = target.replace(&format!("{{{}}}", name.in_path), &as_segment(value));
    }
    let query = parameters.join("&");
    format!("{TENANTS}{tenant}/{target}?{query}").parse().ok()
}

/// A value of a query as a segment of a path. Every byte is percent-encoded, so that the user name `import` does not
/// match the route of that name. Nothing is decoded here: the target refuses what is not UTF-8.
fn as_segment(value: &str) -> String {
    let mut segment = String::new();
    let mut rest = value.as_bytes();
    while let [byte, after @ ..] = rest {
        rest = match (byte, after) {
            (b'%', [high, low, after @ ..])
                if high.is_ascii_hexdigit() && low.is_ascii_hexdigit() =>
            {
                segment.extend([*byte, *high, *low].map(char::from));
                after
            }
            _ => {
                let byte = if *byte == b'+' { b' ' } else { *byte };
                // Writing to a string cannot fail.
                write!(segment, "%{byte:02X}").unwrap_or_default();
                after
            }
        };
    }
    segment
}

#[cfg(test)]
mod tests {
    use axum::http::Method;

    use super::*;

    fn target(asked: &str) -> Option<String> {
        let uri = rewritten(&format!("/v1/tenants/t/{asked}").parse().unwrap())?;
        Some(uri.to_string().replace("/v1/tenants/t/", ""))
    }

    #[test]
    fn names_move_into_the_path_and_other_parameters_stay() {
        for (asked, expected) in [
            ("client?client_id=..", "clients/%2E%2E?"),
            (
                "client/subscription?filter=a/%23&client_id=+%2b",
                "clients/%20%2b/subscriptions/%61%2F%23?",
            ),
            (
                "credential?wait=applied&username=%=?&purge=messages",
                "credentials/%25%3D%3F?wait=applied&purge=messages",
            ),
        ] {
            assert_eq!(target(asked).as_deref(), Some(expected));
        }
    }

    #[test]
    fn a_name_must_be_given_exactly_once() {
        for asked in [
            "client",
            "client?client_id",
            "client?client_id=",
            "client?client_id=a&client_id=b",
            "client/subscription?client_id=a",
            "clients?client_id=a",
        ] {
            assert_eq!(target(asked), None, "{asked}");
        }
    }

    #[test]
    fn every_route_with_a_name_of_a_device_has_an_alias_with_its_methods() {
        // The test `document` holds this file equal to the routes. Calling them would compile all handlers once more.
        let document = include_str!("../../../../openapi/tessera.v1.json");
        let document: Value = serde_json::from_str(document).unwrap();
        let names = [CLIENT, FILTER, USER].map(|name| format!("{{{}}}", name.in_path));
        for (path, operations) in document["paths"].as_object().unwrap() {
            if names.iter().any(|name| path.contains(name)) {
                let alias = ALIASES
                    .iter()
                    .find(|alias| of_tenant(alias.target) == *path);
                let methods = operations.as_object().unwrap().keys();
                let methods = methods.map(|name| name.to_uppercase().parse::<Method>().unwrap());
                let methods = methods.map(|method| MethodFilter::try_from(method).unwrap());
                assert_eq!(
                    alias.map(|alias| alias.methods),
                    methods.reduce(MethodFilter::or),
                    "{path}"
                );
            }
        }
    }
}
