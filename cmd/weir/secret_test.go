//go:build e2e

package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
)

const plantedValue = "tr0ub4dor&3-planted value"

// vault is a node with an owner of secrets and the service api. They share a folder.
type vault struct {
	node       *dev
	owner, api *program
}

func startVault(t *testing.T) *vault {
	t.Helper()
	if testing.Short() {
		t.Skip("starts processes")
	}
	d := startDev(t)
	root := newProgram(t, "WEIR_SERVER="+d.URL, "WEIR_TOKEN="+d.token(t))
	as := func(id, kind string) *program {
		root.ok("principal", "create", "--id", id, "--kind", kind, "--display-name", id)
		return &program{t, root.home, []string{"WEIR_SERVER=" + d.URL, "WEIR_TOKEN=" + root.field("token", "key", "create", id, "--name", "test")}}
	}
	return &vault{d, as("ann", "user"), as("api", "service")}
}

func (v *vault) write(t *testing.T, name, content string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(v.owner.home, name), []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}

func (v *vault) expectFile(t *testing.T, name, want string) {
	t.Helper()
	if got, err := os.ReadFile(filepath.Join(v.owner.home, name)); err != nil || string(got) != want {
		t.Errorf("%s contains %q, %v; want %q", name, got, err, want)
	}
}

func TestSecretImport(t *testing.T) {
	t.Parallel()
	v := startVault(t)
	plain := "# database\r\nexport DB='" + plantedValue + "' # rotate in May\r\nPORT=80\r\nEMPTY=\r\nKEY=\"a\\nb\"\r\n"
	v.write(t, "app.env", plain)
	v.write(t, "broken.env", "A=1\n"+plantedValue)
	v.write(t, "expands.env", "A=1\nB=${C}"+plantedValue)
	v.write(t, "large.env", "A="+strings.Repeat("x", 64<<10+1))
	v.write(t, "long.env", "FIRST=1\n"+strings.Repeat("N", 129)+"=2\n")
	v.write(t, "half.env", "FIRST=1\nGUARDED=2\n")
	guarded := v.owner.run("1", "secret", "create", "--name", "GUARDED", "--value", "-", "-o", "name")
	v.owner.ok("secret", "set-policy", strings.TrimSpace(guarded.out), "--require-kms")
	v.write(t, "again.env", "NEW=1\nDB=other\n")
	v.write(t, "empty-name.env", "A=secret:\n")
	v.write(t, "slot.env", "A=secret-slot:ann/DB\n")
	v.write(t, "bare.env", "A=secret:DB\n")
	planted := v.api.run("planted", "secret", "create", "--name", "DB", "--value", "-", "--owner-id", "ann", "-o", "name")
	for _, row := range []struct {
		p      *program
		line   string
		status int
		says   string
	}{
		{v.owner, "import missing.env", 2, "no such file"},
		{v.owner, "import broken.env", 2, "broken.env: line 2: is not of the form NAME=value"},
		{v.owner, "import expands.env", 2, "line 2: the value refers to a variable"},
		{v.owner, "import large.env", 2, "larger than 64 KiB"},
		{v.owner, "import app.env --plain PROT", 2, `no variable "PROT"`},
		{v.owner, "import app.env --holder unknown", 2, "--holder"},
		{v.owner, "import app.env --holder api --plain PORT", 0, "KEY"},
		{v.owner, "import app.env --holder api --plain PORT", 0, "no values to import"},
		{v.owner, "import app.env", 0, "no values to import"},
		{v.owner, "import long.env", 2, "the name on line 2: must have at most 128"},
		{v.owner, "import half.env --overwrite", 5, "failed to import GUARDED"},
		{v.api, "run --env-file app.env printenv DB PORT EMPTY KEY", 0, plantedValue + "\n80\n\na\nb\n"},
		{v.owner, "run --env-file app.env echo started", 4, "failed to resolve DB on line 2"},
		{v.api, "run --env-file bare.env echo started", 4, "write secret:OWNER/NAME"},
		{v.api, "run --env-file slot.env echo started", 4, "the secret has no slot"},
		{v.api, "run --env-file app.env --server http://" + freeAddresses(t, 1)[0] + " --timeout 100ms echo started", 4, "failed to resolve DB"},
		{v.api, "run --env-file empty-name.env echo started", 2, "line 1: the name of the secret is missing"},
		{v.api, "run --env-file app.env -- ./missing", 2, "can't be run"},
		{v.api, "run --env-file app.env", 2, "the command is missing"},
		{v.api, "run --env-file app.env --signal STOP true", 2, "--signal: is unknown"},
		{v.api, "run --env-file app.env false", 1, ""},
		{v.owner, "import again.env --holder api", 5, "nothing was imported"},
		{v.owner, "import again.env --holder api --overwrite", 0, "NEW"},
		{v.api, "run --env-file again.env printenv DB NEW", 0, "other\n1\n"},
	} {
		r := row.p.run("", strings.Fields("secret "+row.line)...)
		if r.status != row.status || !strings.Contains(r.out+r.err, row.says) || strings.Contains(r.err, plantedValue) || strings.Contains(r.out, "started") {
			t.Errorf("%s: status %d, want %d and %q\n%s%s", row.line, r.status, row.status, row.says, r.out, r.err)
		}
	}
	v.expectFile(t, "app.env", "# database\r\nexport DB=secret:ann/DB # rotate in May\r\nPORT=80\r\nEMPTY=\r\nKEY=secret:ann/KEY\r\n"+
		"# weir secret import --plain PORT\r\n")
	v.expectFile(t, "half.env", "FIRST=secret:ann/FIRST\nGUARDED=2\n")
	if got := v.owner.ok("secret", "reveal", strings.TrimSpace(planted.out)) + " " + v.owner.ok("secret", "reveal", "DB"); got != "planted other" {
		t.Errorf("the offered secret and the own one have the values %q", got)
	}
	if held := v.api.ok("secret", "held", "-o", "name"); strings.Count(held, "\n") != 3 {
		t.Errorf("want one reference for each secret, got\n%s", held)
	}

	for i, row := range []struct{ file, want string }{{"\uFEFFone line\r\n", "one line"}, {"two\r\nlines\n", "two\r\nlines\n"}} {
		name := fmt.Sprint("typed", i)
		r := v.owner.run(row.file, "secret", "create", "--name", name, "--value", "@-", "-o", "name")
		v.owner.ok("secret", "grant", strings.TrimSpace(r.out), "--holder-id", "api")
		if got := v.api.ok("secret", "resolve", "--name", name, "--owner-id", "ann"); got != row.want {
			t.Errorf("%q was stored as %q", row.file, got)
		}
	}
}

