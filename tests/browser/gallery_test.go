//go:build e2e

package browser_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/internal/process"
)

const (
	// markup must appear as text.
	markup = `<img src=x onerror=alert(1)>`
	// hostileName also has quotes, right-to-left text, an override of the direction without an end, and a long word.
	hostileName = markup + ` '"$(false) שלום ` + "\u202e" + `WWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWW`
	hostileType = "../../x"
	// longNumber is changed by a conversion to float64.
	longNumber = "12345678901234567891"
)

// gallery is a world of its own with a record for every screen, a partner, and hostile text.
type gallery struct {
	world
	// partner is also the witness "notary".
	partner    *store
	witnessKey string
	// connector belongs to org, and imported is "Order 77" of the partner. member can read it.
	connector, imported string
	// unshared and deleted were shared into sales at the revision past.
	unshared, deleted, past string
	// hostile contains the IDs of records with hostileName. member can see all but the rule.
	hostile struct{ object, scope, principal, rule, entry string }
	// entry is the sequence of the last change of the invoice.
	entry string
	// card is shared into europe, where a rule masks its number. cardEntry is the sequence of a patch by member.
	card, cardEntry string
	// These records of owner have hostileName too. The deployment of the invoice to a target in sales waits for approval.
	pipeline, deployment, schedule, listing string
}

// TestGallery runs the tests that need a gallery.
func TestGallery(t *testing.T) {
	g := &gallery{world: world{store: federatedStore(t, 3)}, partner: federatedStore(t, 1)}
	g.seedPrincipals(t)
	g.addWitness(t)
	g.seedObjects(t)
	g.pair(t)
	g.seedHostile(t)
	g.seedSettings(t)
	g.seedCard(t)
	g.seedLayers(t)
	g.seedWithdrawn(t)
	g.entry = g.lastEntry(t, "entity=object&action=update&outcome=ok&target_id="+g.invoice)
	t.Run("screens", g.testScreens)
	t.Run("witness", g.testWitness)
	t.Run("links", g.testLinks)
	t.Run("encoding", g.testEncoding)
	t.Run("owner", g.testOwner)
	t.Run("keyboard", g.testKeyboardAlone)
}

