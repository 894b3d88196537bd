//! The text that `tessera dev` prints when everything runs: addresses, and example commands to copy.
//!
//! A terminal gets a summary that fits one screen, and the whole text goes to a file.

use std::fmt::Write as _;
use std::path::Path;
use std::time::Duration;

use tessera_tenancy::LimitCode;

use super::seed::ORGANIZATION;
use super::seed::user::Users;
use tessera_api_types::context::{Context, Login, OtherPorts, TenantContext};

/// The file in the data folder that has the whole text, if a terminal got the summary.
pub(crate) const GUIDE_FILE: &str = "getting-started.txt";

/// The values that the banner shows.
#[derive(Debug)]
pub(crate) struct Banner<'a> {
    pub(crate) context: &'a Context,
    pub(crate) users: &'a Users,
    /// The data folder, as the user wrote it.
    pub(crate) data: &'a Path,
    /// The command that starts this program from the working folder.
    pub(crate) tessera: &'a str,
    /// The option that client commands need to find the context, for example ` --context /x/dev.json`.
    pub(crate) context_option: &'a str,
    /// The steps of the start, and how long each took.
    pub(crate) steps: &'a [(String, Duration)],
    pub(crate) total: Duration,
    pub(crate) is_ephemeral: bool,
}

impl Banner<'_> {
    pub(crate) fn text(&self) -> String {
        let mut text = String::new();
        // Writing to a `String` cannot fail.
        self.write(&mut text).unwrap_or_default();
        text
    }

    /// Fits 80 columns and 24 rows. The link is never broken, so that it can be clicked.
    pub(crate) fn summary(&self) -> String {
        let Context {
            api_url,
            mqtt_host,
            mqtt_port,
            ..
        } = self.context;
        let (tessera, option) = (self.tessera, self.context_option);
        let kept = if self.is_ephemeral {
            " (removed on exit)"
        } else {
            ""
        };
        let mut lines = vec![
            format!(
                "Tessera {} is ready in {} (development mode, not for production)\n",
                env!("CARGO_PKG_VERSION"),
                seconds(self.total)
            ),
            format!("  Console   {api_url}/console/"),
            format!("  API       {api_url}/v1"),
            format!("  MQTT      mqtt://{mqtt_host}:{mqtt_port}"),
        ];
        if let Some(login) = self
            .context
            .tenant(None)
            .and_then(|tenant| tenant.credentials.first())
        {
            lines.push(format!("  Username  {}", login.username));
            lines.push(format!("  Password  {}", login.password.expose()));
        }
        lines.extend([
            format!("  Data      {}{kept}\n", self.data.display()),
            "API keys, TLS and WebSocket ports, and commands to try:".to_owned(),
            format!(
                "  cat {}\n",
                shell_word(&self.data.join(GUIDE_FILE).display().to_string())
            ),
            "Open the console with this one-time link, valid for an hour:\n".to_owned(),
            format!("  {}\n", self.users.console_link),
            "Press Ctrl-C to stop. For a new link, run:".to_owned(),
            format!("  {tessera} console{option}"),
        ]);
        lines.join("\n")
    }

    fn write(&self, out: &mut String) -> std::fmt::Result {
        let kept = if self.is_ephemeral {
            "removed at the end"
        } else {
            "kept"
        };
        writeln!(
            out,
            "\n  Tessera {} · development mode, data in {} ({kept}) · not for production",
            env!("CARGO_PKG_VERSION"),
            self.data.display()
        )?;
        for (what, took) in self.steps {
            writeln!(out, "  ✓ {what:<58} {}", seconds(*took))?;
        }
        writeln!(out, "  ready in {}\n", seconds(self.total))?;
        self.write_addresses(out)?;
        self.write_first_message(out)?;
        self.write_limits(out)?;
        self.write_sign_in(out)?;
        // It is last, because the beginning of the banner may have left the screen.
        self.write_console(out)?;
        writeln!(
            out,
            "  Logs are in {}/logs. Ctrl-C stops everything.",
            self.data.display()
        )
    }

    fn write_addresses(&self, out: &mut String) -> std::fmt::Result {
        let Context {
            api_url,
            api_tls_url,
            mqtt_host,
            mqtt_port,
            further_mqtt_ports,
            other_ports,
            platform_api_key,
            tenants,
        } = self.context;
        writeln!(out, "  Console       {api_url}/console/")?;
        writeln!(out, "  API           {api_url}/v1")?;
        if let Some(url) = api_tls_url {
            writeln!(out, "  API, TLS      {url}/v1")?;
        }
        writeln!(
            out,
            "  MQTT          {mqtt_host}:{mqtt_port}   (3.1, 3.1.1 and 5 over TCP)"
        )?;
        for port in further_mqtt_ports {
            writeln!(out, "  and           {mqtt_host}:{port}   (another node)")?;
        }
        if let Some(ports) = other_ports {
            let OtherPorts {
                mqtts_port,
                ws_port,
                wss_port,
                ca_file,
            } = ports;
            let ca_file = ca_file.display();
            writeln!(
                out,
                "  MQTT, TLS     {mqtt_host}:{mqtts_port}   (trust {ca_file})"
            )?;
            writeln!(out, "  WebSocket     ws://{mqtt_host}:{ws_port}/mqtt")?;
            writeln!(out, "  and over TLS  wss://{mqtt_host}:{wss_port}/mqtt")?;
            writeln!(
                out,
                "  HTTP publish  http://{mqtt_host}:{ws_port}/v1/messages"
            )?;
        }
        for tenant in tenants {
            let names: Vec<&str> = tenant
                .credentials
                .iter()
                .map(|login| login.username.as_str())
                .collect();
            let (slug, plan) = (&tenant.slug, &tenant.plan);
            writeln!(
                out,
                "  Tenant        {slug} (plan {plan}): {}",
                names.join(", ")
            )?;
            if let Some(key) = &tenant.api_key {
                writeln!(out, "  Tenant key    {}", key.expose())?;
            }
        }
        writeln!(out, "  Platform key  {}\n", platform_api_key.expose())
    }

    fn write_first_message(&self, out: &mut String) -> std::fmt::Result {
        let Some(tenant) = self.context.tenant(None) else {
            return Ok(());
        };
        let (Some(first), Some(last)) = (tenant.credentials.first(), tenant.credentials.last())
        else {
            return Ok(());
        };
        let (host, port) = (&self.context.mqtt_host, self.context.mqtt_port);
        let (tessera, option) = (self.tessera, self.context_option);
        writeln!(out, "  Send a first message from two other terminals:")?;
        writeln!(
            out,
            "    mosquitto_sub -h {host} -p {port} -u {} -P {} -t 'sensors/#' -v",
            first.username,
            first.password.expose()
        )?;
        writeln!(
            out,
            "    mosquitto_pub -h {host} -p {port} -u {} -P {} -t sensors/1/temp -m 21.5",
            last.username,
            last.password.expose()
        )?;
        if let Some(ports) = &self.context.other_ports {
            self.write_tls_and_websocket(out, ports, last)?;
        }
        writeln!(out, "  The same with this program:")?;
        writeln!(out, "    {tessera} sub{option} 'sensors/#'")?;
        writeln!(
            out,
            "    {tessera} pub{option} --as {} sensors/1/temp 21.5",
            last.username
        )?;
        if let Some(key) = &tenant.api_key {
            let (url, slug) = (&self.context.api_url, &tenant.slug);
            writeln!(out, "  Read the quotas of {slug} through the API:")?;
            writeln!(
                out,
                "    curl -s {url}/v1/tenants/{slug}/quotas -H 'Authorization: Bearer {}'",
                key.expose()
            )?;
        }
        writeln!(out)
    }

    /// The same message over TLS and over WebSocket.
    fn write_tls_and_websocket(
        &self,
        out: &mut String,
        ports: &OtherPorts,
        login: &Login,
    ) -> std::fmt::Result {
        let host = &self.context.mqtt_host;
        let (name, password) = (&login.username, login.password.expose());
        let ca_file = shell_word(&ports.ca_file.display().to_string());
        writeln!(
            out,
            "  The same over TLS, and over WebSocket with MQTT.js (`npm install mqtt`):"
        )?;
        writeln!(
            out,
            "    mosquitto_pub -h {host} -p {} --cafile {ca_file} -u {name} -P {password} -t sensors/1/temp -m 21.5",
            ports.mqtts_port
        )?;
        for (scheme, port, trust) in [
            ("ws", ports.ws_port, ""),
            ("wss", ports.wss_port, &*ca_file),
        ] {
            let trust = match trust {
                "" => String::new(),
                file => format!("NODE_EXTRA_CA_CERTS={file} "),
            };
            writeln!(
                out,
                "    {trust}node -e \"const c = require('mqtt').connect('{scheme}://{host}:{port}/mqtt', \
                 {{username: '{name}', password: '{password}'}}); \
                 c.publish('sensors/1/temp', '21.5', () => c.end())\""
            )?;
        }
        Ok(())
    }

    fn write_limits(&self, out: &mut String) -> std::fmt::Result {
        let Some(small) = self.context.tenants.get(1) else {
            return Ok(());
        };
        let (tessera, option) = (self.tessera, self.context_option);
        let TenantContext { slug, plan, .. } = small;
        let quota = LimitCode::PublishesPerSecond;
        writeln!(
            out,
            "  Try a limit: the plan {plan} limits {quota} of tenant {slug}. These commands are slowed by the \
             limit, raise it (this takes effect at once), and reset it:"
        )?;
        writeln!(
            out,
            "    {tessera} pub{option} --tenant {slug} --repeat 1000 storm hello"
        )?;
        writeln!(out, "    {tessera} quota{option} set {slug} {quota}=5000")?;
        writeln!(out, "    {tessera} quota{option} reset {slug} {quota}\n")
    }

    fn write_console(&self, out: &mut String) -> std::fmt::Result {
        let (tessera, option) = (self.tessera, self.context_option);
        writeln!(
            out,
            "  Open the console:\n\n    {}\n",
            self.users.console_link
        )?;
        writeln!(
            out,
            "  This link signs you in once, within an hour. For a new one: {tessera} console{option}"
        )
    }

    fn write_sign_in(&self, out: &mut String) -> std::fmt::Result {
        let (tessera, option) = (self.tessera, self.context_option);
        let (email, password) = (self.users.owner.email, self.users.owner.password.expose());
        writeln!(
            out,
            "  Sign in as the owner of the organization {ORGANIZATION}, which has both tenants. `sign-out` goes back to the platform key:"
        )?;
        writeln!(
            out,
            "    TESSERA_USER_PASSWORD={password} {tessera} sign-in{option} {email}\n"
        )
    }
}

