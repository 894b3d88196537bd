//! What a mail says, apart from its branding and its form.

use std::time::Duration;

/// How long a mail is worth sending, unless it has a link that expires.
const KEEP_FOR_DEFAULT: Duration = Duration::from_hours(3 * 24);

/// A mail. All its texts are plain, and appear in the order in which they were added. It has no `Debug`, because it may
/// hold a link that signs in.
#[derive(Clone)]
#[must_use]
pub(crate) struct Mail {
    pub(super) to: String,
    pub(super) subject: String,
    pub(super) greeting: String,
    pub(super) blocks: Vec<Block>,
    pub(super) keep_for: Duration,
}

#[derive(Clone)]
pub(super) enum Block {
    Paragraph(String),
    Button { label: String, url: String },
    TextOnly(String),
}

impl Mail {
    /// `to` is one address, without a name.
    pub(crate) fn new(to: impl Into<String>, subject: impl Into<String>) -> Self {
        Self {
            to: to.into(),
            subject: subject.into(),
            greeting: "Hello,".to_owned(),
            blocks: Vec::new(),
            keep_for: KEEP_FOR_DEFAULT,
        }
    }

    /// Greets the recipient by name.
    pub(crate) fn greeting(mut self, name: impl Into<String>) -> Self {
        let name: String = name.into();
        if !name.is_empty() {
            self.greeting = format!("Hello {name},");
        }
        self
    }

    pub(crate) fn paragraph(mut self, text: impl Into<String>) -> Self {
        self.blocks.push(Block::Paragraph(text.into()));
        self
    }

    /// Adds the one thing that the recipient should do.
    pub(crate) fn button(mut self, label: impl Into<String>, url: impl Into<String>) -> Self {
        let (label, url) = (label.into(), url.into());
        self.blocks.push(Block::Button { label, url });
        self
    }

    /// Adds a paragraph that the HTML leaves out, for those who have no browser.
    pub(crate) fn text_only(mut self, text: impl Into<String>) -> Self {
        self.blocks.push(Block::TextOnly(text.into()));
        self
    }

    /// The mail is dropped if it cannot be sent within this time, such as the life of its link.
    pub(crate) fn keep_for(mut self, duration: Duration) -> Self {
        self.keep_for = duration;
        self
    }
}
