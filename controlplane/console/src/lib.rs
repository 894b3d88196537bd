//! Serves the web console at `/console/`. Its sources are in `app`, and `build.rs` embeds the files that were built from them.
//!
//! # Contents
//! - [`Console`]: responds to the requests for the console, and passes all others on to the API.
//! - `bundle`: the embedded files. `security_policy`: what the browser allows the page.
//!
//! # Invariants
//! - Nothing is read from disk. The path of a request is only compared with the names of embedded files.
//! - Every response is the same for all callers, so none needs a key or the database.
//!
//! # Decisions
//! - **The path of a file has the digest of all files.** So browsers keep them for good, although their names stay the same
//!   from one version to the next, and never mix the files of two versions.
//! - **A request for another version's file is redirected to itself** a few times. During an upgrade, the load balancer then
//!   chooses again, until it meets a control plane of that version.
//! - **Every other path below `/console/` gets the page.** Only its router knows which views there are.

mod bundle;
mod security_policy;

use std::sync::Arc;

use axum::Router;
use axum::body::Bytes;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode, header};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Redirect, Response};

use bundle::Bundle;
pub use security_policy::WebSocketAddress;

const PAGE: &str = "/console/";
const FILES: &str = "/console/files/";
/// Redirects for one file. Browsers follow 16 or more.
const REDIRECTS_MAX: u8 = 15;

/// The console of one installation.
#[derive(Debug)]
pub struct Console {
    bundle: Bundle,
    page: Bytes,
    security_policy: HeaderValue,
}

impl Console {
    /// A console whose page may connect to the API that serves it, and to these addresses.
    pub fn new(websockets: &[WebSocketAddress]) -> Self {
        Self::of(Bundle::EMBEDDED, websockets)
    }

    /// Serves the console beside the API.
    pub fn in_front_of(self, api: Router) -> Router {
        let respond = |State(console): State<Arc<Self>>, request: Request, api: Next| async move {
            match console.respond(&request) {
                Some(response) => response,
                None => api.run(request).await,
            }
        };
        Router::new()
            .fallback_service(api)
            .layer(from_fn_with_state(Arc::new(self), respond))
    }

    fn of(bundle: Bundle, websockets: &[WebSocketAddress]) -> Self {
        let files = format!("\"{FILES}{}/", bundle.digest);
        Self {
            page: bundle.index.replace("\"./", &files).into(),
            security_policy: security_policy::header(websockets),
            bundle,
        }
    }

    /// `None` if the request is one for the API.
    fn respond(&self, request: &Request) -> Option<Response> {
        if !matches!(*request.method(), Method::GET | Method::HEAD) {
            return None;
        }
        let (path, headers) = (request.uri().path(), request.headers());
        let mut response = if let Some(file) = path.strip_prefix(FILES) {
            self.redirect_to_other_version(file, request.uri().query())
                .unwrap_or_else(|| self.file(file, headers))
        } else if path.starts_with(PAGE) {
            (
                [(header::CONTENT_TYPE, "text/html; charset=utf-8")],
                self.page.clone(),
            )
                .into_response()
        } else if path == "/console"
            || (path == "/" && accepts(headers, header::ACCEPT, "text/html"))
        {
            Redirect::to(PAGE).into_response()
        } else {
            return None;
        };
        let (headers, text) = (response.headers_mut(), HeaderValue::from_static);
        headers
            .entry(header::CACHE_CONTROL)
            .or_insert(text("no-store"));
        headers.insert(
            header::CONTENT_SECURITY_POLICY,
            self.security_policy.clone(),
        );
        headers.insert(header::X_CONTENT_TYPE_OPTIONS, text("nosniff"));
        // With `no-referrer`, a browser may send `Origin: null`, and the API would refuse the page's writes.
        headers.insert(header::REFERRER_POLICY, text("same-origin"));
        Some(response)
    }

    /// `None` if `path` has no digest of another version, or if no control plane seems to have that version any more.
    fn redirect_to_other_version(&self, path: &str, query: Option<&str>) -> Option<Response> {
        let (digest, _name) = path.split_once('/')?;
        let redirects: u8 = match query {
            Some(query) => query.strip_prefix("redirects=")?.parse().ok()?,
            None => 0,
        };
        (digest != self.bundle.digest && redirects < REDIRECTS_MAX).then(|| {
            let again = Redirect::temporary(&format!("?redirects={}", redirects + 1));
            // A load balancer for TCP chooses again only for a new connection.
            ([(header::CONNECTION, "close")], again).into_response()
        })
    }

    /// `path` is the digest, a slash and the name.
    fn file(&self, path: &str, headers: &HeaderMap) -> Response {
        let Some(file) = self.bundle.file(path) else {
            return (
                StatusCode::NOT_FOUND,
                "This version of the console has no such file. Reload the page.\n",
            )
                .into_response();
        };
        let described = [
            (header::CONTENT_TYPE, file.content_type()),
            (header::CACHE_CONTROL, "public, max-age=31536000, immutable"),
            (header::VARY, "Accept-Encoding"),
        ];
        if file.gzipped.len() < file.plain.len()
            && accepts(headers, header::ACCEPT_ENCODING, "gzip")
        {
            (
                described,
                [(header::CONTENT_ENCODING, "gzip")],
                file.gzipped,
            )
                .into_response()
        } else {
            (described, file.plain).into_response()
        }
    }
}

