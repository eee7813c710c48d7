//go:build e2e

package acceptance_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/partner"
)

// chunkGets sends a chunk, which must get the wanted response.
func (l *partnerLink) chunkGets(t *testing.T, id, digest string, at int64, data string, want partner.ChunkAnswer) {
	t.Helper()

	if got, err := l.Chunk(t.Context(), id, digest, at, data); err != nil || got != want {
		t.Errorf("a chunk of %d bytes at %d got %+v, %v; want %+v", len(data), at, got, err, want)
	}
}

// unannouncedTerms lets a partner without extensions accept, offer, propose and use them.
func (s *partnerSite) unannouncedTerms(t *testing.T) {
	l := s.unpaired(t)
	invitation := l.inviteWith(t, object{"files": true, "routing": true})
	for _, keep := range []func(*partner.Agreement){
		func(a *partner.Agreement) { a.Terms.Files = true },
		func(a *partner.Agreement) { a.Terms.InviterSends.Routing = true },
	} {
		_ = refusedWith(t, pair(t, l.Partner, invitation, keep), 409, "terms-refused")
	}

	l = s.unpaired(t)
	l.acceptAtWeir(t, object{"files": true}).is(t, 409, "terms-refused")
	l.acceptAtWeir(t, nil).good(t)
	l.activate(t)
	matches(t, l.weir.get(t), object{"terms.files": nil, "terms.receive_routing": nil})

	next := l.Status().Agreement
	next.Version++
	next.Terms.Files = true
	succeeds(t, l.Declare(t.Context(), "restrict", partner.Control{Terms: &next.Terms}))
	succeeds(t, l.Propose(t.Context(), next.Terms))

	approval := object{"agreement_digest": partner.Digest(partner.Canonical(next))}
	l.weir.ask(t, "POST", l.weir.path+"/approve", approval).is(t, 409, "terms-refused")

	order := partner.NewID()
	file := partner.NewID()
	l.gets(t, partnerOrder(order, 1), "")
	l.gets(t, partner.File(file, order, 1, partner.Describe("scan", "bytes")), "rejected type-not-allowed")
	l.chunkGets(t, file, partner.Digest("bytes"), 0, "bytes", partner.ChunkAnswer{Closed: true})

	// The proposal stays open.
	succeeds(t, l.Announce(t.Context(), partner.Files))
	l.approveAtWeir(t, next)
	l.sendFile(t, file, order, 1, "scan", "bytes")
}

// invalidFiles sends descriptions that no file can have, wrong parents, and bytes with another digest.
func (s *partnerSite) invalidFiles(t *testing.T) {
	l := s.extended(t, object{"files": true})
	order := l.newOrder(t)
	file := partner.NewID()
	l.sendFile(t, file, order, 1, "scan", "bytes")

	with := func(name string, value any) partner.Item {
		var data object
		succeeds(t, json.Unmarshal(encoded(t, partner.Describe("other", "bytes")), &data))
		data[name] = value

		return partner.File(partner.NewID(), order, 1, data)
	}

	for name, values := range map[string][]any{
		"key":          {"", "/a", "a/", "a//b", ".", "../a", "a/../b", `a\b`, "a\x00", "e\u0301", numbered(901), 1, nil},
		"sha256":       {"", "00", strings.ToUpper(partner.Digest("bytes")), 1},
		"size":         {-1, 1.5, "5", uint64(1) << 63},
		"content_type": {"", "text", "text/plain\r\nSet-Cookie: a=b", 1},
		"metadata":     {[]int{1}, "text", object{"text": numbered(16 << 10)}},
	} {
		for _, value := range values {
			l.gets(t, with(name, value), "rejected contract-violation")
		}
	}

	l.gets(t, with("size", 1<<50), "rejected quota-exceeded")

	own := l.weir.share(t, "invoice")
	described := partner.Describe("other", "bytes")
	imported := strings.TrimPrefix(l.weir.receives(t, order), "/v1/objects/")
	for _, parent := range []string{"", "obj_1", partner.NewID(), file, own, imported} {
		l.gets(t, partner.File(partner.NewID(), parent, 1, described), "unchanged parent-missing")
	}

	wrong := partner.File(partner.NewID(), order, 1, described)
	l.fileGets(t, wrong, new("BYTES"), "rejected digest-mismatch")
	l.weir.holdsFiles(t, order, map[string]string{"scan": "bytes"})
	l.fileGets(t, wrong, new("bytes"), "")

	// Neither an object nor a file changes its kind or its parent.
	second := l.newOrder(t)
	l.gets(t, partner.File(file, second, 2, described), "rejected type-not-allowed")
	l.gets(t, partner.File(second, order, 2, described), "rejected type-not-allowed")
	l.gets(t, partnerOrder(file, 3), "rejected type-not-allowed")
	l.weir.holdsFiles(t, second, nil)
	l.weir.holdsFiles(t, order, map[string]string{"scan": "bytes", "other": "bytes"})
}

