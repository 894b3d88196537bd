//! Pages of lists.

use serde::Deserialize;
use tessera_api_types::headers::{PAGE_LIMIT_DEFAULT, PAGE_LIMIT_MAX};
use tessera_api_types::{ErrorCode, Page};
use tessera_domain::ListName;
use tessera_domain::user::EMAIL_LEN_MAX;
use time::OffsetDateTime;
use utoipa::IntoParams;

use crate::app::App;
use crate::error::ApiError;
use crate::input::filters::check_search_text;

/// Which page of a list.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ListParams {
    /// Items at most: 1 to 500, 50 unless given.
    #[param(minimum = 1, maximum = 500)]
    pub(crate) limit: Option<u32>,
    /// The `next_cursor` of the page before.
    pub(crate) cursor: Option<String>,
}

/// Which page of a search for organizations or users.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct SearchParams {
    /// Items at most: 1 to 500, 50 unless given.
    limit: Option<u32>,
    /// The `next_cursor` of the page before.
    cursor: Option<String>,
    /// Only those that have this text, in upper or lower case, in their name or in their slug or email address.
    #[param(value_type = String, required = false, max_length = 254, pattern = "^[^\\u0000]*$")]
    q: Option<String>,
}

impl SearchParams {
    /// The page of the list that `name` names, and the text to search for. That is empty if there is none.
    pub(crate) fn read<'a>(
        self,
        app: &'a App,
        name: &str,
    ) -> Result<(Paging<'a>, String), ApiError> {
        let Self { limit, cursor, q } = self;
        let text = q.unwrap_or_default();
        check_search_text(&text, EMAIL_LEN_MAX)?;
        let name = match text.as_str() {
            "" => name.to_owned(),
            text => format!("{name} with {text}"),
        };
        Ok((Paging::new(app, name, ListParams { limit, cursor })?, text))
    }
}

/// One page that is being read: where it starts and how much it holds.
pub(crate) struct Paging<'a> {
    app: &'a App,
    list: ListName,
    limit: u32,
    /// The key of the last item before it; empty at the start.
    pub(crate) after: String,
}

impl<'a> Paging<'a> {
    /// Reads the parameters for the list that `name` names, filters included.
    pub(crate) fn new(app: &'a App, name: String, params: ListParams) -> Result<Self, ApiError> {
        let limit = params.limit.unwrap_or(PAGE_LIMIT_DEFAULT);
        if !(1..=PAGE_LIMIT_MAX).contains(&limit) {
            let detail =
                format!("`limit` must be a whole number from 1 to {PAGE_LIMIT_MAX}; is {limit}");
            return Err(ApiError::new(ErrorCode::InvalidParameter, detail));
        }
        let list = ListName(name);
        let after = match params.cursor {
            None => String::new(),
            Some(cursor) => app
                .cursors
                .open(&list, &cursor, unix_now())
                .map_err(|error| ApiError::new(ErrorCode::InvalidCursor, error.to_string()))?,
        };
        Ok(Self {
            app,
            list,
            limit,
            after,
        })
    }

    /// How many items the page holds at most.
    pub(crate) const fn limit(&self) -> u32 {
        self.limit
    }

    /// The key in the cursor; `None` on the first page.
    pub(crate) fn start(&self) -> Option<String> {
        Some(self.after.clone()).filter(|key| !key.is_empty())
    }

    /// The cursor of this list that holds a key.
    pub(crate) fn cursor_of(&self, key: &str) -> String {
        self.app.cursors.seal(&self.list, key, unix_now())
    }

    /// A page whose source has chosen its end, and has named the key at which the next page starts.
    pub(crate) fn page_with_next<T>(&self, data: Vec<T>, next: Option<String>) -> Page<T> {
        let next_cursor = next.map(|key| self.cursor_of(&key));
        Page { data, next_cursor }
    }

    /// How many rows to read: one more than the page holds, to know whether there is a next.
    pub(crate) const fn rows(&self) -> u32 {
        self.limit + 1
    }

    /// The page of the rows that were read, with `key_of` each.
    pub(crate) fn page<R, T>(
        &self,
        rows: Vec<R>,
        key_of: impl Fn(&R) -> String,
        shape: impl Fn(R) -> T,
    ) -> Page<T> {
        self.page_before_more(rows, false, key_of, shape)
    }

    /// The same. `more`: there may be rows after these, however few these are.
    pub(crate) fn page_before_more<R, T>(
        &self,
        rows: Vec<R>,
        more: bool,
        key_of: impl Fn(&R) -> String,
        shape: impl Fn(R) -> T,
    ) -> Page<T> {
        let end = rows.last().filter(|_| more).map(&key_of);
        self.page_until(rows, end, key_of, shape)
    }

    /// The page of a search that has stopped at the key `end`, or has reached the end of the list. It may be empty and
    /// yet have a cursor.
    pub(crate) fn page_until<R, T>(
        &self,
        mut rows: Vec<R>,
        mut end: Option<String>,
        key_of: impl Fn(&R) -> String,
        shape: impl Fn(R) -> T,
    ) -> Page<T> {
        let limit = usize::try_from(self.limit).unwrap_or(usize::MAX);
        if rows.len() > limit {
            rows.truncate(limit);
            end = rows.last().map(key_of);
        }
        let next_cursor = end.map(|end| self.cursor_of(&end));
        Page {
            data: rows.into_iter().map(shape).collect(),
            next_cursor,
        }
    }
}

pub(crate) fn unix_now() -> u64 {
    u64::try_from(OffsetDateTime::now_utc().unix_timestamp()).unwrap_or(0)
}
