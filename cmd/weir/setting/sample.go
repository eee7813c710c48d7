package setting

import (
	"cmp"
	"fmt"
	"strings"
)

// Sample returns a configuration file with all settings commented out, with descriptions and
// defaults.
func Sample() string {
	var b strings.Builder
	b.WriteString("# Configuration of weir serve: weir serve --config weir.conf\n" +
		"# Each setting is also a flag (--node-id) and an environment variable (WEIR_NODE_ID). Flags take\n" +
		"# precedence over the environment, and the environment over this file. Secrets can only be set in\n" +
		"# the environment. Write name = value. A comment begins with # at the start of a line or after white\n" +
		"# space; put a value that contains such a # in double quotes: \"a # b\".\n")
	for _, s := range all {
		b.WriteString("\n")
		for _, line := range wrap("# ", s.Doc) {
			b.WriteString(line + "\n")
		}
		if s.Secret {
			fmt.Fprintf(&b, "# Set %s in the environment.\n", s.Env())
			continue
		}
		fmt.Fprintf(&b, "#%s = %s\n", s.Name, cmp.Or(s.Default, s.Value))
	}
	return b.String()
}

// Reference returns the documentation of all settings in Markdown.
func Reference() string {
	var b strings.Builder
	b.WriteString("# Settings\n\n")
	b.WriteString("The settings of `weir serve`. `weir dev` has some other defaults, which its help shows.\n" +
		"Flags take precedence over environment variables, and environment variables over the file given by `--config`.\n" +
		"`weir config sample` prints a file with all settings, `weir config print` the values in force and their sources. An invalid setting ends the program with status 2 before it changes anything; `weir config check` runs the same checks without starting a node.\n\n")
	b.WriteString("| flag and name in the file | variable | value | default | description |\n|---|---|---|---|---|\n")
	for _, s := range all {
		flag, value, def := "`--"+s.Name+"`", "`"+strings.ReplaceAll(s.Value, "|", "\\|")+"`", "`"+s.Default+"`"
		if s.Secret {
			flag = "variable only"
		}
		if s.Also != "" {
			flag += ", in the file also `" + s.Also + "`"
		}
		if s.Switch() {
			value = "`true`, `false`"
		}
		if s.Default == "" {
			def = ""
		}
		fmt.Fprintf(&b, "| %s | `%s` | %s | %s | %s |\n", flag, s.Env(), value, def, s.Doc)
	}
	return b.String()
}

// lineWidth is the maximum length of comments in the sample.
const lineWidth = 80

func wrap(prefix, text string) []string {
	var lines []string
	line := strings.TrimRight(prefix, " ")
	for word := range strings.FieldsSeq(text) {
		if len(line)+1+len(word) > lineWidth {
			lines = append(lines, line)
			line = strings.TrimRight(prefix, " ")
		}
		line += " " + word
	}
	return append(lines, line)
}
