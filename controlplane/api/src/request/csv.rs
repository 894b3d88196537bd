//! Sends a table as a CSV file (RFC 4180, UTF-8) that is safe to open in a spreadsheet.
//!
//! The table is read and sent in pages, so an export holds little memory and may take longer than other requests. If it
//! fails after its first page, the connection is cut: a file that lacks rows never looks complete.

use std::fmt::Display;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, Bytes};
use axum::extract::FromRequestParts;
use axum::http::header;
use axum::http::request::Parts;
use axum::response::{IntoResponse, Response};
use csv::{QuoteStyle, Terminator, WriterBuilder};
use futures_util::stream::BoxStream;
use futures_util::{Stream, StreamExt as _, TryStreamExt as _, stream};
use tessera_api_types::ErrorCode;
use tessera_domain::spreadsheet::text_field;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;
use tokio::sync::{Semaphore, mpsc};
use tokio::time::{Instant, sleep, timeout};

use crate::admission::permits::RequestPermits;
use crate::app::{App, EXPORTS_MAX};
use crate::error::ApiError;
use crate::telemetry::request_log::RequestSubject;

/// Rows at most of a file of the audit log, or of sorted usage.
pub(crate) const ROWS_MAX: u32 = 100_000;
/// How long a caller may take to receive one page.
const PAGE_LIMIT: Duration = Duration::from_secs(30);
/// How long an export may take.
const EXPORT_LIMIT: Duration = Duration::from_secs(10 * 60);

/// The cells of one line.
pub(crate) type Row = Vec<Cell>;

/// One field, as it is written.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Cell(String);

impl Cell {
    pub(crate) const EMPTY: Self = Self(String::new());

    /// A text, which stays text in a spreadsheet.
    pub(crate) fn text(text: impl Display) -> Self {
        Self(text_field(text.to_string()))
    }

    pub(crate) fn optional_text(text: Option<impl Display>) -> Self {
        text.map_or(Self::EMPTY, Self::text)
    }

    /// A decimal number, such as `-12.000500`. Anything else is written as text.
    pub(crate) fn number(number: impl Display) -> Self {
        let text = number.to_string();
        if text.parse::<f64>().is_ok() {
            Self(text)
        } else {
            Self::text(text)
        }
    }

    /// A time by RFC 3339.
    pub(crate) fn time(time: OffsetDateTime) -> Self {
        Self(time.format(&Rfc3339).unwrap_or_default())
    }
}

impl AsRef<[u8]> for Cell {
    fn as_ref(&self) -> &[u8] {
        self.0.as_bytes()
    }
}

/// Refuses an export that would have too many rows.
pub(crate) fn check_row_count(rows: u64, advice: &str) -> Result<(), ApiError> {
    if rows <= u64::from(ROWS_MAX) {
        return Ok(());
    }
    let detail = format!("a CSV export is limited to {ROWS_MAX} rows; {advice}");
    Err(ApiError::new(ErrorCode::InvalidParameter, detail))
}

/// A request for a CSV file.
pub(crate) struct CsvExport {
    app: Arc<App>,
    permits: RequestPermits,
    about: RequestSubject,
}

/// What the task of an export hands to its connection.
enum Part {
    Lines(Bytes),
    End,
}

impl FromRequestParts<Arc<App>> for CsvExport {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, app: &Arc<App>) -> Result<Self, ApiError> {
        let permits = parts.extensions.get().cloned();
        let export = permits.map(|permits| Self {
            app: app.clone(),
            permits,
            about: parts.extensions.get().cloned().unwrap_or_default(),
        });
        std::future::ready(export.ok_or_else(ApiError::internal)).await
    }
}

impl CsvExport {
    /// Responds with the file `name.csv`. The first page is read at once, so that its error is the response.
    pub(crate) async fn respond(
        self,
        name: &str,
        columns: &[&str],
        pages: impl Stream<Item = Result<Vec<Row>, ApiError>> + Send + 'static,
    ) -> Result<Response, ApiError> {
        let Self {
            app,
            permits,
            about,
        } = self;
        let share = about
            .holder()
            .map(|holder| app.export_shares.try_acquire(holder))
            .transpose()?;
        let of_all = app.exports.clone().try_acquire_owned().map_err(|_none| {
            let detail = format!("{EXPORTS_MAX} CSV exports are already running");
            ApiError::new(ErrorCode::Overloaded, detail)
        })?;
        let mut pages = pages.boxed().fuse().boxed();
        let mut first = vec![columns.iter().map(Cell::text).collect()];
        first.extend(pages.try_next().await?.unwrap_or_default());
        // An export counts as one of its caller's requests until it ends.
        let of_customer = permits.take_of_customer();
        let (sender, receiver) = mpsc::channel(1);
        let (exports, stopping) = (app.exports.clone(), app.stopping.clone());
        app.tasks.spawn(async move {
            let sending = timeout(EXPORT_LIMIT, send(first, pages, sender, exports));
            stopping.run_until_cancelled(sending).await;
            drop((of_all, of_customer, share));
        });
        let disposition = format!("attachment; filename=\"{name}.csv\"");
        let headers = [
            (header::CONTENT_TYPE, "text/csv; charset=utf-8"),
            (header::CONTENT_DISPOSITION, disposition.as_str()),
        ];
        Ok((headers, body_of(receiver)).into_response())
    }
}

