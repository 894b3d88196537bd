//! The commands of the page about organizations and their people.

use crate::dev::Sandbox;
use crate::pages::follow_in;

const PAGE: &str = include_str!("../../docs/organizations.md");

#[tokio::test]
async fn the_commands_of_the_page_set_up_organizations_and_sign_people_in() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    follow_in(&sandbox, PAGE).await;
    dev.stop().await;
}
