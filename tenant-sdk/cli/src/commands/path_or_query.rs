//! Clients and credentials have two routes for each operation: one takes the name in its path, and one in its query.

/// Calls the first method if a path can hold the name, and otherwise the second, with all that follows them. The query is not
/// always used, because older servers know only the path.
macro_rules! path_or_query {
    ($fits_in_path:expr, $api:ident.[$by_path:ident | $by_query:ident] $($call:tt)*) => {
        if $fits_in_path {
            $api.$by_path $($call)*
        } else {
            $api.$by_query $($call)*
        }
    };
}

pub(super) use path_or_query;
