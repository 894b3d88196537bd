//! Lets a resource have the name of an action in its collection.
//!
//! `POST …/policies/test` is an action, and `GET …/policies/test` reads the policy `test`. The router picks a route by the path
//! alone and prefers a fixed segment, so it would give both to the action.

use axum::http::{Method, Uri};

/// The actions whose path could also name a resource, relative to the tenant, each with the methods of that resource.
const ACTIONS: [(&str, [&str; 3]); 3] = [
    (
        "certificate-authorities/verification-code",
        ["delete", "get", "put"],
    ),
    ("credentials/import", ["delete", "get", "patch"]),
    ("policies/test", ["delete", "get", "put"]),
];

/// The same address with the first letter of the name percent-encoded, which only the resource's route matches. `None` if the
/// request is for no such resource. A method that neither route has goes to the action, whose `Allow` header the document promises.
pub(crate) fn address_of_resource(method: &Method, uri: &Uri) -> Option<Uri> {
    let (_tenant, path) = uri.path().strip_prefix("/v1/tenants/")?.split_once('/')?;
    let (_, methods) = ACTIONS.iter().find(|(action, _)| *action == path)?;
    // The router answers HEAD wherever it answers GET.
    let is_head = method == Method::HEAD;
    let is_requested = |name: &&str| name.eq_ignore_ascii_case(method.as_str());
    if !is_head && !methods.iter().any(is_requested) {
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
    fn only_the_methods_of_the_resource_go_to_it() {
        let uri = Uri::from_static("/v1/tenants/t/policies/test?wait=applied");
        let resource = Uri::from_static("/v1/tenants/t/policies/%74est?wait=applied");
        for method in [Method::GET, Method::HEAD, Method::PUT, Method::DELETE] {
            assert_eq!(address_of_resource(&method, &uri).as_ref(), Some(&resource));
        }
        for method in [Method::POST, Method::PATCH, Method::OPTIONS] {
            assert_eq!(address_of_resource(&method, &uri), None);
        }
    }

    #[test]
    fn every_route_that_could_hide_a_resource_is_listed() {
        let document = include_str!("../../../../openapi/tessera.v1.json");
        let document: Value = serde_json::from_str(document).unwrap();
        let paths = document["paths"].as_object().unwrap();
        let methods_of = |path: &str| {
            let operations = paths[path].as_object().unwrap();
            let mut methods: Vec<&str> = operations.keys().map(String::as_str).collect();
            methods.sort_unstable();
            methods
        };
        let hides = |path: &str, other: &str| {
            let (own, others): (Vec<_>, Vec<_>) =
                (path.split('/').collect(), other.split('/').collect());
            let fits = |(own, other): (&&str, &&str)| own == other || other.starts_with('{');
            path != other && own.len() == others.len() && own.iter().zip(&others).all(fits)
        };
        let mut hiding = Vec::new();
        for path in paths.keys() {
            for hidden in paths.keys().filter(|other| hides(path, other)) {
                assert_eq!(methods_of(path), ["post"], "{path}");
                let action = path.trim_start_matches("/v1/tenants/{tenant}/");
                hiding.push((action, methods_of(hidden)));
            }
        }
        hiding.sort_unstable();
        let listed = ACTIONS.map(|(action, methods)| (action, methods.to_vec()));
        assert_eq!(hiding, listed);
    }
}
