//go:build e2e

package acceptance_test

import (
	"context"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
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
)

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

// guide returns the text of a page of the folders start, tasks and operating.
func guide(tb testing.TB, page string) string {
	tb.Helper()
	files, _ := filepath.Glob("../../docs/tasks/*/" + page) // the pattern is valid
	others, _ := filepath.Glob("../../docs/*/" + page)
	text, err := os.ReadFile(append(append(files, others...), page)[0])
	if err != nil {
		tb.Fatal(err)
	}
	return string(text)
}

// runCommands runs the commands of a page in one shell, with free ports, and returns what they print.
func runCommands(t *testing.T, page string, environment ...string) string {
	t.Helper()
	return runAndCheck(t, page, "", environment...)
}

// runAndCheck is runCommands with further commands that show the effects of the page, while its node still runs. They can call
// "await TEXT COMMAND...", which repeats a command until its output contains the text.
func runAndCheck(t *testing.T, page, checks string, environment ...string) string {
	t.Helper()
	used := map[string]bool{}
	script := "set -eo pipefail -m\n"
	for _, block := range commands.FindAllStringSubmatch(guide(t, page), -1) {
		script += block[1]
		for _, port := range ports.FindAllString(block[1], -1) {
			used[port] = true
		}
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

func TestFirstCluster(t *testing.T) {
	startsNodes(t)
	for _, program := range []string{"openssl", "curl"} {
		skip.Without(t, program)
	}
	expect(t, runCommands(t, "first-cluster.md"), "node3", `{"title":"draft"}`, "status 3\n", `{"title":"final"}`, "valid    true", "raft_term", "monitoring/overview.json")
}

func TestGoClient(t *testing.T) {
	shareCluster(t)
	expect(t, runProgram(t, "go.md"), "changed by others: true", `before: {"title":"draft"}`, "has version 2")
}

func TestSmallApplication(t *testing.T) {
	shareCluster(t)
	const page = "application.md"
	t.Run("command line", func(t *testing.T) {
		script := strings.Join(commands.FindAllString(guide(t, page), -1), "")
		if n := strings.Count(script, "weir "); n > 25 || strings.Contains(script, "jq") {
			t.Errorf("the page has %d commands, want at most 25 and no jq", n)
		}
		expect(t, runCommands(t, page), `Eve reads {"price":100}`, "admin_remove", "status 3\n", "UNTIL", "ALLOWED", "true", "false", `{"price":10}`, `: {"price":100}`)
	})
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

func TestA23_13FederationGuide(t *testing.T) {
	startsNodes(t)
	expect(t, runCommands(t, "federation.md"),
		"your words", "weir connector accept FILE", "partner's words", "you receive", "the partner must approve too",
		`{"total":1.10}`, "imported-object", "status 4\n", "flowing", "verdict  healthy", "received items 1 of epoch 1",
		"this content was sent and received", "1 item in 1 batch", "proposal", "It replaces", "suspended by", "revoked", "status 3\n")
}

// After the page, a second copy is resumed and the first restarted: the partner, which does not know their keys, must refuse no further
// connection. Then another plain restore also resumes the connector and sends a change, which the original must replace.
func TestStagingGuide(t *testing.T) {
	startsNodes(t)
	skip.Without(t, "curl")
	const checks = `
refused() { curl -sf 127.0.0.1:8430/metrics | sed -n /^weir_federation_refused/p; }
updates() { grep object.updated $1 | cut -d' ' -f3 | sort -u | wc -l; }
before=$(refused)
weir backup restore backups --data second --node-id s1 --keyring Acme/keyring --as-copy
serve second
staging cluster resume
staging object update $invoice --data '{"total":997}' -o name
kill $node; wait $node
serve staging
staging connector doctor Beta || true
staging object update $invoice --data '{"total":998}' -o name
await 2 updates tests.log
after=$(refused)
[ "$before" = "$after" ]
kill $node; wait $node
until [ $(updates production.log) -ge 2 ]; do sleep 0.2; done
echo "updates: $(updates production.log)"

weir backup restore backups --data again --node-id s1 --keyring Acme/keyring
serve again
staging cluster resume
staging connector resume Beta
staging object update $invoice --data '{"total":777}' -o name
await '"total":777' beta object get $imported
kill $node; wait $node
acme connector identity -o json > identity.json
beta connector repin Acme identity.json --words "$(acme connector identity -o jsonpath=.words)"
acme connector reclaim Beta
await '"total":3' beta object get $imported
await 'verdict  healthy' acme connector doctor Beta
`
	expect(t, runAndCheck(t, "staging.md", checks), "copy_of", "weir cluster inherited", "connector invite", "weir mail enable", "weir webhook update",
		`"total":2`, "valid    true", "restore with --as-copy", "the partner (restored)", `"total":3`, "revoked (copied)", "updates: 2\n", `"total":777`, `"total":3`)
}

func TestSecretsGuide(t *testing.T) {
	shareCluster(t)
	expect(t, runCommands(t, "secrets.md"), "DB_PASSWORD", "correct-horse-battery-staple\n", "another-long-password-2", "secret-access-denied", "status 4\n", "denied")
}

func TestA24_02ContractsGuide(t *testing.T) {
	shareCluster(t)
	expect(t, runCommands(t, "contracts.md"), "ctr_", `{"total":12}`, "/data/total must be of type integer", "refused\n", "1 of 1 objects would fail\nstatus 1\n",
		"warning", "/data/currency is required", `must be one of ["EUR","USD"]`, `"added":["currency"]`, "archived")
}

func TestConsentGuide(t *testing.T) {
	shareCluster(t)
	out := runCommands(t, "consent.md")
	expect(t, out, "accepted", "false", "note", "membership", "member", "Evil", "Dan")
	if _, object, _ := strings.Cut(out, "obj_"); strings.Contains(strings.Split(object, "mem_")[0], "org_") {
		t.Errorf("the object belongs to an organization:\n%s", out)
	}
}
