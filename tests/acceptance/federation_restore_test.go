//go:build e2e

package acceptance_test

import (
	"context"
	"encoding/json"
	"maps"
	"math/rand/v2"
	"testing"
	"time"
)

// backup returns the folder of a new backup.
func (s *side) backup(t *testing.T) string {
	t.Helper()
	place := t.TempDir()
	if err := s.Backup(t.Context(), place); err != nil {
		t.Fatal(err)
	}
	return place
}

// restore replaces the cluster by a backup. It is paused afterwards.
func (s *side) restore(t *testing.T, place string, flags ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute) // the nodes join one after the other
	defer cancel()
	if err := s.Restore(ctx, place, flags...); err != nil {
		t.Fatal(err)
	}
}

// mark returns the last item of a direction.
func mark(c object, direction string) object {
	return object{"epoch": field(c, direction+".epoch"), "number": field(c, direction+".number")}
}

// randomRestores restores A, then B, and then either of them, each time after random changes in both directions.
func (f *federation) randomRestores(t *testing.T) {
	a, b := f.connect(t, nil)
	both, random := senders(a, b), rand.New(rand.NewPCG(3, 0))
	exchange := func() {
		for _, s := range both {
			for range random.IntN(8) {
				s.change(t)
			}
			s.add(t)
		}
		both[0].converges(t)
		both[1].converges(t)
	}
	done := 0
	for ; done < *restores && !t.Failed(); done++ {
		i := done
		if done > 1 {
			i = random.IntN(2)
		}
		own, other := both[i], both[1-i]
		restored, partner := own.from, own.to
		exchange()
		kept, then, place := maps.Clone(own.versions), restored.get(t), restored.side.backup(t)
		f.advance(t, time.Hour)
		exchange()
		before := partner.get(t)
		restored.side.restore(t, place)
		own.versions = kept

		other.add(t)
		unchanged := object{"received": before["received"], "sent.outcomes": field(before, "sent.outcomes")}
		matches(t, partner.reaches(t, object{"last_error": present}), unchanged)
		matches(t, partner.get(t), object{"state": "active", "partner.log_key": field(before, "partner.log_key")})

		restored.side.weir(t, "cluster", "resume")
		own.add(t)
		suspended := partner.reaches(t, object{"state": "suspended", "suspended_by": object{"local": false, "remote": true, "reason": "restored", "remote_reason": "restored"}})
		matches(t, suspended, unchanged)
		matches(t, suspended, object{
			"lost.remote.first_entry": present, "lost.remote.last_entry": present,
			"lost.remote.sent":     object{"after": mark(then, "sent"), "upto": mark(before, "received")},
			"lost.remote.received": object{"after": mark(then, "received"), "upto": mark(before, "sent")},
		})
		restored.reaches(t, object{"state": "suspended", "suspended_by.reason": "restored", "lost.local": field(suspended, "lost.remote")})
		partner.holds(t, nil)
		restored.holds(t, nil)

		restored.do(t, "resume")
		own.converges(t)
		other.converges(t)
		for _, direction := range []string{"sent", "received"} {
			if epoch := field(partner.get(t), direction+".epoch").(json.Number); epoch == field(before, direction+".epoch") {
				t.Errorf("the epoch of %s is still %s", direction, epoch)
			}
		}
	}
	t.Logf("%d restores", done)
	verifyTrails(t, a, b)
}

func (f *federation) lostRevocation(t *testing.T) {
	a, b := f.connect(t, nil)
	atB, atA := b.receives(t, a.share(t, "invoice")), a.receives(t, b.share(t, "order"))
	place := f.a.backup(t)
	f.Cut(0, 1)
	defer f.Heal()
	matches(t, a.do(t, "revoke"), object{"state": "revoked", "purge": "unconfirmed"})
	f.a.restore(t, place)
	a.reader.everywhere(t, atA, 404)
	f.Heal()
	f.a.weir(t, "cluster", "resume")
	late := a.share(t, "invoice")
	b.reaches(t, object{"state": "suspended", "suspended_by.remote_reason": "restored"})
	b.ask(t, "POST", b.path+"/resume", nil).is(t, 409, "connector-inactive")
	matches(t, a.reaches(t, object{"lost.local": present}), object{"state": "suspended", "suspended_by.reason": "restored"})
	a.reader.everywhere(t, atA, 404)
	b.reader.everywhere(t, atB, 404)

	a.do(t, "revoke")
	b.reaches(t, object{"state": "revoked", "purge": "confirmed"})
	a.reaches(t, object{"purge": "confirmed"})
	if items := b.all(t, b.path+"/traffic?object_id="+late); len(items) > 0 {
		t.Errorf("the suspended connector has sent %v", items)
	}
}

// A second restore of a backup has the incarnation and the log key of the first, and so forks the log that the partner has pinned.
func (f *federation) sameBackupTwice(t *testing.T) {
	a, b := f.connect(t, nil)
	both := senders(a, b)
	both[0].add(t)
	both[0].converges(t)
	kept, place := maps.Clone(both[0].versions), f.a.backup(t)
	f.a.restore(t, place)
	f.a.weir(t, "cluster", "resume")
	a.do(t, "resume")
	for _, s := range both {
		s.add(t)
		s.converges(t)
	}
	before := b.get(t)

	f.a.restore(t, place)
	both[0].versions = kept
	f.a.weir(t, "cluster", "resume")
	a.do(t, "resume")
	both[0].add(t)
	t.Log(a.reaches(t, object{"problem": present})["problem"])
	matches(t, b.get(t), object{"received": before["received"]})

	identity := f.a.root().await(t, "/v1/connectors/identity", object{"statement.entry": present})
	b.ask(t, "POST", b.path+"/repin", object{"identity": identity, "words": f.b.words(t)}).is(t, 422, "validation-failed")
	if c := b.must(t, "POST", b.path+"/repin", object{"identity": identity, "words": identity["words"]}); field(c, "suspended_by.local") == true {
		b.do(t, "resume") // it has seen the fork
	}
	a.do(t, "retry")
	both[0].converges(t)
	both[1].converges(t)
}
