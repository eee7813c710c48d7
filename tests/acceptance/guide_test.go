//go:build e2e

package acceptance_test

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/weir-store/weir/tests/skip"
)

var (
	commands = regexp.MustCompile("(?s)```sh\n(.*?\n)```")
	programs = regexp.MustCompile("(?s)```go\n(package main\n.*?\n)```")
	waits    = regexp.MustCompile(`weir health wait \S+( --ca-file \S+)?( --timeout \S+)?`)
	ports    = regexp.MustCompile(`\b(84[234][0-3]|900[01])\b`)
	tools    = regexp.MustCompile(`\b(base32|curl|jq|openssl)\b`)
	manual   = os.DirFS("../../docs")
)

// startLink is a part of the link by which a page tells its reader to start a development node.
const startLink = "node.md)"

// stopJobs ends the background jobs of a script. It first writes their state, CPU time and memory to jobs.log, for lastLines.
const stopJobs = `jobs_log=$PWD/jobs.log
stop_jobs() {
	local running
	running=$(jobs -p)
	[ -n "$running" ] || return 0
	ps -o stat,time,rss,wchan:20,args $running > "$jobs_log" || true
	kill -9 $running 2> /dev/null || true
}
trap stop_jobs EXIT
`

// ownTests are the pages that TestGuides skips, mostly because their tests provide more than an empty folder.
var ownTests = []string{
	"applications.md", "deployments.md", "plugins.md", "postgresql.md", "secret-rotation.md", "sql.md", "walkthrough.md",
	"pruning.md", // cmd/weir has a store with old entries
	// The names of their tests count for tests/matrix.
	"contracts.md", "environments.md", "federation.md", "import-export.md", "notifications.md", "pipelines.md", "queries.md", "redaction.md",
	"settings.md", "templates.md",
}

// guides returns the pages of the folders start, tasks and operating, as paths below docs.
func guides() []string {
	var pages []string
	for _, pattern := range []string{"start/*.md", "tasks/*/*.md", "operating/*.md"} {
		found, _ := fs.Glob(manual, pattern) // the patterns are valid
		pages = append(pages, found...)
	}
	return pages
}

// locate returns the first guide whose path ends with a name such as "files.md" or "operating/files.md". Any other name is a path below docs.
func locate(name string) string {
	for _, page := range guides() {
		if strings.HasSuffix("/"+page, "/"+name) {
			return page
		}
	}
	return name
}

// guide returns the text of a page, followed by the text of its reference page, whose examples continue it.
func guide(tb testing.TB, name string) string {
	tb.Helper()
	page := locate(name)
	text, err := fs.ReadFile(manual, page)
	if err != nil {
		tb.Fatal(err)
	}
	return string(text) + optionalFile(tb, "../../docs/reference/"+strings.TrimPrefix(page, "tasks/"))
}

// optionalFile returns the content of a file, or "" if it does not exist.
func optionalFile(tb testing.TB, file string) string {
	tb.Helper()
	text, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		tb.Fatal(err)
	}
	return string(text)
}

// TestGuides runs the commands of each guide.
func TestGuides(t *testing.T) {
	callers.Add(1) // its many nodes would starve the tests that run after the others
	t.Cleanup(callers.Done)
	t.Parallel()
	for _, page := range guides() {
		if commands.MatchString(guide(t, page)) && !slices.Contains(ownTests, filepath.Base(page)) {
			t.Run(strings.TrimSuffix(page, ".md"), func(t *testing.T) { testGuide(t, page) })
		}
	}
}

func TestA23_08EnvironmentsGuide(t *testing.T)    { testGuide(t, "environments.md") }
func TestA23_09PipelinesGuide(t *testing.T)       { testGuide(t, "pipelines.md") }
func TestA23_13FederationGuide(t *testing.T)      { testGuide(t, "federation.md") }
func TestA23_15NotificationsGuide(t *testing.T)   { testGuide(t, "notifications.md") }
func TestA24_02ContractsGuide(t *testing.T)       { testGuide(t, "contracts.md") }
func TestA24_03RedactionGuide(t *testing.T)       { testGuide(t, "redaction.md") }
func TestA24_05SettingsGuide(t *testing.T)        { testGuide(t, "settings.md") }
func TestA24_06QueriesGuide(t *testing.T)         { testGuide(t, "queries.md") }
func TestA24_07TemplatesGuide(t *testing.T)       { testGuide(t, "templates.md") }
func TestA24_09ImportAndExportGuide(t *testing.T) { testGuide(t, "import-export.md") }

// testGuide runs a page beside the other tests. A page that starts its own nodes counts as a cluster.
func testGuide(t *testing.T, page string) {
	t.Helper()
	if strings.Contains(guide(t, page), startLink) {
		t.Parallel()
		occupy(t, callerSlots)
	} else {
		startsNodes(t)
	}
	runGuide(t, page)
}

// runGuide runs a page with its files in testdata/guides, and returns the output. PAGE.want has a line for each text that must be
// printed, in this order, with \n and \r for line ends. The optional PAGE.sh has further commands for runAndCheck.
func runGuide(t *testing.T, name string, environment ...string) string {
	t.Helper()
	base := "testdata/guides/" + strings.TrimSuffix(locate(name), ".md")
	want := optionalFile(t, base+".want")
	if want == "" {
		t.Fatalf("write the expected output to %s.want", base)
	}
	out := runAndCheck(t, name, optionalFile(t, base+".sh"), environment...)
	expect(t, out, wantedTexts(want)...)
	return out
}

