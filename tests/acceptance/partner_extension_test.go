//go:build e2e

package acceptance_test

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/partner"
)

// extended returns an active link with a partner that has all extensions. terms are added to the invitation of Weir.
func (s *partnerSite) extended(t *testing.T, terms object) *partnerLink {
	t.Helper()

	l := &partnerLink{s.newPartner(t, partner.Extensions()...), s.party(t, "Acme")}
	succeeds(t, pair(t, l.Partner, l.inviteWith(t, terms), nil))

	return l.activate(t)
}

func (l *partnerLink) inviteWith(t *testing.T, terms object) []byte {
	t.Helper()

	all := object{"lease_seconds": longLease}
	maps.Copy(all, terms)

	return encoded(t, l.weir.invite(t, all))
}

// outcomeOf returns the outcome, the code and the pointer of an exception.
func outcomeOf(e partner.Exception) string {
	return strings.TrimSpace(e.Outcome + " " + e.Code + " " + e.Pointer)
}

// gets sends an item, whose exception must be the wanted one; "" stands for none.
func (l *partnerLink) gets(t *testing.T, item partner.Item, want string) {
	t.Helper()
	l.fileGets(t, item, nil, want)
}

// fileGets is like gets. Unless content is nil, it sends these bytes if Weir asks for them.
func (l *partnerLink) fileGets(t *testing.T, item partner.Item, content *string, want string) {
	t.Helper()

	var e partner.Exception
	var err error
	if content == nil {
		e, err = l.SendOne(t.Context(), item)
	} else {
		e, err = l.SendFile(t.Context(), item, *content)
	}

	if err != nil || outcomeOf(e) != want {
		t.Errorf("the item %s %.200s got %q, %v; want %q", item.Kind, item.Content.Data, outcomeOf(e), err, want)
	}
}

// newOrder sends an order under the term files, and returns its ID.
func (l *partnerLink) newOrder(t *testing.T) string {
	t.Helper()

	id := partner.NewID()
	l.gets(t, partnerOrder(id, 1), "applied new")

	return id
}

// sendFile sends a version of a file, which must be applied.
func (l *partnerLink) sendFile(t *testing.T, id, parent string, version int64, key, content string) {
	t.Helper()
	l.fileGets(t, partner.File(id, parent, version, partner.Describe(key, content)), &content, "")
}

// awaitFiles waits until the partner has exactly the given files of an object, and no transfer.
func (l *partnerLink) awaitFiles(t *testing.T, id string, want map[string]string) {
	t.Helper()

	l.awaitPartner(t, "the files "+strings.Join(slices.Sorted(maps.Keys(want)), ", "), func(s partner.Status) bool {
		return maps.Equal(s.FilesOf(id), want) && len(s.Transfers) == 0
	})
}

// filesToPartner sends, renames, replaces and withdraws files of Weir.
func (s *partnerSite) filesToPartner(t *testing.T) {
	l := s.extended(t, object{"files": true, "routing": true})
	if terms := l.Status().Terms; !terms.Files || !terms.InviterSends.Routing || terms.AcceptorSends.Routing {
		t.Errorf("the partner has the terms %+v, want files, and routing for the objects of Weir", terms)
	}

	id := l.weir.share(t, "invoice")
	scan := numbered(2*partner.MaxChunk + 1)
	files := "/v1/objects/" + id + "/files/"
	l.weir.putFile(t, id, "scans/1.dcm", scan)
	l.weir.putFile(t, id, "empty", "")
	l.awaitFiles(t, id, map[string]string{"scans/1.dcm": scan, "empty": ""})

	chunks := len(l.received("chunk"))
	l.weir.must(t, "PATCH", files+"scans/1.dcm", object{"key": "größe"})
	l.weir.must(t, "DELETE", files+"empty", nil)
	l.awaitFiles(t, id, map[string]string{"größe": scan})
	if more := len(l.received("chunk")) - chunks; more != 0 {
		t.Errorf("a new key has caused %d chunks, want none", more)
	}

	l.weir.putFile(t, id, "größe", "second")
	l.awaitFiles(t, id, map[string]string{"größe": "second"})

	l.weir.withdraw(t, id)
	l.awaitFiles(t, id, nil)
	l.weir.must(t, "POST", "/v1/scopes/"+l.weir.outgoing+"/projections", object{"object_id": id, "level": "read"})
	l.awaitFiles(t, id, map[string]string{"größe": "second"})

	// The comparison finds a lost file, and withdraws all files once the partner has given up the term.
	for fileID, c := range l.Status().Copies {
		if c.ParentID == id {
			l.Misbehave().Drop(fileID)
		}
	}

	l.weir.must(t, "POST", l.weir.path+"/retry", object{"compare": true})
	l.awaitFiles(t, id, map[string]string{"größe": "second"})

	terms := l.Status().Terms
	terms.Files = false
	succeeds(t, l.Declare(t.Context(), "restrict", partner.Control{Terms: &terms}))
	l.awaitFiles(t, id, nil)
	l.conforms(t)
}

