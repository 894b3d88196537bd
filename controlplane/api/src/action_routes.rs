//! Lets a resource have the name of an action in its collection.
//!
//! `POST …/policies/test` is an action, and `GET …/policies/test` reads the policy `test`. The router picks a route by the path
//! alone and prefers a fixed segment, so it would give both to the action.

use axum::http::{Method, Uri};

/// The actions whose path could also name a resource, relative to the tenant. Each accepts only POST, which no resource does.
const ACTIONS: [&str; 3] = [
    "certificate-authorities/verification-code",
    "credentials/import",
    "policies/test",
];

/// The same address with the first letter of the name percent-encoded, which only the resource's route matches. `None` if the
/// request is for no such resource.
pub(crate) fn address_of_resource(method: &Method, uri: &Uri) -> Option<Uri> {
    let (_tenant, path) = uri.path().strip_prefix("/v1/tenants/")?.split_once('/')?;
    if method == Method::POST || !ACTIONS.contains(&path) {
        return None;
    }
    let (collection, name) = uri.path().rsplit_once('/')?;
    let (first, rest) = (name.bytes().next()?, name.get(1..)?);
    let query = uri.query().unwrap_or_default();
    format!("{collection}/%{first:02X}{rest}?{query}")
        .parse()
        .ok()
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    #[test]
    fn every_route_that_could_hide_a_resource_is_listed() {
        let document = include_str!("../../../openapi/tessera.v1.json");
        let document: Value = serde_json::from_str(document).unwrap();
        let paths = document["paths"].as_object().unwrap();
        let hides = |path: &str, other: &str| {
            let (own, others): (Vec<_>, Vec<_>) =
                (path.split('/').collect(), other.split('/').collect());
            let fits = |(own, other): (&&str, &&str)| own == other || other.starts_with('{');
            path != other && own.len() == others.len() && own.iter().zip(&others).all(fits)
        };
        let mut hiding = Vec::new();
        for (path, operations) in paths {
            for hidden in paths.keys().filter(|other| hides(path, other)) {
                let methods = operations.as_object().unwrap().keys();
                assert!(methods.eq(["post"]), "{path}");
                assert!(paths[hidden].get("post").is_none(), "{hidden}");
                hiding.push(path.trim_start_matches("/v1/tenants/{tenant}/"));
            }
        }
        hiding.sort_unstable();
        assert_eq!(hiding, ACTIONS);
    }
}
