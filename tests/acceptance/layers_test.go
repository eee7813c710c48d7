//go:build e2e

package acceptance_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/wasm"
)

// office is an organization with a connector to a partner, on three nodes that seal content.
type office struct {
	*partnerLink
	// ann owns the organization, and sam is an editor in it.
	ann, sam account
	// name is in all personal data of sam.
	name string
}

// cli runs the command line with the account's key, and returns its output.
func (c account) cli(t *testing.T, args ...string) (string, error) {
	t.Helper()
	cmd := c.side.Command(t.Context(), args...)
	cmd.Env = append(cmd.Env, "HOME="+t.TempDir(), "WEIR_TOKEN="+c.token)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (c account) mustRun(t *testing.T, args ...string) string {
	t.Helper()
	out, err := c.cli(t, args...)
	if err != nil {
		t.Fatalf("weir %v: %v\n%s", args, err, out)
	}
	return out
}

func fileWith(t *testing.T, name, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	succeeds(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

func TestA25_01LayersWorkTogether(t *testing.T) {
	startsNodes(t)
	s := launchPartnerSite(t)
	s.root().must(t, "PATCH", "/v1/cluster/limits", object{"seal_content": true, "keyring_copied": true})
	o := &office{partnerLink: s.active(t, weirInvites), name: "zq" + marker()[:12]}
	o.ann, o.sam = o.weir.account, o.weir.hire(t, "editor")
	s.root().must(t, "PATCH", "/v1/principals/"+o.sam.id, object{"display_name": o.name})

	o.guardInvoices(t)
	environment, agent, invoice := o.importAsAgent(t)
	o.hideIBAN(t)
	o.approveAndPromote(t, environment, agent, invoice)
	if sent := o.awaitCopy(t, invoice, 1).Content.Data; sent != `{"number":"A-1","total":120}` {
		t.Errorf("the partner has %s", sent)
	}
	matches(t, o.ann.must(t, "GET", "/v1/objects/"+invoice, nil), object{"data.iban": iban, "owner_id": o.ann.id, "created_by": agent.id})
	o.attachAndErase(t, agent, invoice)

	var traffic string
	for _, x := range o.Traffic() {
		traffic += string(x.Request) + string(x.Answer)
	}
	if !strings.Contains(traffic, "A-1") || strings.Contains(traffic, iban) {
		t.Errorf("the partner must get the number, and never the IBAN: %s", traffic)
	}
	o.conforms(t)
	expect(t, s.weir(t, "compliance", "run", "--layers"), "replica_agreement", "all invariants hold", "10 secrets do not leak           passed")
	var report struct {
		Layers, Extensions, Invariants []struct{ Name, Outcome string }
	}
	succeeds(t, json.Unmarshal([]byte(s.weir(t, "compliance", "report", "-o", "json")), &report))
	for _, row := range slices.Concat(report.Layers, report.Extensions, report.Invariants) {
		if row.Outcome != "passed" || len(report.Invariants) != 10 {
			t.Errorf("%+v, of %d invariants", row, len(report.Invariants))
		}
	}
	for range 3 { // calls go to the nodes in turn
		matches(t, s.root().must(t, "GET", "/v1/audit/verify?bodies=true", nil), object{"valid": true})
	}
	s.weir(t, "audit", "verify")
}

const iban = "DE02120300000000202051"

// guardInvoices sets a contract that requires a number, and activates a plugin that refuses the first invoice of each call.
func (o *office) guardInvoices(t *testing.T) {
	t.Helper()
	org := o.weir.org
	o.ann.mustRun(t, "contract", "set", "invoice", "--org", org, "--schema", `{"required":["number"]}`)
	o.ann.side.root().must(t, "POST", "/v1/principals/"+o.ann.id+"/permissions", object{"permission": "plugin.install"})
	folder := filepath.Dir(fileWith(t, "plugin.json", string(encoded(t, beforeWrite("invoice")))))
	succeeds(t, os.WriteFile(filepath.Join(folder, "plugin.wasm"), wasm.Module("refuse"), 0o600))
	o.ann.mustRun(t, "plugin", "install", folder, "--grant-all", "--org", org)
	o.ann.mustRun(t, "plugin", "activate", "invoice", "--org", org)
}

// importAsAgent lets an agent of sam import three rows into a new environment, of which one is valid.
func (o *office) importAsAgent(t *testing.T) (environment object, agent account, invoice string) {
	t.Helper()
	sam := o.sam
	sam.within = o.weir.org
	environment = sam.must(t, "POST", "/v1/environments", object{"name": "March", "members": []object{{"principal_id": o.ann.id, "role": "owner"}}})
	id := environment["id"].(string)
	made := sam.must(t, "POST", "/v1/agents", object{"name": o.name, "environment_id": id})
	agent = account{side: sam.side, id: made["id"].(string), token: made["token"].(string)}
	out, err := agent.cli(t, "import", fileWith(t, "march.csv", "number,total,iban\nA-0,5,"+iban+"\n,80,"+iban+"\nA-1,120,"+iban+"\n"), "--type", "invoice")
	if err == nil {
		t.Errorf("an import with refused rows has the exit status 0:\n%s", out)
	}
	expect(t, out, "line 2", "refused by the test", "line 3", "number", "is required", "1 created")
	imported := o.ann.all(t, "/v1/objects?environment_id="+id)
	if outside := o.ann.all(t, "/v1/objects?type=invoice"); len(imported) != 1 || len(outside) != 0 {
		t.Fatalf("the environment has %v, and outside it are %v", imported, outside)
	}
	return environment, agent, imported[0]["id"].(string)
}

func (o *office) hideIBAN(t *testing.T) {
	t.Helper()
	rule := o.ann.must(t, "POST", "/v1/rules", object{
		"name": "No IBAN", "scope_id": o.weir.org, "rule_type": "redaction", "effect": "deny",
		"conditions": object{"redactions": object{"iban": object{"strategy": "omit"}}},
	})
	o.ann.must(t, "POST", "/v1/rules/"+rule["id"].(string)+"/bindings", object{"target_type": "connector", "target_id": o.weir.connector})
}

// approveAndPromote promotes the invoice to the connector, which accepts only approved ones. The agent's user owns the environment, so
// the agent is refused as an agent.
func (o *office) approveAndPromote(t *testing.T, environment object, agent account, invoice string) {
	t.Helper()
	review := o.ann.must(t, "POST", "/v1/pipelines", object{
		"name": "review", "scope_id": environment["scope_id"], "stages": []object{{"name": "approved", "role": "admin"}},
	})["id"].(string)
	o.ann.must(t, "PUT", "/v1/scopes/"+o.weir.outgoing+"/channels", object{"channels": []object{{"name": "approved", "from": "stage", "id": review, "stage": "approved"}}})
	move, approval := "/v1/pipelines/"+review+"/objects/"+invoice, object{"to": "approved", "version": 1}
	promote, promotion := "/v1/environments/"+environment["id"].(string)+"/promote", object{"object_ids": []string{invoice}, "scope_id": o.weir.outgoing}

	// A promotion is checked like a create, so the plugin refuses it until it is suspended.
	o.ann.ask(t, "POST", promote, promotion).is(t, 422, "hook-refused")
	o.ann.mustRun(t, "plugin", "suspend", "invoice", "--org", o.weir.org)
	agent.ask(t, "POST", move, approval).is(t, 403, "insufficient-scope")
	o.ann.ask(t, "POST", promote, promotion).is(t, 409, "flow-blocked")
	o.ann.must(t, "POST", move, approval)
	agent.ask(t, "POST", promote, object{"object_ids": []string{invoice}}).is(t, 403, "permission-denied")
	o.ann.must(t, "POST", promote, promotion)
}

// attachAndErase attaches files as sam to the invoice and to a personal note, and erases sam. Only the file of the invoice stays.
func (o *office) attachAndErase(t *testing.T, agent account, invoice string) {
	t.Helper()
	s, root := o.ann.side, o.ann.side.root()
	o.ann.must(t, "POST", "/v1/scopes/"+o.weir.org+"/projections", object{"object_id": invoice, "level": "write"})
	o.sam.mustRun(t, "file", "put", invoice, fileWith(t, "receipt.txt", "paid in full"))
	note := o.sam.must(t, "POST", "/v1/objects", object{"type": "note", "data": object{"text": o.name}})["id"].(string)
	o.sam.mustRun(t, "file", "put", note, fileWith(t, "private.txt", o.name))
	before := fmt.Sprint(o.sam.ask(t, "GET", "/v1/objects/"+note, nil).revision(t))
	personal := []string{
		"/v1/principals/" + o.sam.id, "/v1/principals/" + o.sam.id + "?at=" + before, "/v1/principals/" + agent.id, "/v1/principals/" + agent.id + "?at=" + before,
		"/v1/objects/" + note, "/v1/objects/" + note + "?at=" + before, "/v1/objects/" + note + "/versions", "/v1/objects/" + note + "/files/private.txt",
	}
	o.sam.must(t, "POST", "/v1/tuples", object{"subject_type": "usr", "subject_id": o.ann.id, "relation": "viewer", "object_type": "obj", "object_id": note})
	showing := func() []string {
		return slices.DeleteFunc(slices.Clone(personal), func(path string) bool {
			a, err := map[bool]account{true: root, false: o.ann}[strings.Contains(path, "principals")].try(t.Context(), "GET", path, nil)
			succeeds(t, err)
			return !strings.Contains(string(a.body), o.name)
		})
	}
	if shown, files := showing(), filesWith(t, s.dir, o.name); !slices.Equal(shown, personal) || len(files) == 0 {
		t.Fatalf("before the erasure, only %v and the files %v have the name", shown, files)
	}

	erasure := "/v1/erasures/" + root.must(t, "POST", "/v1/erasures", object{"subject_id": o.sam.id, "reason": "ticket 17"})["id"].(string)
	root.await(t, erasure, object{"status": "erased"})
	if shown := showing(); len(shown) > 0 {
		t.Errorf("after the erasure, %v show the name", shown)
	}
	o.sam.everywhere(t, "/v1/me", 401)
	agent.everywhere(t, "/v1/me", 401)
	root.must(t, "POST", "/v1/cluster/keys/rotate", object{"without_backup_keys": true})
	root.await(t, erasure, object{"status": "confirmed", "certificate": present})
	if files := filesWith(t, s.dir, o.name); len(files) > 0 {
		t.Errorf("the name is in %v", files)
	}
	if kept := o.ann.mustRun(t, "file", "get", invoice, "receipt.txt", "--to", "-"); kept != "paid in full" {
		t.Errorf("the file of the organization has %q", kept)
	}
}