// filesFromPartner sends, renames, replaces and withdraws files of the partner, which has invited Weir.
func (s *partnerSite) filesFromPartner(t *testing.T) {
	l := &partnerLink{s.newPartner(t, partner.Extensions()...), s.party(t, "Acme")}
	l.acceptAtWeir(t, nil).good(t)
	l.activate(t)

	order := l.newOrder(t)
	first := partner.NewID()
	second := partner.NewID()
	scan := numbered(2*partner.MaxChunk + 1)
	l.sendFile(t, first, order, 1, "scans/1.dcm", scan)
	l.sendFile(t, second, order, 1, "empty", "")
	l.weir.holdsFiles(t, order, map[string]string{"scans/1.dcm": scan, "empty": ""})

	if held, err := l.Compare(t.Context()); err != nil || len(held) != 3 {
		t.Errorf("the comparison lists %v, %v; want the order and two files", held, err)
	}

	// A new key needs no bytes, and displaces the file that has it.
	l.gets(t, partner.File(first, order, 2, partner.Describe("empty", scan)), "")
	l.weir.holdsFiles(t, order, map[string]string{"empty": scan})
	l.sendFile(t, second, order, 2, "note", "text")
	l.gets(t, partner.Withdraw(first), "")
	l.weir.holdsFiles(t, order, map[string]string{"note": "text"})

	path := l.weir.receives(t, order)
	l.gets(t, partner.Withdraw(order), "")
	l.weir.reader.everywhere(t, path+"/files/note", 404)
	l.gets(t, partner.File(second, order, 3, partner.Describe("note", "text")), "unchanged parent-missing")

	next := l.Batch(partnerOrder(order, 2))
	l.await(t, "the end of the removal of the files", func() bool {
		_, err := l.Deliver(t.Context(), next)

		return err == nil
	})
	l.weir.holdsFiles(t, order, nil)
}

// acceptAtWeir lets the partner offer files and routing, and returns the response of Weir.
func (l *partnerLink) acceptAtWeir(t *testing.T, more object) answer {
	t.Helper()

	terms := partner.Terms{InviterSends: partner.Sends("order"), AcceptorSends: partner.Sends(), LeaseSeconds: longLease}
	terms.Files = true
	terms.InviterSends.Routing = true

	var invitation object
	succeeds(t, json.Unmarshal(l.Invite(terms), &invitation))

	return l.weir.accept(t, invitation, more)
}

// purges covers both directions, and a purge by the receiver.
func (s *partnerSite) purges(t *testing.T) {
	l := s.extended(t, object{"files": true})
	held := l.weir.share(t, "invoice")
	withdrawn := l.weir.share(t, "invoice")
	l.weir.putFile(t, held, "scan", "bytes")
	l.awaitFiles(t, held, map[string]string{"scan": "bytes"})
	l.awaitCopy(t, withdrawn, 1)
	l.weir.withdraw(t, withdrawn)
	l.awaitCopy(t, withdrawn, 0)

	for _, id := range []string{held, withdrawn} {
		l.weir.purge(t, id)
		l.weir.sent(t, id, object{"purge": true, "outcome": "withdrawn", "code": "purged"})
	}

	l.weir.reaches(t, object{"unconfirmed_purges": nil})
	if left := l.Status().Copies; len(left) != 0 {
		t.Errorf("after the purges, the partner holds %v", left)
	}

	order := l.newOrder(t)
	l.sendFile(t, partner.NewID(), order, 1, "scan", "bytes")
	path := l.weir.receives(t, order)
	l.await(t, "the code purged, which follows the destruction of the file", func() bool {
		e, err := l.SendOne(t.Context(), partner.Purge(order))
		succeeds(t, err)

		return e.Code != "purging"
	})

	l.gets(t, partner.Purge(order), "withdrawn purged")
	l.gets(t, partner.Purge(partner.NewID()), "withdrawn purged")
	l.gets(t, partnerOrder(order, 2), "rejected purged")
	for _, route := range []string{path, path + "/versions/1", path + "/files/scan"} {
		l.weir.reader.everywhere(t, route, 404)
	}

	unwanted := l.newOrder(t)
	l.weir.must(t, "POST", l.weir.receives(t, unwanted)+"/purge", nil)
	l.gets(t, partnerOrder(unwanted, 2), "rejected purged")
	l.conforms(t)
}

