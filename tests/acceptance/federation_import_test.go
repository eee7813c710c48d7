//go:build e2e

package acceptance_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func (f *federation) membersReadImports(t *testing.T) {
	a, b := f.connect(t, object{"send": []string{"invoice:supplier_invoice"}})
	a.must(t, "POST", "/v1/objects", object{"type": "invoice", "data": a.content(0)}) // not shared
	id := a.share(t, "invoice")
	path := b.receives(t, id)
	copyID := filepath.Base(path)
	want := object{
		"type": "supplier_invoice", "data": a.content(1), "org_id": b.org, "owner_id": b.get(t)["principal_id"],
		"origin.object_id": id, "origin.version": 1, "origin.connector_id": b.connector,
	}
	b.reader.everywhere(t, path, 200)
	matches(t, b.reader.must(t, "GET", path, nil), want)
	matches(t, b.holds(t, map[string]int{id: 1})[id], object{"id": copyID, "type": "supplier_invoice"})
	allowed := func(who account, action string, want bool) {
		t.Helper()
		matches(t, who.must(t, "POST", "/v1/access/check", object{"action": action, "object_id": copyID}), object{"allowed": want})
	}
	allowed(b.reader, "read", true)
	allowed(b.reader, "update", false)
	for _, outsider := range []account{b.hire(t, "member"), f.b.user(t)} {
		outsider.everywhere(t, path, 404)
		allowed(outsider, "read", false)
		if listed := outsider.all(t, "/v1/objects?"); len(listed) > 0 {
			t.Errorf("a non-member lists %v", listed)
		}
	}
	a.update(t, id, 2)
	b.reader.await(t, path, object{"origin.version": 2, "data": a.content(2)})
	a.must(t, "DELETE", "/v1/objects/"+id, nil)
	b.loses(t, id)
	b.holds(t, nil)
	b.reader.everywhere(t, path, 404)
	a.receives(t, b.share(t, "order"))
}

func (f *federation) importsAreReadOnly(t *testing.T) {
	a, b := f.connect(t, nil)
	id := a.share(t, "invoice")
	path := b.receives(t, id)
	copyID := filepath.Base(path)
	onward, next := *b, f.a.party(t, "Next")
	next.accept(t, onward.invite(t, object{"send": []string{"invoice"}}), nil).good(t)
	activate(t, &onward, next)
	admin := b.hire(t, "admin")
	for _, scope := range []string{b.incoming, b.outgoing, onward.outgoing} {
		b.must(t, "POST", "/v1/scopes/"+scope+"/members", object{"principal_id": admin.id, "role": "admin"})
	}
	for _, c := range []struct {
		method, path string
		body         any
	}{
		{"PUT", path, object{"data": object{}}},
		{"DELETE", path, nil},
		{"POST", path + "/transfer", object{"owner_id": b.id}},
		{"POST", "/v1/scopes/" + onward.outgoing + "/projections", object{"object_id": copyID, "level": "read"}},
		{"POST", "/v1/scopes/" + b.outgoing + "/projections", object{"object_id": copyID, "level": "read"}},
		{"POST", "/v1/shares", object{"object_type": "obj", "object_id": copyID, "relation": "viewer", "expires_in": 60}},
		{"POST", "/v1/tuples", object{"subject_type": "usr", "subject_id": b.reader.id, "relation": "editor", "object_type": "obj", "object_id": copyID}},
	} {
		for _, who := range []account{b.account, admin} {
			refusal := who.ask(t, c.method, c.path, c.body)
			refusal.is(t, 403, "imported-object")
			matches(t, refusal.decode(t), object{"origin_id": id, "partner": "Acme", "connector_id": b.connector})
		}
	}
	matches(t, b.reader.must(t, "GET", path, nil), object{"version": 1, "data": a.content(1)})
	next.holds(t, map[string]int{onward.share(t, "invoice"): 1})
}

func (f *federation) contentIsExact(t *testing.T) {
	a, b := f.connect(t, nil)
	data := func(who account, path string) []byte {
		var o struct{ Data json.RawMessage }
		if err := json.Unmarshal(who.ask(t, "GET", path, nil).body, &o); err != nil {
			t.Fatal(err)
		}
		return o.Data
	}
	id := a.shareData(t, "invoice", object{
		"title": "<script>", "total": json.Number("1.10"), "count": json.Number("1152921504606846977"), "text": "Zoe\u0308 & \u2028\"\\\x00😀",
	})
	original, copied := data(a.account, "/v1/objects/"+id), data(b.reader, b.receives(t, id))
	if !bytes.Equal(copied, original) || !bytes.Contains(copied, []byte(`"<script>"`)) || !bytes.Contains(copied, []byte(":1.10")) {
		t.Errorf("the original is %s, and the copy %s", original, copied)
	}
}

