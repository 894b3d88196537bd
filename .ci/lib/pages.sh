# shellcheck shell=bash
# The commands of the operators' guides. The current folder must be the repository's root.

# Prints the code blocks that are marked as sh, in the order in which they work on one machine.
commands_of_guides() {
    # shellcheck disable=SC2016  # the backticks are Markdown
    sed -n '/^```sh$/,/^```$/{/^```/!p}' \
        docs/{install,integration-workers,configuration,tls,logins,moving,mqtt,rest-api,security,scale-out,monitoring,troubleshooting,backup,upgrade}.md
}
