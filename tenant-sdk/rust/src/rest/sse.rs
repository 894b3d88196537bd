//! Parses server-sent events (HTML Living Standard, 9.2) from bytes that arrive in any parts.

use bytes::BytesMut;

/// Most bytes of one frame. The largest event of the API is far below.
pub(super) const FRAME_BYTES_MAX: usize = 1 << 20;

/// The fields between two empty lines.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Frame {
    pub(super) id: Option<String>,
    /// The field `event`. Items have none.
    pub(super) name: Option<String>,
    pub(super) data: Option<String>,
}

/// A frame has more than [`FRAME_BYTES_MAX`] bytes.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct FrameTooLarge;

/// The unread bytes of one response.
#[derive(Debug, Default)]
pub(super) struct Parser {
    unread: BytesMut,
    /// How many bytes of `unread` are known to have no line feed.
    searched: usize,
    frame: Frame,
    frame_bytes: usize,
}

impl Parser {
    pub(super) fn push(&mut self, bytes: &[u8]) {
        self.unread.extend_from_slice(bytes);
    }

    /// The next complete frame. `None` asks for more bytes.
    pub(super) fn next(&mut self) -> Result<Option<Frame>, FrameTooLarge> {
        loop {
            let line = self.next_line();
            self.frame_bytes += line.as_ref().map_or(0, BytesMut::len);
            if self.frame_bytes + self.searched > FRAME_BYTES_MAX {
                return Err(FrameTooLarge);
            }
            let Some(line) = line else { return Ok(None) };
            let line = String::from_utf8_lossy(&line);
            let line = line.trim_end_matches(['\n', '\r']);
            if line.is_empty() {
                self.frame_bytes = 0;
                return Ok(Some(std::mem::take(&mut self.frame)));
            }
            self.frame.add(line);
        }
    }

    fn next_line(&mut self) -> Option<BytesMut> {
        let mut unsearched = self.unread.iter().skip(self.searched);
        let Some(offset) = unsearched.position(|byte| *byte == b'\n') else {
            self.searched = self.unread.len();
            return None;
        };
        let length = std::mem::take(&mut self.searched) + offset + 1;
        Some(self.unread.split_to(length))
    }
}

impl Frame {
    fn add(&mut self, line: &str) {
        let (field, value) = line.split_once(':').unwrap_or((line, ""));
        let value = value.strip_prefix(' ').unwrap_or(value);
        match (field, &mut self.data) {
            ("id", _) => self.id = Some(value.to_owned()),
            ("event", _) => self.name = Some(value.to_owned()),
            ("data", Some(data)) => data.extend(["\n", value]),
            ("data", None) => self.data = Some(value.to_owned()),
            // A comment, or a field that this API does not use.
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn frames_are_the_same_however_the_bytes_are_split() {
        let text = "id: 1\r\ndata: ü\r\n: comment\r\ndata:b\r\n\r\nevent: end\n\nid: incomplete\n";
        let item = Frame {
            id: Some("1".into()),
            name: None,
            data: Some("ü\nb".into()),
        };
        let end = Frame {
            name: Some("end".into()),
            ..Frame::default()
        };
        let expected = [item, end];
        for size in 1..=text.len() {
            let (mut parser, mut frames) = (Parser::default(), Vec::new());
            for part in text.as_bytes().chunks(size) {
                parser.push(part);
                frames.extend(std::iter::from_fn(|| parser.next().unwrap()));
            }
            assert_eq!(frames, expected, "parts of {size} bytes");
        }
    }

    #[test]
    fn a_frame_is_bounded_and_a_stream_is_not() {
        let half = "x".repeat(FRAME_BYTES_MAX / 2);
        let parse = |text: String| {
            let mut parser = Parser::default();
            parser.push(text.as_bytes());
            std::iter::from_fn(|| parser.next().transpose())
                .take(9)
                .collect::<Result<Vec<_>, _>>()
        };
        assert_eq!(
            parse(format!("data: {half}\n\n").repeat(3)).unwrap().len(),
            3
        );
        assert_eq!(
            parse(format!("data: {half}\n").repeat(2)),
            Err(FrameTooLarge)
        );
        assert_eq!(parse(half.repeat(3)), Err(FrameTooLarge));
    }
}
