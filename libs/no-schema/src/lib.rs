//! Stands in for `utoipa` where no API document is made, so that users of the SDK do not compile it.
//!
//! An attribute such as `#[schema(…)]` is an error unless a derive claims it. Without this crate, each of the hundreds of them
//! in `api-types` would have to be wrapped in `cfg_attr`.

use proc_macro::TokenStream;

/// Accepts the attributes `#[schema(…)]`, and derives nothing.
#[proc_macro_derive(ToSchema, attributes(schema))]
pub fn to_schema(_item: TokenStream) -> TokenStream {
    TokenStream::new()
}
