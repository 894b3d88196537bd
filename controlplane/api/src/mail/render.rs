//! Writes a mail as plain text and as HTML.
//!
//! The HTML has tables and inline styles, because mail programs ignore much else. It loads nothing from anywhere.

use tessera_domain::branding::Branding;

use super::content::{Block, Mail};
use super::rendered::RenderedMail;

const TABLE: &str = r#"table role="presentation" cellpadding="0" cellspacing="0""#;
const FONT: &str = "font-family:-apple-system,'Segoe UI',Helvetica,Arial,sans-serif";
const SMALL: &str = "font-size:13px;line-height:20px;color:#59616e";

pub(super) fn render(mail: Mail, branding: &Branding) -> RenderedMail {
    RenderedMail {
        text: text(&mail, branding),
        html: Some(html(&mail, branding)),
        sender_name: Some(branding.product_name.clone()),
        to: mail.to,
        subject: mail.subject,
    }
}

fn text(mail: &Mail, branding: &Branding) -> String {
    let blocks: String = mail.blocks.iter().map(block_as_text).collect();
    let links: String = branding
        .links()
        .map(|(label, url)| format!("{label}: {}\n", url.trim_start_matches("mailto:")))
        .collect();
    let (greeting, product) = (&mail.greeting, &branding.product_name);
    format!("{greeting}\n\n{blocks}-- \n{product}\n{links}")
}

fn block_as_text(block: &Block) -> String {
    match block {
        Block::Paragraph(text) | Block::TextOnly(text) => format!("{text}\n\n"),
        // The URL has a line of its own, so that programs find its end.
        Block::Button { label, url } => format!("{label}:\n\n{url}\n\n"),
    }
}

fn html(mail: &Mail, branding: &Branding) -> String {
    let (subject, product) = (escape(&mail.subject), escape(&branding.product_name));
    let greeting = paragraph(&mail.greeting);
    let blocks: String = mail.blocks.iter().map(block_as_html).collect();
    let links: Vec<String> = branding
        .links()
        .map(|(label, url)| format!(r#"<a href="{}" style="{SMALL}">{label}</a>"#, escape(url)))
        .collect();
    let links = links.join(" &middot;\n");
    format!(
        r#"<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>{subject}</title>
</head>
<body style="margin:0;padding:24px 12px;background:#f5f6f8">
<{TABLE} align="center" width="100%" style="max-width:560px;{FONT};color:#1a1f29;word-break:break-word">
<tr><td style="padding:0 28px 16px;font-size:18px;font-weight:600">{product}</td></tr>
<tr><td style="padding:28px 28px 12px;background:#ffffff;border-radius:8px;font-size:15px;line-height:24px">
{greeting}{blocks}</td></tr>
<tr><td style="padding:16px 28px;{SMALL}">{links}</td></tr>
</table>
</body>
</html>
"#
    )
}

fn block_as_html(block: &Block) -> String {
    match block {
        Block::Paragraph(text) => paragraph(text),
        Block::Button { label, url } => button(label, url),
        Block::TextOnly(_) => String::new(),
    }
}

fn paragraph(text: &str) -> String {
    let text = escape(text).replace('\n', "<br>\n");
    format!("<p style=\"margin:0 0 16px\">{text}</p>\n")
}

fn button(label: &str, url: &str) -> String {
    let (label, url) = (escape(label), escape(url));
    format!(
        r#"<{TABLE} style="margin:24px 0 16px"><tr><td style="background:#1a1f29;border-radius:6px">
<a href="{url}" style="display:inline-block;padding:10px 20px;color:#ffffff;font-weight:600;text-decoration:none">{label}</a>
</td></tr></table>
<p style="margin:0 0 16px;{SMALL}">Or copy this address into your browser:<br>
{url}
</p>
"#
    )
}

/// For the content of an element, and for an attribute in double quotes.
fn escape(text: &str) -> String {
    text.replace('&', "&amp;")
        .replace('<', "&lt;")
        .replace('>', "&gt;")
        .replace('"', "&quot;")
}
