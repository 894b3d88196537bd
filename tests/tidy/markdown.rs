//! Reads as much of Markdown as the pages of this repository use.

/// The text of a page without its fenced code blocks.
#[derive(Debug)]
pub(crate) struct Prose(String);

impl Prose {
    pub(crate) fn of(page: &str) -> Self {
        let mut is_code = false;
        let lines = page.lines().filter(|line| {
            let is_fence = line.trim_start().starts_with("```");
            is_code ^= is_fence;
            !is_code && !is_fence
        });
        Self(lines.collect::<Vec<_>>().join("\n"))
    }

    pub(crate) fn headings(&self) -> impl Iterator<Item = &str> {
        let lines = self.0.lines().filter(|line| line.starts_with('#'));
        lines.filter_map(|line| line.trim_start_matches('#').strip_prefix(' '))
    }

    /// The anchors that code hosts give the headings. A heading that is repeated gets `-1`, `-2`, and so on.
    pub(crate) fn anchors(&self) -> Vec<String> {
        let plain: Vec<String> = self.headings().map(anchor).collect();
        let numbered = plain.iter().enumerate().map(|(at, anchor)| {
            match plain[..at]
                .iter()
                .filter(|earlier| *earlier == anchor)
                .count()
            {
                0 => anchor.clone(),
                repeats => format!("{anchor}-{repeats}"),
            }
        });
        numbered.collect()
    }

    /// The texts between backticks.
    pub(crate) fn code_spans(&self) -> impl Iterator<Item = &str> {
        self.0.split('`').skip(1).step_by(2)
    }

    /// The targets of links and images.
    pub(crate) fn links(&self) -> impl Iterator<Item = &str> {
        let outside_of_code = self.0.split('`').step_by(2);
        outside_of_code
            .flat_map(|text| text.split("](").skip(1))
            .filter_map(|rest| rest.split(')').next())
    }
}

fn anchor(heading: &str) -> String {
    let mut anchor = heading.to_lowercase().replace(' ', "-");
    anchor.retain(|letter| letter.is_alphanumeric() || letter == '-' || letter == '_');
    anchor
}

#[test]
fn code_has_neither_headings_nor_links() {
    let page = "# The `ssh` module, v1.2\n```sh\n# [a](b)\n```\n## New\n| [`c`](d.md#e) | `f[0](g)` |\n## New\n";
    let prose = Prose::of(page);
    assert_eq!(prose.anchors(), ["the-ssh-module-v12", "new", "new-1"]);
    assert_eq!(prose.links().collect::<Vec<_>>(), ["d.md#e"]);
    assert_eq!(
        prose.code_spans().collect::<Vec<_>>(),
        ["ssh", "c", "f[0](g)"]
    );
}
