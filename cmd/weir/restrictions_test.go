package main

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/transport/wire"
)

const someDigits = "01890a5d0c1e7000a000000000000001"

// restrictions has a value and the header for each restricting flag.
var restrictions = map[string][2]string{
	"org":           {"org_" + someDigits, wire.HeaderOrg},
	"branch":        {"env_01890a5d0c1e7000a00b4a9c40000001", wire.HeaderEnvironment},
	"act-as":        {"usr_" + someDigits, wire.HeaderActAs},
	"impersonation": {urn.PrefixImpersonation + "_" + someDigits, wire.HeaderImpersonation},
}

// calling has arguments for the hand-written commands that call a store or refuse a flag, and for one derived command of each kind.
var calling = map[string]string{
	"audit export": "", "audit prune": "--before 400d --export trail.jsonl --yes", "audit verify": "", "backup create": "place", "backup restore": "place",
	"batch": "--file batch.json", "bench": "", "cluster raise-level": "--level 12 --yes", "cluster rotate-keys": "", "cluster scrub": "", "cluster series": "",
	"compliance run": "", "connector reclaim": "con_" + someDigits, "connector verify": "con_" + someDigits + " --peer rows.jsonl", "db backup": "place", "db history": "",
	"db init": "", "db migrate": "", "db restore": "place", "db rollback": "", "db seed": "seed.json", "db version": "",
	"deployment work": "tgt_" + someDigits + " --exec true", "dx migrations check": "", "erasure create": "--subject-id ann --reason request --yes", "export": "out.jsonl",
	"impersonation start": "--user-id ann --reason ticket-4711", "import": "rows.jsonl --type note", "job work": "--queue q --exec true", "login": "", "mcp": "",
	"object create": "--type note --data {}", "object edit": "obj_" + someDigits, "object list": "", "event tail": "",
	"principal give-role": "ann admin", "principal permit": "ann --permission audit.read", "object rewrite": "note --jq .",
	"mirror":      "--to postgres://127.0.0.1:1/copy --type note",
	"model apply": "model.yaml --yes", "model diff": "model.yaml", "model pull": "",
	"secret import": "app.env", "secret run": "--env-file refs.env -- true", "user export": "", "user import": "users.jsonl", "whoami": "",
}

// withoutCalls lists the commands that inherit the flags, but make no call with the rights of a principal.
var withoutCalls = []string{
	"backup list", "backup verify", "cluster heal", "cluster join", "cluster recover", "compliance fuzz", "connector verify-evidence",
	"model check", "model schema", "model types",
	"db compact", "db verify", "db wait",
	"health check", "health wait", "keyring check", "keyring recover", "keyring rewrap", "listing verify", "logout", "obs up", "plugin new", "plugin test", "webhook listen",
}

// firstRequest runs a command line against a server that refuses everything, and returns the headers of the first request, or nil.
func firstRequest(t *testing.T, args []string) (header http.Header, output string, err error) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	headers := make(chan http.Header, 1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case headers <- r.Header:
		default:
		}
		cancel()
		w.WriteHeader(http.StatusForbidden)
	}))
	defer server.Close()
	t.Setenv("WEIR_SERVER", server.URL)
	var out bytes.Buffer
	root := newRoot(args...)
	root.SetArgs(args)
	root.SetIn(strings.NewReader(`{"jsonrpc":"2.0","id":1,"method":"tools/list"}`))
	root.SetOut(&out)
	root.SetErr(&out)
	err = root.ExecuteContext(ctx)
	select {
	case header = <-headers:
	default:
	}
	return header, out.String(), err
}

func inEmptyHome(t *testing.T) {
	t.Helper()
	home := t.TempDir()
	t.Chdir(home)
	t.Setenv("HOME", home)
	t.Setenv("XDG_CONFIG_HOME", home)
	t.Setenv("WEIR_TOKEN", "weir_"+someDigits+"_"+strings.Repeat("x", 43))
}