func column(items []object, path string) (values []string) {
	for _, o := range items {
		values = append(values, fmt.Sprint(field(o, path)))
	}
	return values
}

func (f *federation) importHistory(t *testing.T) {
	a, b := f.connect(t, nil)
	a.drained(t) // the first comparison could repeat an item
	id := a.share(t, "invoice")
	copyID := filepath.Base(b.receives(t, id))
	a.update(t, id, 2)
	b.holds(t, map[string]int{id: 2})
	history := "/v1/temporal/object/" + copyID + "/history?"
	if got := b.reader.all(t, history); len(got) != 2 {
		t.Errorf("the reader sees the history %v", got)
	}
	if got := b.reader.all(t, "/v1/events?target_id="+copyID); len(got) != 2 {
		t.Errorf("the reader sees the events %v", got)
	}
	a.withdraw(t, id)
	b.loses(t, id)
	a.drained(t)
	auditor, principal := f.b.root(), b.get(t)["principal_id"].(string)
	received := b.all(t, b.path+"/traffic?object_id="+copyID)
	slices.Reverse(received)
	sequences := column(received, "sequence")
	events := auditor.all(t, "/v1/events?target_id="+copyID)
	entries := auditor.all(t, "/v1/audit/entries?order=sequence&action=connector_receipt&target_id="+copyID)
	matches(t, object{
		"received": column(received, "outcome"), "sent": column(a.all(t, a.path+"/traffic?object_id="+id), "outcome"),
		"history": column(auditor.all(t, history), "sequence"), "entries": column(entries, "sequence"), "actors": column(entries, "actor_id"),
		"events": column(events, "type"),
	}, object{
		"received": []string{"applied", "applied", "withdrawn"}, "sent": []string{"withdrawn", "applied", "applied"},
		"history": sequences, "entries": sequences, "actors": []string{principal, principal, principal},
		"events": []string{"object.created", "object.updated", "object.deleted"},
	})
	a.verifyStatement(t, a.ask(t, "GET", a.path+"/receipts/1/1", nil).body)
	verifyTrails(t, a, b)
}

// verifyStatement checks a statement of the partner offline, with the pinned key.
func (p *party) verifyStatement(t *testing.T, statement []byte) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "statement.json")
	if err := os.WriteFile(file, statement, 0o600); err != nil {
		t.Fatal(err)
	}
	p.weir(t, "audit", "verify", "--statement", file, "--key", field(p.get(t), "partner.log_key").(string))
}

func (f *federation) cosignatures(t *testing.T) {
	a, b := f.connect(t, nil)
	b.receives(t, a.share(t, "invoice"))
	a.receives(t, b.share(t, "order"))
	for _, p := range []*party{a, b} {
		witness, _, _ := strings.Cut(field(p.get(t), "partner.witness_key").(string), "+")
		settle(t, func() string {
			if checkpoints := fmt.Sprint(p.all(t, "/v1/audit/checkpoints?")); !strings.Contains(checkpoints, witness) {
				return fmt.Sprintf("%s has no cosignature of %s: %.1000s", p.name, witness, checkpoints)
			}
			return ""
		})
	}
}

func (f *federation) changedTerms(t *testing.T) {
	a, b := f.connect(t, nil)
	first := a.share(t, "invoice")
	b.receives(t, first)

	narrowed := b.must(t, "PATCH", b.path+"/terms", object{"receive": []string{}})
	matches(t, narrowed, object{"terms.receive": []string{}, "agreement_version": 1})
	second, quote := a.share(t, "invoice"), a.share(t, "quote")
	a.reaches(t, object{"terms.send": []string{}, "dropped.type-not-allowed": present})
	b.loses(t, first)
	b.holds(t, nil)

	b.must(t, "PATCH", b.path+"/terms", object{"receive": []string{"invoice", "quote"}})
	a.reaches(t, object{"proposal.send": []string{"invoice", "quote"}, "proposal.approved": object{"local": false, "remote": true}})
	a.receives(t, b.share(t, "order"))
	matches(t, a.drained(t), object{"terms.send": []string{}, "agreement_version": 1})
	if applied := column(b.all(t, b.path+"/traffic?direction=received&outcome=applied"), "object_id"); !slices.Equal(applied, []string{first}) {
		t.Errorf("%v were applied, want only %s", applied, first)
	}

	a.approve(t)
	b.holds(t, map[string]int{first: 1, second: 1, quote: 1})
	matches(t, b.get(t), object{"agreement_version": 2, "proposal": nil})
}

