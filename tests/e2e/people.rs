//! The commands of the pages about people and their second factors.

use crate::dev::Sandbox;
use crate::pages::follow_in;

const PAGE: &str = include_str!("../../docs/people.md");
const TWO_FACTOR: &str = include_str!("../../docs/two-factor.md");

#[tokio::test]
async fn the_commands_of_the_page_invite_people_and_sign_them_in() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let path = "```sh\nexport PATH=\"$PWD/target/release:$PATH\"\n```\n";
    follow_in(&sandbox, &format!("{path}{PAGE}{TWO_FACTOR}")).await;
    dev.stop().await;
}