// TestNoCommandDropsARestriction requires that each command sends a restricting flag or refuses it. The derived commands share their code.
func TestNoCommandDropsARestriction(t *testing.T) {
	inEmptyHome(t)
	for name, text := range map[string]string{
		"batch.json": `{"operations":[{"op":"scope.create","input":{"name":"a"}}]}`, "rows.jsonl": `{"title":"a"}`, "users.jsonl": `{"email":"ann@example.com"}`,
		"model.yaml": "app: crm\n",
		"seed.json":  `{"operations":[{"op":"scope.create","input":{"name":"a"}}]}`, "app.env": "PASSWORD=a-long-password\n", "refs.env": "PASSWORD=secret:password\n",
	} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	unseen := len(refusals)
	leaves(newRoot(), func(c *cobra.Command) {
		name := strings.TrimPrefix(c.CommandPath(), "weir ")
		args, listed := calling[name]
		if _, refuses := refusals[c.CommandPath()]; refuses {
			unseen--
		}
		switch {
		case c.Flag("act-as") == nil || slices.Contains(withoutCalls, name):
		case listed:
			for flag := range restrictions {
				checkRestriction(t, name, args, flag)
			}
		case verbs.OperationOf(c) == "":
			t.Errorf("add %q to calling or to withoutCalls", name)
		}
	})
	if unseen > 0 {
		t.Errorf("%d refusals name no command", unseen)
	}
}

func checkRestriction(t *testing.T, command, args, flag string) {
	t.Helper()
	value, name := restrictions[flag][0], restrictions[flag][1]
	header, _, err := firstRequest(t, strings.Fields(command+" --"+flag+" "+value+" "+args))
	if usage, ok := errors.AsType[*failure.UsageError](err); ok && usage.Key == "--"+flag && header == nil {
		return
	}
	if header.Get(name) != value {
		t.Errorf("weir %s neither sends nor refuses --%s: %v", command, flag, err)
	}
}

func TestRestrictionsWithoutEffectWarn(t *testing.T) {
	inEmptyHome(t)
	for line, want := range map[string]string{
		"object list --org=":           "--org is empty",
		"object list --at=":            "--at is empty",
		"object list --token-file=":    "--token-file is empty",
		"object list --impersonation=": "--impersonation is empty",
		"object patch obj_" + someDigits + " --patch {} --if-match=":                 "--if-match is empty",
		"key create ann --name ci --org none":                                        "--org none does not confine",
		"job enqueue --queue q --name n --grant object.read --org org_" + someDigits: "--org does not confine",
		"cluster configure --require-org --org org_" + someDigits:                    "--org does not restrict",
	} {
		if header, out, err := firstRequest(t, strings.Fields(line)); header == nil || !strings.Contains(out, want) {
			t.Errorf("weir %s: want a request and the warning %q, got %q, %v", line, want, out, err)
		}
	}
}

func TestTeamCreateAppliesOrgWithoutAWarning(t *testing.T) {
	inEmptyHome(t)
	if header, out, err := firstRequest(t, strings.Fields("team create --name Sales --org org_"+someDigits)); header == nil || strings.Contains(out, "warning") {
		t.Errorf("want a request without a warning, got %q, %v", out, err)
	}
}

func TestCommandsRunWithoutAStatedRestriction(t *testing.T) {
	inEmptyHome(t)
	t.Setenv("WEIR_ORG", "org_"+someDigits)
	for _, command := range []string{
		"backup create place", "login", "principal permit ann --permission audit.read", "erasure create --subject-id ann --reason request --yes",
		"key create ann --name ci", "key issue --name ci --scopes object.read",
	} {
		for _, flag := range []string{"", " --org=", " --org none", " --act-as="} {
			if header, _, err := firstRequest(t, strings.Fields(command+flag)); header == nil {
				t.Errorf("weir %s%s makes no request: %v", command, flag, err)
			}
		}
	}
}