// invalidChunks sends chunks of wrong sizes, at wrong offsets and for other files, and then completes the transfer.
func (s *partnerSite) invalidChunks(t *testing.T) {
	const least = partner.MinChunk

	l := s.extended(t, object{"files": true})
	order := l.newOrder(t)
	id := partner.NewID()
	scan := numbered(3*least + 10)
	item := partner.File(id, order, 1, partner.Describe("scan", scan))
	digest := partner.Digest(scan)
	closed := partner.ChunkAnswer{Closed: true}
	refused := func(id string, at int64, data string) {
		t.Helper()

		_, err := l.Chunk(t.Context(), id, digest, at, data)
		_ = refusedWith(t, err, 400, "malformed-request")
	}

	l.chunkGets(t, id, digest, 0, scan[:least], closed)
	l.gets(t, item, "unchanged bytes-missing")
	l.chunkGets(t, id, partner.Digest("other"), 0, "other", closed)
	l.chunkGets(t, order, digest, 0, "other", closed)
	refused("obj_1", 0, "other")
	refused(id, 0, scan[:1])
	refused(id, 0, scan[:least-1])
	refused(id, 0, scan[:partner.MaxChunk+1])

	l.chunkGets(t, id, digest, 0, scan[:3*least/2], partner.ChunkAnswer{Offset: 3 * least / 2})
	l.chunkGets(t, id, digest, 3*least/2, scan[3*least/2:3*least], partner.ChunkAnswer{Offset: 3 * least})
	for _, at := range []int64{0, -1, 3*least + 1, 1 << 52} {
		l.chunkGets(t, id, digest, at, "other", partner.ChunkAnswer{Offset: 3 * least})
	}

	l.chunkGets(t, id, digest, 3*least, "", partner.ChunkAnswer{Offset: 3 * least})
	refused(id, 3*least, scan[3*least:]+"more")
	l.gets(t, item, "unchanged bytes-missing")
	l.weir.holdsFiles(t, order, nil)

	// Another connector cannot add to the transfer, and neither can a suspended one.
	s.extended(t, object{"files": true}).chunkGets(t, id, digest, 3*least, scan[3*least:], closed)
	succeeds(t, l.Declare(t.Context(), "suspend", byOperator))
	_, err := l.Chunk(t.Context(), id, digest, 3*least, scan[3*least:])
	_ = refusedWith(t, err, 409, "not-active")
	succeeds(t, l.Declare(t.Context(), "resume", byOperator))

	l.chunkGets(t, id, digest, 3*least, scan[3*least:], partner.ChunkAnswer{Offset: int64(len(scan))})
	l.gets(t, item, "")
	l.weir.holdsFiles(t, order, map[string]string{"scan": scan})
}

// invalidOffsets answers the chunks of Weir with an offset that no receiver can have.
func (s *partnerSite) invalidOffsets(t *testing.T) {
	l := s.extended(t, object{"files": true})
	l.Misbehave().Set(partner.Faults{Answer: func(honest any) any {
		if _, isChunk := honest.(partner.ChunkAnswer); isChunk {
			return partner.ChunkAnswer{Offset: 1 << 40}
		}

		return honest
	}})

	id := l.weir.share(t, "invoice")
	scan := numbered(2 * partner.MaxChunk)
	l.weir.putFile(t, id, "scan", scan)
	l.weir.await(t, l.weir.path+"/status", object{"files_waiting": 1, "last_error": present})
	l.awaitCopy(t, l.weir.share(t, "invoice"), 1)

	l.Misbehave().Set(partner.Faults{})
	l.awaitFiles(t, id, map[string]string{"scan": scan})
	l.conforms(t)
}

// fieldsOfOtherTypes gives the fields of extensions values of other types, which count as absent.
func (s *partnerSite) fieldsOfOtherTypes(t *testing.T) {
	l := s.extended(t, object{"files": true})
	m := l.Misbehave()
	order := l.newOrder(t)
	getsWith := func(item partner.Item, fields object, want string) {
		t.Helper()

		receipt, err := l.Deliver(t.Context(), m.BatchWith(item, fields))
		if got := outcomeOf(append(receipt.Exceptions, partner.Exception{})[0]); err != nil || got != want {
			t.Errorf("an item with %v got %q, %v; want %q", fields, got, err, want)
		}
	}

	for _, value := range []any{1, "true", []any{true}, object{"id": order}, nil} {
		id := partner.NewID()
		file := partner.File(partner.NewID(), order, 1, partner.Describe("scan", "bytes"))
		getsWith(file, object{"parent_id": value}, "unchanged parent-missing")
		all := object{"parent_id": value, "purge": value, "share": value, "mask": value}
		getsWith(partnerOrder(id, 1), all, "applied new")
		getsWith(partner.Withdraw(id), object{"purge": value}, "")
	}

	getsWith(partnerOrder(order, 2), object{"parent_id": order, "purge": true}, "")
	if got := l.imported(t, order); got != `{"version":2}` {
		t.Errorf("after a version with the fields of other items, the copy has %s", got)
	}

	link := l.Status().Link
	for name, value := range (object{"offset": "0", "data": []string{"a"}, "sha256": 1, "object_id": true}) {
		request := object{"protocol": 1, "link": link, "object_id": order, name: value}
		_ = refusedWith(t, l.post(t, "chunk", request), 400, "malformed-request")
	}

	var terms, identity object
	succeeds(t, json.Unmarshal(encoded(t, l.Status().Terms), &terms))
	succeeds(t, json.Unmarshal(encoded(t, l.Status().Identity), &identity))
	terms["files"] = "true"
	identity["extensions"] = object{"routing": true}

	succeeds(t, m.Declare(t.Context(), "connector_restrict", link, object{"terms": terms}))
	succeeds(t, m.Declare(t.Context(), "connector_identity", "", identity))
	matches(t, l.weir.get(t), object{"terms.files": nil})
	l.weir.ask(t, "PATCH", l.weir.path+"/terms", object{"routing": true}).is(t, 409, "terms-refused")
}
