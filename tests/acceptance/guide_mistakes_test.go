//go:build e2e

package acceptance_test

import (
	"fmt"
	"io/fs"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	// guardCommand matches a command that creates a guard, with its continuation lines, up to the end of a substitution.
	guardCommand = regexp.MustCompile(
		`weir (rule create|rule bind|contract set|unique create|read set-policy|hold place|quota set)` +
			`( (\\\n|'[^']*'|"[^"]*"|[^\n)|'"])*)`)
	// printedFinding matches a finding in the output of weir.
	printedFinding = regexp.MustCompile(`(?m)^warning: .* \([a-z]+(-[a-z]+)+\)$`)
)

// mistake rewrites a part of a command. The first group of its pattern is kept, and the second is replaced.
type mistake struct {
	pattern      *regexp.Regexp
	replacements func(part string) []string
}

func mistakeAt(pattern string, replacements func(string) []string) mistake {
	return mistake{regexp.MustCompile(pattern), replacements}
}

// misspelt returns a word in another case, and with two letters swapped.
func misspelt(word string) []string {
	swapped := word[:1] + word[2:3] + word[1:2] + word[3:]
	if swapped == word {
		swapped = word[:2] + word[3:]
	}

	return []string{strings.ToUpper(word[:1]) + word[1:], swapped}
}

func misspeltType(typ string) []string { return append(misspelt(typ), typ+"s", "'*'") }

// otherNotations returns a path of a filter as other tools write it.
func otherNotations(path string) []string {
	name := strings.TrimPrefix(path, "data.")

	return []string{"/" + name, "/data/" + name, "Data." + name, "$." + name, name + ",other"}
}

func always(texts ...string) func(string) []string { return func(string) []string { return texts } }

var ordinaryMistakes = []mistake{
	mistakeAt(`(object_type --target-id |unique create |set-policy --type )(\w+)`, misspeltType),
	mistakeAt(`(\bdata\.)(\w{3,})`, misspelt),
	mistakeAt(`()(data\.\w+)`, otherNotations),
	mistakeAt(`(")(redactions|paths|action|role|principal_kind|unless_member_of)\b`, misspelt),
	mistakeAt(`(")(retention|after_days|strategy|visible_chars)\b`, misspelt),
	mistakeAt(`(")(update|delete|service|viewer|mask|omit|cascade|restrict)\b`, misspelt),
	mistakeAt(`(")(required|properties|minimum|integer|string)\b`, misspelt),
	mistakeAt(`("required":\[")(\w+)`, misspelt),
	mistakeAt(`("path":"[\w.]+","type":")(\w+)`, misspelt),
	mistakeAt(`("action":)(\[.*?\])`, always(`"list"`, `"export"`, `"membership_change"`)),
	mistakeAt(`(--rule-type access --effect )(deny)`, always("allow")),
	mistakeAt(`(--rule-type )(redaction|retention)`, always("access", "quota", "feature_flag")),
	mistakeAt(`(?s)(--rule-type (?:redaction|retention) .*)(--conditions '[^']*')`, always("")),
	mistakeAt(`(?s)(rule create .*)(--target-type \w+ --target-id [^\s)]+)`, always("")),
	mistakeAt(`(--target-type )(object_type)`, always("scope", "object", "principal")),
	mistakeAt(`(--target-type )(scope)`, always("object", "principal", "environment")),
	mistakeAt(`(hold place .*--)(target-id)`, always("scope-id", "actor-id")),
	mistakeAt(`(quota set .*--)(stored-objects \d+ --stored-bytes \d+ --soft \w+)`, always("objects 1")),
}

// withMistakes returns a command with each ordinary mistake at each of its places.
func withMistakes(command string) (all []string) {
	for _, m := range ordinaryMistakes {
		for _, at := range m.pattern.FindAllStringSubmatchIndex(command, -1) {
			for _, text := range m.replacements(command[at[4]:at[5]]) {
				all = append(all, command[:at[4]]+text+command[at[5]:])
			}
		}
	}

	return all
}

// tryMistakes returns a script that tries the mistakes of each guard in a text before it creates that guard, and their
// number. With --strict, a call that would warn fails and changes nothing, and the guard itself must pass.
func tryMistakes(script, text string) (edited string, tried int) {
	done := 0
	for _, command := range guardCommand.FindAllString(text, -1) {
		at := done + strings.Index(script[done:], command)

		var trials strings.Builder
		for _, variant := range withMistakes(command) {
			shown := strings.ReplaceAll(variant, "'", `'\''`)
			fmt.Fprintf(&trials, "if %s --strict > /dev/null 2>&1; then echo 'SILENT: %s'; fi\n", variant, shown)
			tried++
		}

		line := strings.LastIndex(script[:at], "\n") + 1
		script = script[:line] + trials.String() + script[line:at] + command + " --strict " + script[at+len(command):]
		done = at + trials.Len() + len(command)
	}

	return script, tried
}

// Each ordinary mistake in a guard of a guide is refused, or causes a warning. TestGuides checks that the guards
// themselves cause none.
func TestMistakesInTheGuardsOfGuides(t *testing.T) {
	callers.Add(1) // as in TestGuides
	t.Cleanup(callers.Done)
	t.Parallel()

	for _, page := range guides() {
		text, err := fs.ReadFile(manual, page)
		if err != nil {
			t.Fatal(err)
		}

		script := strings.Join(commands.FindAllString(string(text), -1), "\n")
		needsDatabase := filepath.Base(page) == "postgresql.md" || filepath.Base(page) == "sql.md"
		if !guardCommand.MatchString(script) || needsDatabase {
			continue
		}

		t.Run(strings.TrimSuffix(page, ".md"), func(t *testing.T) {
			t.Parallel()
			occupy(t, callerSlots)

			tried := 0
			out := runEdited(t, page, "", func(whole string) string {
				whole, tried = tryMistakes(whole, script)
				return whole
			})
			if silent := regexp.MustCompile(`(?m)^SILENT: (.*\\\n)*.*`).FindAllString(out, -1); silent != nil || tried == 0 {
				t.Errorf("of %d mistakes, these were accepted without a warning:\n%s", tried, strings.Join(silent, "\n"))
			}
		})
	}
}

// The guards of the guides protect the same with the other spelling of their paths.
func TestOtherSpellingInTheGuardsOfGuides(t *testing.T) {
	t.Parallel()
	for _, page := range []string{"rules.md", "redaction.md"} {
		t.Run(page, func(t *testing.T) {
			t.Parallel()
			occupy(t, callerSlots)

			respell := strings.NewReplacer(`"data.`, `"`)
			out := runEdited(t, page, "", func(script string) string {
				return strings.NewReplacer(`{"data.`, `{"`, `["data.`, `["`).Replace(script)
			})

			want := optionalFile(t, "testdata/guides/"+strings.TrimSuffix(locate(page), ".md")+".want")
			expect(t, out, wantedTexts(respell.Replace(want))...)
		})
	}
}