// TestSecretFiles runs each file before and after its import. The cluster refuses reveal, so that values are read back by a reference.
func TestSecretFiles(t *testing.T) {
	t.Parallel()
	v := startVault(t)
	newProgram(t, "WEIR_SERVER="+v.node.URL, "WEIR_TOKEN="+v.node.token(t)).ok("cluster", "configure", "--secret-reveal", "off")
	for _, row := range []struct{ file, variable, value, imported, warning string }{
		{"API_KEY=`k3y #and the rest`\n", "API_KEY", "k3y #and the rest", "API_KEY=secret:ann/API_KEY\n", "line 1: API_KEY: Weir reads backticks"},
		{"CERT_DIR=$HOME/certs\n", "CERT_DIR", "$HOME/certs", "CERT_DIR=secret:ann/CERT_DIR\n", "line 1: CERT_DIR: Weir keeps $"},
		{`GREETING='it\'s fine'`, "GREETING", "it's fine", "GREETING=secret:ann/GREETING", "line 1: GREETING"},
		{"PW=example-1\nURL=pg://app:${PW}@db\n", "URL", "pg://app:example-1@db", "PW=secret:ann/PW\nURL=pg://app:${PW}@db\n", "line 2: URL: the value stays"},
	} {
		v.write(t, "app.env", row.file)
		before := v.api.ok("secret", "run", "--env-file", "app.env", "printenv", row.variable)
		if r := v.owner.run("", "secret", "import", "app.env"); r.status != 0 || !strings.Contains(r.err, row.warning) {
			t.Errorf("%s: status %d, want the warning %q\n%s", row.variable, r.status, row.warning, r.err)
		}
		v.owner.ok("secret", "import", "app.env", "--holder", "api")
		v.expectFile(t, "app.env", row.imported)
		if after := v.api.ok("secret", "run", "--env-file", "app.env", "printenv", row.variable); before != row.value+"\n" || after != before {
			t.Errorf("%s is %q before the import and %q after it, want %q", row.variable, before, after, row.value)
		}
	}
	if refs := v.owner.ok("secret", "refs", "PW", "-o", "json"); strings.Count(refs, `"active"`) != 2 || strings.Count(refs, `"revoked"`) != 1 {
		t.Errorf("want references of ann and api, and a revoked temporary one; got %s", refs)
	}

	v.write(t, "base.env", "A=base\nB=base\nC=secret:ann/missing\nPW=secret:ann/PW")
	v.write(t, "a,b.env", "B=${B}+local\nC=local\nPW=<${PW}>")
	if got := v.api.ok("secret", "run", "--env-file", "base.env", "--env-file", "a,b.env", "printenv", "A", "B", "C", "PW"); got != "base\nbase+local\nlocal\n<example-1>\n" {
		t.Errorf("two files give %q", got)
	}
}

