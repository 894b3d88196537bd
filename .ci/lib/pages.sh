# shellcheck shell=bash
# The commands of the operators' guides. The current folder must be the repository's root.

# Prints the code blocks that are marked as sh, in the order in which they work on one machine.
commands_of_guides() {
    # shellcheck disable=SC2016  # the backticks are Markdown
    sed -n '/^```sh$/,/^```$/{/^```/!p}' \
        docs/{install,integration-workers,configuration,tls,logins,moving,mqtt,rest-api,security,scale-out,monitoring,troubleshooting,backup,upgrade}.md
}

# Prints a code block of a page.
# usage: block_of PAGE HEADING [NUMBER]
block_of() {
    awk -v heading="$2" -v wanted="${3:-1}" '
        /^```/ { is_code = !is_code; block += is_code; next }
        !is_code && /^#/ { sub(/^#+ /, ""); is_section = $0 == heading; block = 0 }
        is_section && is_code && block == wanted' "$1" | grep . || fail "$1 has no block ${3:-1} under $2"
}