/// Whether a header such as `Accept` names this value, with a weight above 0.
fn accepts(headers: &HeaderMap, name: HeaderName, wanted: &str) -> bool {
    let lines = headers
        .get_all(name)
        .into_iter()
        .filter_map(|line| line.to_str().ok());
    lines.flat_map(|line| line.split(',')).any(|item| {
        let mut parts = item.split(';').map(str::trim);
        let is_refusal = |part: &str| {
            part.strip_prefix("q=")
                .is_some_and(|weight| weight.parse() == Ok(0.0_f32))
        };
        parts
            .next()
            .is_some_and(|value| value.eq_ignore_ascii_case(wanted))
            && !parts.any(is_refusal)
    })
}

#[cfg(test)]
mod tests {
    use axum::body::{Body, HttpBody as _};

    use super::*;
    use crate::bundle::File;

    const BUNDLE: Bundle = Bundle {
        digest: "d1",
        index: r#"<script src="./app.js"></script><link href="./fonts/a.woff2">"#,
        files: &[
            File {
                name: "app.js",
                plain: b"script",
                gzipped: b"gz",
            },
            File {
                name: "fonts/a.woff2",
                plain: b"font",
                gzipped: b"larger",
            },
        ],
    };

    fn send(method: &str, path: &str, headers: &[(&str, &str)]) -> Option<Response> {
        let request = Request::builder().method(method).uri(path);
        let request = headers.iter().fold(request, |request, (name, value)| {
            request.header(*name, *value)
        });
        Console::of(BUNDLE, &[]).respond(&request.body(Body::empty()).unwrap())
    }

    fn header<'a>(response: &'a Response, name: &str) -> &'a str {
        response
            .headers()
            .get(name)
            .map_or("", |value| value.to_str().unwrap())
    }

    #[test]
    fn every_view_gets_the_page_which_names_its_files_by_their_digest() {
        assert_eq!(
            Console::of(BUNDLE, &[]).page,
            r#"<script src="/console/files/d1/app.js"></script><link href="/console/files/d1/fonts/a.woff2">"#
        );
        for (method, path) in [
            ("GET", "/console/"),
            ("HEAD", "/console/tenants/a.js?b"),
            ("GET", "/console/../Cargo.toml"),
        ] {
            let page = send(method, path, &[]).unwrap();
            assert_eq!(page.status(), 200);
            assert_eq!(
                [
                    "content-type",
                    "cache-control",
                    "x-content-type-options",
                    "referrer-policy"
                ]
                .map(|name| header(&page, name)),
                [
                    "text/html; charset=utf-8",
                    "no-store",
                    "nosniff",
                    "same-origin"
                ]
            );
            assert!(header(&page, "content-security-policy").starts_with("default-src 'none';"));
        }
    }

    #[test]
    fn a_file_is_immutable_and_gzipped_if_that_is_accepted_and_smaller() {
        for (name, accepted, encoding, len) in [
            ("app.js", "br, GZip;q=0.5", "gzip", 2),
            ("app.js", "gzip; q=0.0, br", "", 6),
            ("app.js", "x-gzip2", "", 6),
            ("fonts/a.woff2", "gzip", "", 4),
        ] {
            let file = send(
                "GET",
                &format!("/console/files/d1/{name}"),
                &[("accept-encoding", accepted)],
            )
            .unwrap();
            assert_eq!(
                ["content-encoding", "cache-control", "vary"].map(|name| header(&file, name)),
                [
                    encoding,
                    "public, max-age=31536000, immutable",
                    "Accept-Encoding"
                ]
            );
            assert_eq!(file.body().size_hint().exact(), Some(len));
        }
    }

    #[test]
    fn a_file_of_another_version_is_asked_for_again_until_its_control_plane_responds() {
        let mut query = String::new();
        for _ in 0..REDIRECTS_MAX {
            let again = send("GET", &format!("{FILES}d0/app.js{query}"), &[]).unwrap();
            assert_eq!(again.status(), 307);
            assert_eq!(
                ["cache-control", "connection"].map(|name| header(&again, name)),
                ["no-store", "close"]
            );
            header(&again, "location").clone_into(&mut query);
        }
        for (digest, status) in [("d1", 200), ("d0", 404)] {
            let last = send("GET", &format!("{FILES}{digest}/app.js{query}"), &[]).unwrap();
            assert_eq!(last.status(), status);
        }
    }

    #[test]
    fn nothing_but_the_exact_path_gives_a_file_and_no_refusal_is_cached() {
        for path in [
            "",
            "d1",
            "d1/",
            "d0/app.js?redirects=15",
            "d0/app.js?redirects=256",
            "app.js",
            "d1/index.html",
            "d1/fonts",
            "d1//app.js",
            "d1/fonts/../app.js",
            "d1/../../Cargo.toml",
            "d1/%2e%2e%2fbuild.rs",
            "d1/app.js%00",
        ] {
            let refusal = send("GET", &format!("/console/files/{path}"), &[]).unwrap();
            assert_eq!(refusal.status(), 404, "{path}");
            assert_eq!(header(&refusal, "cache-control"), "no-store");
        }
    }

    #[test]
    fn only_browsers_are_led_from_the_root_to_the_console_and_the_rest_is_left_to_the_api() {
        let browser = [("accept", "text/html,application/xml;q=0.9,*/*;q=0.8")];
        for (path, headers) in [("/", &browser[..]), ("/console", &[])] {
            assert_eq!(
                header(&send("GET", path, headers).unwrap(), "location"),
                "/console/"
            );
        }
        assert!(send("GET", "/", &[("accept", "*/*")]).is_none());
        for (method, path) in [
            ("GET", "/v1/me"),
            ("GET", "/consoles"),
            ("POST", "/console/"),
            ("POST", "/"),
        ] {
            assert!(send(method, path, &browser).is_none(), "{method} {path}");
        }
    }
}