// wantedTexts returns the texts in a file PAGE.want.
func wantedTexts(want string) (texts []string) {
	for line := range strings.Lines(want) {
		texts = append(texts, strings.NewReplacer("\n", "", `\n`, "\n", `\r`, "\r").Replace(line))
	}

	return texts
}

// runAndCheck runs the blocks of a page that are marked sh in one shell, with free ports, and returns what they print. It first starts
// the development node if the page links to its start. The checks follow while the nodes still run, and can call
// "await TEXT COMMAND...", which repeats a command until its output contains the text.
func runAndCheck(t *testing.T, page, checks string, environment ...string) string {
	t.Helper()
	out := runEdited(t, page, checks, func(script string) string { return script }, environment...)

	isNotice := func(line string) bool { return strings.HasSuffix(line, "(sent-to-partner)") } // it reports no mistake
	if found := slices.DeleteFunc(printedFinding.FindAllString(out, -1), isNotice); len(found) > 0 {
		t.Errorf("the commands of %s have findings, want none:\n%s", page, strings.Join(found, "\n"))
	}

	return out
}

// runEdited is runAndCheck for a changed script, which may have findings.
func runEdited(t *testing.T, page, checks string, edit func(script string) string, environment ...string) string {
	t.Helper()
	text, script := guide(t, page), "set -eo pipefail -m\n"
	if strings.Contains(text, startLink) {
		script += commands.FindStringSubmatch(guide(t, "start/node.md"))[1]
	}

	for _, block := range commands.FindAllStringSubmatch(text, -1) {
		script += block[1]
	}

	script = edit(script)
	for _, program := range tools.FindAllString(script+checks, -1) {
		skip.Without(t, program)
	}

	used := map[string]bool{}
	for _, port := range ports.FindAllString(script+checks, -1) {
		used[port] = true
	}

	script += `await() { until "${@:2}" | grep -F -- "$1"; do sleep 0.2; done; }` + "\n" + checks
	// A node shares the cores with all other tests, and can need more than the default 30 seconds to start.
	script = waits.ReplaceAllString(script, "$0 --timeout 3m") // the last flag wins
	addresses := free(t, len(used))
	replaced := map[string]string{}
	script = ports.ReplaceAllStringFunc(script, func(port string) string {
		if replaced[port] == "" {
			_, replaced[port], _ = net.SplitHostPort(addresses[len(replaced)])
		}
		return replaced[port]
	})
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute) // a loop waits for an effect that never comes
	defer cancel()
	c := exec.CommandContext(ctx, "bash", "-c", stopJobs+script)
	c.Cancel = func() error { return c.Process.Signal(syscall.SIGTERM) } // the trap must run
	out, err := asReader(t, page, c, environment...).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s\nthe whole output:\n%s", err, lastLines(out, c.Dir), out)
	}

	return string(out)
}

// lastLines returns the ends of a failed page's output and of the logs in its folder. They come first, because CI truncates long reports.
func lastLines(out []byte, folder string) string {
	tail := func(name string, text []byte) string {
		lines := strings.SplitAfter(string(text), "\n")
		return "the end of " + name + ":\n" + strings.Join(lines[max(0, len(lines)-6):], "")
	}
	ends := tail("the output", out)
	logs, _ := filepath.Glob(filepath.Join(folder, "*.log")) // the pattern is valid
	for _, log := range logs {
		if text, err := os.ReadFile(log); err == nil {
			ends += tail(filepath.Base(log), text)
		}
	}
	return ends
}

// runProgram runs the Go program of a page as the first administrator, and returns what it prints.
func runProgram(t *testing.T, page string) string {
	t.Helper()
	source := programs.FindStringSubmatch(guide(t, page))
	if source == nil {
		t.Fatal("the page has no program")
	}
	out, err := asReader(t, page, compile(t, save(t, "main.go", source[1])), "WEIR_SERVER="+cluster.Nodes()[0], "WEIR_TOKEN="+cluster.Root).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return string(out)
}

// expect checks that the output of a guide contains texts in this order.
func expect(t *testing.T, out string, texts ...string) {
	t.Helper()
	rest := out
	for _, text := range texts {
		_, after, found := strings.Cut(rest, text)
		if !found {
			t.Fatalf("%q is missing, or at another place:\n%s", text, out)
		}
		rest = after
	}
}

func TestGoClient(t *testing.T) {
	shareCluster(t)
	expect(t, runProgram(t, "go.md"), "changed by others: true", `before: {"title":"draft"}`, "has version 2")
}

func TestSmallApplication(t *testing.T) {
	shareCluster(t)
	const page = "application.md"
	script := strings.Join(commands.FindAllString(guide(t, page), -1), "")
	if n := strings.Count(script, "weir "); n > 25 || strings.Contains(script, "jq") {
		t.Errorf("the page has %d commands, want at most 25 and no jq", n)
	}
	t.Run("Go", func(t *testing.T) {
		if n := strings.Count(programs.FindStringSubmatch(guide(t, page))[1], "\n"); n > 60 {
			t.Errorf("the program has %d lines, want at most 60", n)
		}
		out := runProgram(t, page)
		for _, reader := range []string{"Ann owner ended: false", "Bob write ended: false", "Carl owner ended: true", "Eve read ended: false"} {
			expect(t, out, reader, `restored: {"price":100}`)
		}
	})
}