// federatedStore starts a cluster that accepts partners. Each node needs its own address, so it is restarted with a flag.
func federatedStore(t *testing.T, nodes int) *store {
	t.Helper()
	s := newStore(t, nodes, "WEIR_OUTBOUND_ALLOW=127.0.0.1/32")
	for i := range nodes {
		addresses, err := process.FreeAddresses(1)
		if err != nil {
			t.Fatal(err)
		}
		s.SetFlags(i, "--federation-listen", addresses[0])
		if err := s.Restart(t.Context(), i); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

// shell runs a command line with the user's key in the environment. $1, $2 and so on are the arguments.
func (u user) shell(tb testing.TB, line string, args ...string) (string, error) {
	tb.Helper()
	cmd := exec.CommandContext(tb.Context(), "sh", append([]string{"-c", line, "sh"}, args...)...)
	cmd.Dir = tb.TempDir()
	cmd.Env = []string{"PATH=" + filepath.Dir(binary) + ":" + os.Getenv("PATH"), "HOME=" + cmd.Dir, "WEIR_SERVER=" + u.node, "WEIR_TOKEN=" + u.key}
	var problems strings.Builder
	cmd.Stderr = &problems
	out, err := cmd.Output()
	if err != nil {
		return problems.String() + string(out), err
	}
	return strings.TrimSpace(string(out)), nil
}

// mustShell is shell for command lines that must succeed.
func (u user) mustShell(tb testing.TB, line string, args ...string) string {
	tb.Helper()
	out, err := u.shell(tb, line, args...)
	if err != nil {
		tb.Fatalf("%s: %v\n%s", line, err, out)
	}
	return out
}

// items returns the first page of a list.
func (u user) items(tb testing.TB, path string) (items []object) {
	tb.Helper()
	for _, item := range u.must(tb, "GET", path, nil)["items"].([]any) {
		items = append(items, item.(object))
	}
	return items
}

// digits returns a whole number of a JSON object as text.
func digits(number any) string { return strconv.FormatFloat(number.(float64), 'f', 0, 64) }

// lastEntry returns the sequence of the newest entry that matches a query.
func (w *world) lastEntry(t *testing.T, query string) string {
	t.Helper()
	return digits(w.auditor.items(t, "/v1/audit/entries?order=-sequence&limit=1&"+query)[0]["sequence"])
}

func (s *store) logKey(t *testing.T) string {
	t.Helper()
	return s.root.must(t, "GET", "/v1/audit/keys", nil)["keys"].([]any)[0].(object)["verifier_key"].(string)
}

func (g *gallery) addWitness(t *testing.T) {
	t.Helper()
	g.partner.root.must(t, "POST", "/v1/witnessed-logs", object{"verifier_key": g.logKey(t)})
	g.witnessKey = g.partner.root.must(t, "GET", "/v1/witnessed-logs", nil)["witness_key"].(string)
	g.root.must(t, "POST", "/v1/audit/witnesses", object{
		"name": "notary", "url": g.partner.root.node + "/v1/witness", "verifier_key": g.witnessKey, "allow_internal": true,
	})
}

// pair connects the organization to the partner, and exchanges an object in each direction.
func (g *gallery) pair(t *testing.T) {
	t.Helper()
	beta := g.partner.newUser(t, "Berta Quist")
	beta.must(t, "POST", "/v1/orgs", object{"name": "Beta"})
	invitation := g.owner.mustShell(t, "weir connector invite --send invoice --receive order --lease-seconds 3600 --allow-internal")
	theirs := beta.mustShell(t, `printf %s "$1" | weir connector accept - --allow-internal -o name`, invitation)
	g.connector = g.owner.mustShell(t, "weir connector approve Beta --yes -o name")
	beta.mustShell(t, "weir connector approve Acme --yes")
	send := func(u user, connector, kind, title string) (c object) {
		until(t, "an active connector", func() bool {
			c = u.must(t, "GET", "/v1/connectors/"+connector, nil)
			return c["state"] == "active"
		})
		id := u.create(t, "/v1/objects", object{"type": kind, "data": object{"title": title}})
		u.create(t, "/v1/scopes/"+c["outgoing_scope_id"].(string)+"/projections", object{"object_id": id, "level": "read"})
		return c
	}
	send(beta, theirs, "order", "Order 77")
	incoming := send(g.owner, g.connector, "invoice", "Invoice 4712")["incoming_scope_id"].(string)
	g.owner.create(t, "/v1/scopes/"+incoming+"/members", object{"principal_id": g.member.id, "role": "viewer"})
	for _, list := range []string{"/v1/connectors/" + g.connector + "/receipts?direction=sent", "/v1/objects?type=order"} {
		until(t, "an item in "+list, func() bool { return len(g.owner.items(t, list)) > 0 })
	}
	g.imported = g.owner.items(t, "/v1/objects?type=order")[0]["id"].(string)
}

func (g *gallery) seedHostile(t *testing.T) {
	t.Helper()
	h := &g.hostile
	h.principal = g.root.create(t, "/v1/principals", object{"kind": "group", "display_name": hostileName, "metadata": object{hostileName: hostileName}})
	h.scope = g.owner.create(t, "/v1/scopes", object{"name": hostileName, "description": hostileName, "parent_id": g.company})
	g.root.create(t, "/v1/relationships", object{"parent_id": h.principal, "child_id": g.member.id, "relationship": "member_of"})
	g.owner.create(t, "/v1/scopes/"+h.scope+"/members", object{"principal_id": h.principal, "role": "viewer"})
	g.member.must(t, "POST", "/v1/principals/"+g.member.id+"/keys", object{"name": hostileName})
	g.member.must(t, "POST", "/v1/orgs", object{"name": hostileName})

	h.object = g.owner.create(t, "/v1/objects", object{"type": hostileType, "data": object{"title": markup}})
	g.owner.create(t, "/v1/scopes/"+h.scope+"/projections", object{"object_id": h.object, "level": "read"})
	g.owner.must(t, "PUT", "/v1/objects/"+h.object, object{"version": 1, "reason": hostileName, "data": object{
		"title": hostileName, hostileName: true, "number": json.Number(longNumber), "text": strings.Repeat("W", 200_000),
	}})
	h.entry = g.lastEntry(t, "entity=object&action=update&target_id="+h.object)
	h.rule = g.root.create(t, "/v1/rules", object{
		"name": hostileName, "description": hostileName, "rule_type": "access", "effect": "deny", "conditions": object{"object_type": hostileType, "action": "delete"},
	})
	g.root.create(t, "/v1/rules/"+h.rule+"/bindings", object{"target_type": "scope", "target_id": h.scope})
}

func (g *gallery) seedSettings(t *testing.T) {
	t.Helper()
	for scope, settings := range map[string]object{
		g.company: {"theme": "dark", "flag.checkout": object{"rollout_percentage": 10, "include": []string{"bob"}}, "flag.search": true},
		g.sales:   {"theme": hostileName, "flag.export": false, "limits": object{"max": json.Number(longNumber), "text": strings.Repeat("W", 9000)}},
	} {
		for key, value := range settings {
			g.owner.must(t, "PUT", "/v1/scopes/"+scope+"/settings/"+key, object{"value": value})
		}
	}
}

func (g *gallery) seedCard(t *testing.T) {
	t.Helper()
	g.card = g.owner.create(t, "/v1/objects", object{"type": "card", "data": object{"title": "Company card", "number": "4111111111111111"}})
	g.owner.create(t, "/v1/scopes/"+g.europe+"/members", object{"principal_id": g.member.id, "role": "editor"})
	g.owner.create(t, "/v1/scopes/"+g.europe+"/projections", object{"object_id": g.card, "level": "write"})
	rule := g.root.create(t, "/v1/rules", object{"name": "Mask cards", "rule_type": "redaction", "effect": "deny", "conditions": object{
		"object_type": "card", "redactions": object{"number": object{"strategy": "mask", "visible_chars": 4}, markup: object{}},
	}})
	g.root.create(t, "/v1/rules/"+rule+"/bindings", object{"target_type": "scope", "target_id": g.europe})
	g.member.mustShell(t, `weir object patch "$1" --patch '{"limit":500}'`, g.card)
	g.member.must(t, "GET", "/v1/objects/"+g.card, nil) // for the owner's first page of reads, in whichever order the browsers run
	g.cardEntry = g.lastEntry(t, "entity=object&action=update&target_id="+g.card)
}

// seedLayers adds a record to the generated screens.
func (g *gallery) seedLayers(t *testing.T) {
	t.Helper()
	g.root.must(t, "PUT", "/v1/orgs/"+g.org+"/quotas", object{"members": 4, "stored_bytes": 1 << 20})
	g.root.must(t, "PUT", "/v1/plans/pro", object{"currency": "EUR", "prices": []object{{"amount": 900}}})
	g.root.must(t, "PUT", "/v1/orgs/"+g.org+"/subscription", object{"plan": "pro"})
	g.root.must(t, "PUT", "/v1/plans/pro", object{"currency": "EUR", "prices": []object{{"amount": 1200}}})
	g.owner.put(t, g.hostile.object, hostileName, "", "")
	g.owner.create(t, "/v1/notification-rules", object{
		"event_types": []string{"object.stage_changed"}, "scope_id": g.sales, "recipients": object{"principals": []string{g.owner.id}}, "title": hostileName, "exclude_actor": false,
	})
	g.pipeline = g.owner.create(t, "/v1/pipelines", object{"name": hostileName, "scope_id": g.sales, "stages": []object{{"name": "draft"}, {"name": "review"}, {"name": "final"}}})
	g.owner.must(t, "POST", "/v1/pipelines/"+g.pipeline+"/objects/"+g.invoice, object{"to": "draft"})
	target := g.owner.create(t, "/v1/targets", object{"name": hostileName, "scope_id": g.sales, "gates": []object{{"name": "release", "count": 1, "role": "admin"}}})
	g.deployment = g.owner.create(t, "/v1/targets/"+target+"/deployments", object{"reason": hostileName})
	g.schedule = g.owner.create(t, "/v1/schedules", object{"name": hostileName, "cron": "0 3 1 1 *", "job": object{"queue": "exports", "name": "export"}})
	g.owner.create(t, "/v1/jobs", object{"queue": "exports", "name": "export", "payload": object{hostileName: json.Number(longNumber)}})
	g.owner.create(t, "/v1/orgs/"+g.org+"/invitations", object{"identifier": g.stranger.email, "role": "viewer", "expires_at": time.Now().Add(time.Hour)})
	g.listing = g.admin.mustShell(t, `mkdir p && printf %s "$1" > p/plugin.json && weir listing publish p --visibility public -o name`,
		`{"name": "invoices", "version": "1.0.0", "description": "`+markup+`", "terms": {"send": ["invoice"]}}`)
	g.owner.must(t, "POST", "/v1/listings/"+g.listing+"/install", object{})
	g.owner.mustShell(t, `weir review put "$1" --rating 4 --text "$2"`, g.listing, hostileName)
}

// seedWithdrawn adds objects and a scope that member could see at the revision past, and cannot see now.
func (g *gallery) seedWithdrawn(t *testing.T) {
	t.Helper()
	shares := "/v1/scopes/" + g.sales + "/projections"
	share := func(title string) string {
		id := g.owner.create(t, "/v1/objects", object{"type": "memo", "data": object{"title": title}})
		g.owner.create(t, shares, object{"object_id": id, "level": "read"})
		return id
	}
	board := g.owner.create(t, "/v1/scopes", object{"name": "Board"})
	g.owner.create(t, "/v1/scopes/"+board+"/members", object{"principal_id": g.member.id, "role": "viewer"})
	g.unshared, g.deleted = share("Unshared memo"), share("Deleted memo")
	g.past = digits(g.auditor.items(t, "/v1/audit/entries?order=-sequence&limit=1")[0]["revision"])
	g.owner.must(t, "DELETE", shares+"/"+g.unshared, nil)
	g.owner.must(t, "DELETE", "/v1/objects/"+g.deleted, nil)
	g.owner.must(t, "DELETE", "/v1/scopes/"+board+"/members/"+g.member.id, nil)
}
