//go:build e2e

package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/testkit"
)

const crmModel = `app: crm
scopes:
  staff: {}
types:
  contact:
    schema: {properties: {phone: {type: string}, plan: {}}}
    unique:
      phone: {paths: [data.phone], per: cluster}
    rules:
      hide-phone: {redactions: {data.phone: {}}}
      plan: {paths: [data.plan], unless_member_of: staff}
`

func writeModel(t *testing.T, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "model.yaml")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}

	return file
}

// expect runs a command line, and compares its status and a part of its output.
func (p *program) expect(status int, want, stdin string, args ...string) result {
	p.t.Helper()
	r := p.run(stdin, args...)
	if r.status != status || !strings.Contains(r.out+r.err, want) {
		p.t.Fatalf("weir %v: status %d, want %d with %q:\n%s%s", args, r.status, status, want, r.out, r.err)
	}

	return r
}

func TestOneModelInTwoClusters(t *testing.T) {
	t.Parallel()

	file := writeModel(t, crmModel)
	admin := func(d *dev) *program { return newProgram(t, "WEIR_SERVER="+d.URL, "WEIR_TOKEN="+d.token(t)) }
	staging := admin(startDev(t, "--model", file))
	staging.expect(0, "matches", "", "model", "diff", file)

	production := admin(startDev(t))
	production.expect(2, "--yes", "", "model", "apply", file)
	production.expect(2, "--yes", "n\n", "model", "apply", file)
	production.expect(2, "whole cluster", "", "model", "apply", file, "--yes", "--org", "none")
	production.expect(2, "line 11", strings.Replace(crmModel, "of: staff", "of: stuff", 1), "model", "apply", "-", "-y")
	production.expect(1, "+ scope staff", "", "model", "diff", file)
	production.expect(0, "Applied", "y\n", "model", "apply", file)

	if got, want := production.ok("model", "pull"), staging.ok("model", "pull"); got != want {
		t.Errorf("production has the model\n%s\nwant the model of staging,\n%s", got, want)
	}

	pulled := writeModel(t, "earlier")
	production.ok("model", "pull", "--to", pulled)
	production.expect(2, "--adopt", "", "model", "pull", "--adopt", "--to", pulled)
	if got, err := os.ReadFile(pulled); err != nil || !strings.Contains(string(got), "app: crm") {
		t.Errorf("pull --to has written %q, %v; want the model", got, err)
	}

	changes := func() []string {
		operations := production.ok(strings.Fields("audit entries --all --actor-id root -o csv --columns operation")...)

		return slices.DeleteFunc(strings.Fields(operations), func(name string) bool { return name == "audit.entries" })
	}

	trail := changes()
	production.expect(0, "matches", "", "model", "apply", file)
	if after := changes(); !slices.Equal(after, trail) {
		t.Errorf("a second apply has changed the audit trail from\n%s\nto\n%s", trail, after)
	}

	production.ok("rule", "update", "crm/contact/hide-phone", "--conditions", `{"redactions":{"data.plan":{}}}`)
	drift := production.expect(1, "~ rule contact/hide-phone (widens access)", "", "model", "diff", file)
	testkit.Contains(t, drift.out, "+ conditions.redactions.data.phone")

	var plan struct{ Differs *bool }
	printed := production.expect(1, "", "", "model", "diff", file, "-o", "json")
	if err := json.Unmarshal([]byte(printed.out), &plan); err != nil || plan.Differs == nil || !*plan.Differs {
		t.Errorf("diff printed %s, want JSON with differs: %v", printed.out, err)
	}
}

func TestModelWithoutANode(t *testing.T) {
	t.Parallel()

	p := newProgram(t)
	p.expect(0, "is valid", crmModel, "model", "check", "-")
	p.expect(0, "phone?:", crmModel, "model", "types", "-", "--lang", "typescript")
	p.expect(2, "--lang", crmModel, "model", "types", "-")

	wrong := writeModel(t, strings.Replace(crmModel, "data.plan", "data.plna", 1))
	p.expect(2, `"line":11`, "", "model", "check", wrong, "-o", "json")
	p.expect(0, "write data.plan", "", "model", "check", wrong, "--strict=false")
	p.expect(2, "line 11", "", "dev", "--model", wrong, "--listen", "127.0.0.1:0", "--until-eof")
}

func TestModelTypesReplaceAFileOnlyOnSuccess(t *testing.T) {
	t.Parallel()

	p := newProgram(t)
	model := writeModel(t, crmModel)
	private := writeModel(t, "earlier")
	fresh := filepath.Join(t.TempDir(), "model.ts")
	expectFile := func(path, want string, mode os.FileMode) {
		t.Helper()
		got, _ := os.ReadFile(path)
		if info, err := os.Stat(path); err != nil || info.Mode() != mode || !strings.Contains(string(got), want) {
			t.Errorf("%s has %q, %v; want %q and the mode %v", path, got, err, want, mode)
		}
	}

	p.expect(2, "", "app: [", "model", "types", "-", "--lang", "typescript", "--to", private)
	expectFile(private, "earlier", 0o600)

	for path, mode := range map[string]os.FileMode{private: 0o600, fresh: 0o644} {
		p.ok("model", "types", model, "--lang", "typescript", "--to", path)
		expectFile(path, "phone?:", mode)
	}

	for _, wrong := range []string{"", t.TempDir(), model} {
		p.expect(2, "--to", "", "model", "types", model, "--lang", "typescript", "--to", wrong)
	}
	expectFile(model, crmModel, 0o600)
}