// The proxy changes a value on its way back from the store.
func TestSecretImportReadsValuesBack(t *testing.T) {
	t.Parallel()
	v := startVault(t)
	node, err := url.Parse(v.node.URL)
	if err != nil {
		t.Fatal(err)
	}
	proxy := httputil.NewSingleHostReverseProxy(node)
	proxy.ModifyResponse = func(r *http.Response) error {
		body, err := io.ReadAll(r.Body)
		err, r.Body = errors.Join(err, r.Body.Close()), io.NopCloser(strings.NewReader(strings.ReplaceAll(string(body), "value-two", "value-2wo")))
		return err
	}
	server := httptest.NewServer(proxy)
	defer server.Close()
	v.write(t, "real.env", "A=value-one\nB=value-two\nPORT=80")
	if err := os.Symlink("real.env", filepath.Join(v.owner.home, "app.env")); err != nil {
		t.Fatal(err)
	}
	if r := v.owner.run("", "secret", "import", "app.env", "--plain", "PORT", "--server", server.URL); r.status == 0 || !strings.Contains(r.err, "another value") {
		t.Errorf("status %d: %s", r.status, r.err)
	}
	v.expectFile(t, "real.env", "A=secret:ann/A\nB=value-two\nPORT=80\n# weir secret import --plain PORT\n")
	v.owner.ok("secret", "import", "app.env")
	v.expectFile(t, "real.env", "A=secret:ann/A\nB=secret:ann/B\nPORT=80\n# weir secret import --plain PORT\n")
}

// supervised is a running weir secret run, with its output and the output of its child.
type supervised struct {
	*exec.Cmd
	lines *bufio.Scanner
}

// supervise runs a shell that reports its start and its signals.
func (v *vault) supervise(t *testing.T, flags ...string) *supervised {
	t.Helper()
	const script = `trap 'echo hangup' HUP; trap 'echo stopped; exit 7' TERM; echo "started $$ $DB"; while :; do sleep 1 & wait; done`
	c := v.api.command("", append(append([]string{"secret", "run", "--env-file", "app.env", "--interval", "100ms", "--timeout", "2s"}, flags...), "--", "sh", "-c", script)...)
	c.Stdin = nil
	signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP) // otherwise the program ignores it if the test runs under nohup
	if flags[0] == "--signal" {                            // that must also work under nohup
		wrapped := exec.Command("nohup", c.Path)
		c.Path, c.Args = wrapped.Path, append(wrapped.Args, c.Args[1:]...)
	}
	out, err := c.StdoutPipe()
	c.Stderr = c.Stdout
	if err == nil {
		err = c.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	return &supervised{c, bufio.NewScanner(out)}
}

// next returns the next line of the child, or the next one of weir that contains the text.
func (s *supervised) next(t *testing.T, want string) string {
	t.Helper()
	for s.lines.Scan() {
		line := s.lines.Text()
		if strings.Contains(line, want) {
			return line
		}
		if !strings.HasPrefix(line, "time=") && line != "Terminated" || strings.Contains(line, plantedValue) {
			t.Fatalf("got %q, want %q", line, want)
		}
	}
	t.Fatalf("the output ended before %q: %v", want, s.lines.Err())
	return ""
}

func (s *supervised) signal(t *testing.T, sent os.Signal, want string) {
	t.Helper()
	if err := s.Process.Signal(sent); err != nil {
		t.Fatal(err)
	}
	s.next(t, want)
}

func TestSecretRun(t *testing.T) {
	t.Parallel()
	v := startVault(t)
	v.write(t, "app.env", "DB="+plantedValue)
	id := strings.TrimSpace(v.owner.ok("secret", "import", "app.env", "--holder", "api", "-o", "name"))
	restarted, signalled := v.supervise(t, "--restart"), v.supervise(t, "--signal", "sighup")
	signalled.next(t, plantedValue)
	child := strings.Fields(restarted.next(t, plantedValue))[1]
	if runtime.GOOS == "linux" {
		for _, file := range []string{child + "/cmdline", fmt.Sprint(restarted.Process.Pid, "/cmdline"), fmt.Sprint(restarted.Process.Pid, "/environ")} {
			if content, err := os.ReadFile("/proc/" + file); err != nil || strings.Contains(string(content), plantedValue) {
				t.Errorf("%s: %q, %v", file, content, err)
			}
		}
	}

	if r := v.owner.run("second", "secret", "rotate", id, "--value", "-"); r.status != 0 {
		t.Fatal(r.err)
	}
	restarted.next(t, "stopped")
	restarted.next(t, " second")
	signalled.next(t, "hangup")

	v.owner.ok("secret", "archive", id)
	for _, s := range []*supervised{restarted, signalled} {
		s.next(t, "references have ended") // no second restart or signal comes before it
	}
	v.write(t, "again.env", "DB=third")
	v.owner.ok("secret", "import", "again.env", "--holder", "api")
	restarted.next(t, "stopped")
	restarted.next(t, " third")
	signalled.next(t, "hangup")

	if err := v.node.Kill(); err != nil {
		t.Fatal(err)
	}
	for _, s := range []*supervised{restarted, signalled} {
		s.next(t, "failed to check secrets")
		s.signal(t, syscall.SIGHUP, "hangup")
		s.signal(t, syscall.SIGTERM, "stopped")
		err := s.Wait()
		if s.ProcessState.ExitCode() != 7 {
			t.Errorf("got %v, want the status of the child", err)
		}
	}
}