// deny binds a rule of the organization to the connector, and returns the route of the binding.
func (p *party) deny(t *testing.T, conditions object) string {
	t.Helper()
	rule := p.must(t, "POST", "/v1/rules", object{"scope_id": p.org, "name": "no", "rule_type": "access", "effect": "deny", "conditions": conditions})
	path := "/v1/rules/" + rule["id"].(string) + "/bindings"
	p.must(t, "POST", path, object{"target_type": "connector", "target_id": p.connector})
	return path + "?target_type=connector&target_id=" + p.connector
}

func (f *federation) droppedObjects(t *testing.T) {
	a, b := f.connect(t, object{"send": []string{"invoice", "quote", "offer"}})
	a.ask(t, "PATCH", a.path+"/terms", object{"send": []string{"secret"}}).is(t, 422, "validation-failed")
	sending, receiving := a.deny(t, object{"action": "read", "object_type": "quote"}), b.deny(t, object{"action": "create", "object_type": "offer"})
	invoice := a.share(t, "invoice")
	b.receives(t, invoice)
	a.drained(t) // an object that is shared during a comparison can count twice
	memos := []string{a.share(t, "memo"), a.share(t, "memo")}
	quote, offer := a.share(t, "quote"), a.share(t, "offer")
	counted := object{"dropped": object{"type-not-allowed": 2, "denied-by-rule": 1}, "backlog": nil, "comparing": nil}
	a.reaches(t, object{"sent.outcomes.rejected": 1})
	matches(t, a.drained(t), counted)
	matches(t, a.all(t, a.path+"/traffic?outcome=rejected")[0], object{"object_id": offer, "code": "denied-by-rule"})
	a.must(t, "POST", a.path+"/retry", object{"compare": true})
	matches(t, a.drained(t), counted)
	b.holds(t, map[string]int{invoice: 1})
	for _, id := range column(b.all(t, b.path+"/traffic?"), "object_id") {
		if id == quote || slices.Contains(memos, id) {
			t.Errorf("the partner has learned of %s", id)
		}
	}
	a.must(t, "DELETE", sending, nil)
	b.holds(t, map[string]int{invoice: 1, quote: 1})
	b.must(t, "DELETE", receiving, nil)
	b.holds(t, map[string]int{invoice: 1, quote: 1, offer: 1})
	a.deny(t, object{"action": "read", "object_type": "invoice"})
	b.holds(t, map[string]int{quote: 1, offer: 1})
}

// unpack extracts the recorded data of a release.
func unpack(release, to string) error {
	packed, err := os.ReadFile(filepath.Join("..", "..", "cmd", "weir", "testdata", "released", release+".tar.gz"))
	if err != nil {
		return err
	}
	plain, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return err
	}
	for archive := tar.NewReader(plain); ; {
		h, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		path := filepath.Join(to, h.Name)
		content, err := io.ReadAll(archive)
		if err := errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, content, 0o600)); err != nil {
			return err
		}
	}
}

// Only a cluster below feature level 6 can create objects of the type secret. The third cluster becomes one by a backup of that time.
func (f *federation) oldSecrets(t *testing.T) {
	third, files := f.sides[2], t.TempDir()
	if err := unpack("b4788ed", files); err != nil {
		t.Fatal(err)
	}
	key, err := os.ReadFile(filepath.Join(files, "killed", "root.key"))
	if err != nil {
		t.Fatal(err)
	}
	third.Root = strings.TrimSpace(string(key))
	third.restore(t, filepath.Join(files, "backup"), "--keyring", filepath.Join(files, "killed", "keyring"))
	third.weir(t, "cluster", "resume")
	c, b := third.party(t, "Gamma"), f.b.party(t, "Beta AG")
	secret := c.must(t, "POST", "/v1/objects", object{"type": "secret", "data": c.content(1)})["id"]
	for level := 6; level <= 8; level++ {
		third.root().must(t, "POST", "/v1/cluster/level", object{"level": level})
	}
	f.awaitEndpoints(t, third)
	b.accept(t, c.invite(t, nil), nil).good(t)
	activate(t, c, b)
	c.drained(t)
	c.must(t, "POST", "/v1/scopes/"+c.outgoing+"/projections", object{"object_id": secret, "level": "read"})
	invoice := c.share(t, "invoice")
	b.holds(t, map[string]int{invoice: 1})
	c.reaches(t, object{"dropped": object{"reserved-type": 1}})
	if got := column(b.all(t, b.path+"/traffic?"), "object_id"); slices.Contains(got, secret.(string)) {
		t.Errorf("the partner has learned of the secret: %v", got)
	}
}
