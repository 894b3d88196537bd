//! Gives all handlers one type before axum sees them.
//!
//! axum's routing is generic over the handler. With a type for each of some 200 operations, it would be compiled as often, and
//! the compiler would prove dozens of times for each handler that its future can be sent to another thread. For the same
//! reason, futures that many handlers await are boxed (`caller`, `read`, `visitor`).

use std::sync::Arc;

use axum::extract::Request;
use axum::handler::Handler;
use axum::response::Response;
use futures_util::future::BoxFuture;

use crate::app::App;

/// Any handler, with its extractors.
#[derive(Clone, Copy)]
pub(crate) struct ErasedHandler(pub(crate) fn(Request, Arc<App>) -> BoxFuture<'static, Response>);

impl Handler<Self, Arc<App>> for ErasedHandler {
    type Future = BoxFuture<'static, Response>;

    fn call(self, request: Request, app: Arc<App>) -> Self::Future {
        self.0(request, app)
    }
}

/// [`utoipa_axum::routes`] with erased handlers. They must be defined in the module that uses this, and share their path.
macro_rules! routes {
    ($($handler:ident),+) => {{
        $(let $handler = $crate::routing::handler::ErasedHandler(|request, app| {
            axum::handler::Handler::call($handler, request, app)
        });)+
        utoipa_axum::routes!($($handler),+)
    }};
}

pub(crate) use routes;