// pointers lets each side reject a version by its schema, and accept it later.
func (s *partnerSite) pointers(t *testing.T) {
	kind := "order_" + random()[:8]
	schema := object{"properties": object{"version": object{"maximum": 1}}}
	s.root().must(t, "PUT", "/v1/contracts/"+kind, object{"schema": schema})

	l := s.extended(t, object{"checks": true, "receive": []string{"order:" + kind}})
	order := partner.NewID()
	l.gets(t, partnerOrder(order, 1), "")
	l.gets(t, partnerOrder(order, 2), "rejected contract-violation /data/version")
	matches(t, l.weir.imports(t)[order], object{"origin.version": 1, "origin.outdated": true})

	want := []partner.Held{{ObjectID: order, Version: 1, Commitment: strings.Repeat("0", 64)}}
	if held, err := l.Compare(t.Context()); err != nil || !slices.Equal(held, want) {
		t.Errorf("the comparison lists %v, %v; want %v", held, err, want)
	}

	id := l.weir.share(t, "invoice")
	l.awaitCopy(t, id, 1)

	// Weir ignores a pointer that the page does not allow.
	for i, row := range []struct {
		sent  string
		shown any
	}{{"/data/n", "/data/n"}, {"/data/" + strings.Repeat("n", 251), nil}, {"/data/\x1b[2J", nil}} {
		l.Check(func(string) string { return row.sent })
		l.weir.update(t, id, i+2)
		l.weir.sent(t, id, object{"version": i + 2, "code": "contract-violation", "pointer": row.shown})
	}

	l.Check(nil)
	l.weir.must(t, "POST", l.weir.path+"/retry", object{"compare": true})
	l.awaitCopy(t, id, 4)
	l.conforms(t)
}

// laterExtensions pairs with a partner without extensions, which then announces them.
func (s *partnerSite) laterExtensions(t *testing.T) {
	l := s.unpaired(t)
	succeeds(t, pair(t, l.Partner, l.inviteWith(t, object{"files": true, "routing": true}), nil))
	l.activate(t)
	matches(t, l.weir.get(t), object{"terms.files": nil, "terms.routing": nil})
	l.weir.ask(t, "PATCH", l.weir.path+"/terms", object{"files": true}).is(t, 409, "terms-refused")

	kept := l.weir.share(t, "invoice")
	purged := l.weir.share(t, "invoice")
	l.weir.putFile(t, kept, "scan", "bytes")
	l.awaitCopy(t, purged, 1)
	l.weir.purge(t, purged)
	l.weir.sent(t, purged, object{"purge": true, "outcome": "withdrawn", "code": nil})
	matches(t, l.weir.get(t), object{"unconfirmed_purges": 1})

	for _, x := range l.received("data") {
		if strings.Contains(string(x.Request), partner.FileType) {
			t.Errorf("Weir has sent a file without the term: %s", x.Request)
		}
	}

	succeeds(t, l.Announce(t.Context(), partner.Extensions()...))
	l.weir.sent(t, purged, object{"purge": true, "code": "purged"})
	l.weir.reaches(t, object{"unconfirmed_purges": nil})

	l.weir.must(t, "PATCH", l.weir.path+"/terms", object{"files": true})
	l.awaitStatement(t, "connector_propose")
	succeeds(t, l.Approve(t.Context()))
	l.awaitFiles(t, kept, map[string]string{"scan": "bytes"})
	l.conforms(t)
}