fn seconds(duration: Duration) -> String {
    format!("{:.2} s", duration.as_secs_f64())
}

/// Quotes a word for a shell, if necessary.
pub(crate) fn shell_word(text: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "/._-+:=@%".contains(c);
    if !text.is_empty() && text.chars().all(is_plain) {
        return text.to_owned();
    }
    format!("'{}'", text.replace('\'', r"'\''"))
}

/// The path with which a program is started from the folder `from`: relative if the program is in a folder below
/// it, otherwise absolute.
pub(crate) fn path_from(program: &Path, from: &Path) -> String {
    let below = program
        .strip_prefix(from)
        .ok()
        .filter(|rest| rest.components().count() > 1);
    let path = below.unwrap_or(program);
    shell_word(&path.display().to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_banner_has_complete_commands() {
        let context = tessera_api_types::context::example();
        let text = Banner {
            context: &context,
            users: &crate::dev::seed::user::example(),
            data: Path::new(".tessera/dev"),
            tessera: "target/release/tessera",
            context_option: "",
            steps: &[(
                "PostgreSQL 15.18, private".into(),
                Duration::from_millis(312),
            )],
            total: Duration::from_millis(1_204),
            is_ephemeral: false,
        }
        .text();
        for line in [
            "  ✓ PostgreSQL 15.18, private                                  0.31 s",
            "  ready in 1.20 s",
            "    mosquitto_sub -h 127.0.0.1 -p 1883 -u demo.device-1 -P tsd_demo.device-1 -t 'sensors/#' -v",
            "    target/release/tessera sub 'sensors/#'",
            "    target/release/tessera pub --as demo.device-2 sensors/1/temp 21.5",
            "    curl -s http://127.0.0.1:7880/v1/tenants/demo/quotas -H 'Authorization: Bearer tsk_demo'",
            "    target/release/tessera quota set tiny publishes_per_second=5000",
            "    TESSERA_USER_PASSWORD=0123 target/release/tessera sign-in demo@example.com",
            "    http://127.0.0.1:7880/console/link#token=tsl_x",
            "  This link signs you in once, within an hour. For a new one: target/release/tessera console",
        ] {
            assert!(
                text.lines().any(|found| found == line),
                "{line}\nis not in\n{text}"
            );
        }
    }

    #[test]
    fn the_summary_fits_one_screen_and_leads_to_the_console() {
        let users = crate::dev::seed::user::example();
        let text = Banner {
            context: &tessera_api_types::context::example(),
            users: &users,
            data: Path::new("/tmp/tessera-dev-0123456789"),
            tessera: "target/release/tessera",
            context_option: " --context /tmp/tessera-dev-0123456789/dev.json",
            steps: &[],
            total: Duration::from_secs(100),
            is_ephemeral: true,
        }
        .summary();
        // The command above it, the second row of a real link and the cursor need a row each.
        assert!(text.lines().count() <= 24 - 3, "{text}");
        assert!(text.lines().all(|line| line.len() <= 80), "{text}");
        assert!(text.contains("/console/link#token=") && text.contains(GUIDE_FILE));
    }

    #[test]
    fn words_are_quoted_for_the_shell() {
        assert_eq!(
            shell_word("target/release/tessera"),
            "target/release/tessera"
        );
        assert_eq!(
            shell_word("/home/o'neil/my dir"),
            r"'/home/o'\''neil/my dir'"
        );
        assert_eq!(shell_word(""), "''");
    }

    #[test]
    fn the_path_of_the_program_fits_the_working_folder() {
        let program = Path::new("/src/tessera/target/release/tessera");
        assert_eq!(
            path_from(program, Path::new("/src/tessera")),
            "target/release/tessera"
        );
        assert_eq!(
            path_from(program, Path::new("/home")),
            program.display().to_string()
        );
        // A name without a folder would be looked up in PATH.
        let beside = Path::new("/src/tessera/target/release");
        assert_eq!(path_from(program, beside), program.display().to_string());
    }
}