/// Returns `None` if the export has failed.
async fn send(
    first: Vec<Row>,
    mut pages: BoxStream<'static, Result<Vec<Row>, ApiError>>,
    sender: mpsc::Sender<Part>,
    exports: Arc<Semaphore>,
) -> Option<()> {
    let mut page = Some(first);
    while let Some(rows) = page {
        let lines = Part::Lines(lines_of(rows).ok()?);
        sender.send_timeout(lines, PAGE_LIMIT).await.ok()?;
        let began = Instant::now();
        page = pages.try_next().await.ok()?;
        // So all exports together keep about one connection to the database busy.
        let others = (EXPORTS_MAX - exports.available_permits()).saturating_sub(1);
        sleep(began.elapsed() * u32::try_from(others).ok()?).await;
    }
    sender.send_timeout(Part::End, PAGE_LIMIT).await.ok()
}

/// All fields but numbers are quoted, because some spreadsheets also take `;` and tabs as separators.
fn lines_of(rows: Vec<Row>) -> io::Result<Bytes> {
    let mut writer = WriterBuilder::new()
        .terminator(Terminator::CRLF)
        .quote_style(QuoteStyle::NonNumeric)
        .from_writer(Vec::new());
    for row in rows {
        writer.write_record(row)?;
    }
    let lines = writer.into_inner().map_err(csv::IntoInnerError::into_error);
    lines.map(Bytes::from)
}

fn body_of(receiver: mpsc::Receiver<Part>) -> Body {
    Body::from_stream(stream::try_unfold(receiver, |mut receiver| async move {
        match receiver.recv().await {
            Some(Part::Lines(lines)) => Ok(Some((lines, receiver))),
            Some(Part::End) => Ok(None),
            None => Err(io::Error::other("the export has failed")),
        }
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn exported(pages: Vec<Result<Vec<Row>, ApiError>>) -> Result<Bytes, axum::Error> {
        let (sender, receiver) = mpsc::channel(1);
        let exports = Arc::new(Semaphore::new(EXPORTS_MAX));
        let first = vec![vec![Cell::text("name"), Cell::text("amount")]];
        tokio::spawn(send(first, stream::iter(pages).boxed(), sender, exports));
        axum::body::to_bytes(body_of(receiver), usize::MAX).await
    }

    #[tokio::test]
    async fn text_stays_text_and_numbers_stay_numbers() {
        let pages = [
            vec![vec![Cell::text("=1+1"), Cell::number(-5)]],
            Vec::new(),
            vec![
                vec![Cell::text("007"), Cell::number("0.000500")],
                vec![Cell::text("a\",=b;\r\n=c"), Cell::number("=1")],
                vec![Cell::time(OffsetDateTime::UNIX_EPOCH), Cell::EMPTY],
            ],
        ];
        let expected = "\"name\",\"amount\"\r\n\"'=1+1\",-5\r\n\"'007\",0.000500\r\n\
            \"a\"\",=b;\r\n=c\",\"'=1\"\r\n\"1970-01-01T00:00:00Z\",\"\"\r\n";
        assert_eq!(exported(pages.map(Ok).into()).await.unwrap(), expected);
    }

    #[test]
    fn a_file_has_a_bounded_number_of_rows() {
        assert!(check_row_count(100_000, "").is_ok());
        let refused = check_row_count(100_001, "").unwrap_err();
        assert_eq!(refused.refusal().code, ErrorCode::InvalidParameter);
    }

    #[tokio::test]
    async fn a_file_that_lacks_a_page_does_not_end() {
        let pages = vec![Ok(Vec::new()), Err(ApiError::unavailable())];
        assert!(exported(pages).await.is_err());
    }
}
