//go:build e2e

package acceptance_test

import (
	"flag"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
)

var partnerRelease = flag.String("partner-release", "", "a commit of release 0.12.0, or the path of its program")

// releasedProgram returns the program of -partner-release, which it builds if that is a commit.
func releasedProgram(t *testing.T) string {
	t.Helper()

	if filepath.IsAbs(*partnerRelease) {
		return *partnerRelease
	}

	source := t.TempDir()
	archive := filepath.Join(source, "source.tar")
	program := filepath.Join(source, "weir")
	for _, line := range [][]string{
		{"git", "-C", "../..", "archive", "--output", archive, *partnerRelease},
		{"tar", "-C", source, "-xf", archive},
		{"go", "-C", source, "build", "-ldflags=-w", "-o", program, "./cmd/weir"},
	} {
		if out, err := exec.CommandContext(t.Context(), line[0], line[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", line, err, out)
		}
	}

	return program
}

// mixedPair is a connector between this program and a release without extensions. Both sides send invoices.
type mixedPair struct {
	current, old *party
	// ours is an object of current with a file, and theirs one of old.
	ours, theirs string
	// purged is an object of current, and erasure the route of an erasure there.
	purged, erasure string
}

// TestPartnerOfARelease connects this program to release 0.12.0, and then upgrades that side.
func TestPartnerOfARelease(t *testing.T) {
	if *partnerRelease == "" {
		t.Skip("-partner-release names no commit or program")
	}

	startsNodes(t)
	current, _ := launchSingle(t, "")
	old, _ := launchSingle(t, releasedProgram(t))

	var pairs []*mixedPair
	for _, currentInvites := range []bool{true, false} {
		p := connectMixed(t, current, old, currentInvites)
		p.exchange(t)
		p.purgeAndErase(t)
		verifyTrails(t, p.current, p.old)
		pairs = append(pairs, p)

		revoked := connectMixed(t, current, old, currentInvites)
		revoked.exchange(t)
		revoked.revoke(t, currentInvites)
	}

	succeeds(t, old.Stop(0))
	old.Means().Version(0, false)
	succeeds(t, old.Restart(t.Context(), 0))
	for _, p := range pairs {
		p.checkCopies(t)
		p.lacksExtensions(t)
	}

	old.weir(t, "db", "migrate")
	for _, p := range pairs {
		p.useExtensions(t)
		verifyTrails(t, p.current, p.old)
	}

	(&federation{sides: []*side{current, old}}).verify(t)
}

// connectMixed returns an active pair. If the current side invites, it offers files and routing, which fall away.
func connectMixed(t *testing.T, current, old *side, currentInvites bool) *mixedPair {
	t.Helper()

	p := &mixedPair{current: current.party(t, "Current"), old: old.party(t, "Old")}
	terms := object{"receive": []string{"invoice"}}
	if currentInvites {
		terms["files"] = true
		terms["routing"] = true
		p.old.accept(t, p.current.invite(t, terms), nil).good(t)
	} else {
		invitation := p.old.invite(t, terms)
		p.current.accept(t, invitation, object{"files": true}).is(t, 409, "terms-refused")
		p.current.accept(t, invitation, nil).good(t)
	}

	activate(t, p.current, p.old)
	matches(t, p.current.get(t), object{"terms.files": nil, "terms.routing": nil})

	return p
}

// exchange sends, updates and withdraws objects in both directions.
func (p *mixedPair) exchange(t *testing.T) {
	t.Helper()

	send := func(from, to *party) string {
		kept := from.share(t, "invoice")
		withdrawn := from.share(t, "invoice")
		from.putFile(t, kept, "scan", "bytes of "+from.name)
		to.holds(t, map[string]int{kept: 1, withdrawn: 1})

		from.update(t, kept, 2)
		from.withdraw(t, withdrawn)
		to.holds(t, map[string]int{kept: 2})
		to.holdsFiles(t, kept, nil)

		return kept
	}
	p.ours = send(p.current, p.old)
	p.theirs = send(p.old, p.current)
}

// purgeAndErase purges an object at each side, and erases the owner of another one at the current side.
func (p *mixedPair) purgeAndErase(t *testing.T) {
	t.Helper()

	theirs := p.old.share(t, "invoice")
	p.current.receives(t, theirs)
	p.old.purge(t, theirs)
	p.current.loses(t, theirs)

	p.purged = p.current.share(t, "invoice")
	p.old.receives(t, p.purged)
	p.current.purge(t, p.purged)
	p.current.sent(t, p.purged, object{"purge": true, "outcome": "withdrawn", "code": nil})

	subject := p.current.hire(t, "member")
	scope := "/v1/scopes/" + p.current.outgoing
	p.current.must(t, "POST", scope+"/members", object{"principal_id": subject.id, "role": "editor"})
	personal := subject.must(t, "POST", "/v1/objects", object{"type": "invoice", "data": object{}})["id"].(string)
	subject.must(t, "POST", scope+"/projections", object{"object_id": personal, "level": "read"})
	p.old.receives(t, personal)

	erasure := p.current.side.root().must(t, "POST", "/v1/erasures", object{"subject_id": subject.id, "reason": "test"})
	p.erasure = fmt.Sprint("/v1/erasures/", erasure["id"])
	p.current.sent(t, personal, object{"purge": true, "outcome": "withdrawn", "code": nil})

	p.checkCopies(t)
	p.lacksExtensions(t)
}

// checkCopies checks that each side reads both versions of the one object that is still shared.
func (p *mixedPair) checkCopies(t *testing.T) {
	t.Helper()

	for side, origin := range map[*party]string{p.old: p.ours, p.current: p.theirs} {
		side.holds(t, map[string]int{origin: 2})
		for version := 1; version <= 2; version++ {
			route := fmt.Sprint(side.receives(t, origin), "/versions/", version)
			matches(t, side.reader.must(t, "GET", route, nil), object{"data.n": version})
		}
	}
}

func (p *mixedPair) listsPartnerCopies(t *testing.T) bool {
	t.Helper()

	remains, _ := p.current.side.root().must(t, "GET", p.erasure, nil)["remains"].([]any)

	return slices.Contains(remains, any("partner_copies"))
}

// lacksExtensions checks that the purges are unconfirmed, and that the new terms are refused.
func (p *mixedPair) lacksExtensions(t *testing.T) {
	t.Helper()

	matches(t, p.current.get(t), object{"unconfirmed_purges": 2})
	if !p.listsPartnerCopies(t) {
		t.Error("the erasure does not list partner_copies, although the partner has not confirmed the purge")
	}

	for _, term := range []string{"files", "routing", "receive_routing"} {
		p.current.ask(t, "PATCH", p.current.path+"/terms", object{term: true}).is(t, 409, "terms-refused")
	}
}

// useExtensions follows the raise of the feature level at the old side.
func (p *mixedPair) useExtensions(t *testing.T) {
	t.Helper()

	p.current.reaches(t, object{"unconfirmed_purges": nil})
	p.current.sent(t, p.purged, object{"purge": true, "code": "purged"})
	if p.listsPartnerCopies(t) {
		t.Error("the erasure lists partner_copies, although the partner has confirmed the purge")
	}

	p.checkCopies(t)

	p.old.must(t, "PATCH", p.old.path+"/terms", object{"files": true})
	p.current.reaches(t, object{"proposal": present})
	p.current.approve(t)
	p.old.holdsFiles(t, p.ours, map[string]string{"scan": "bytes of Current"})
	p.current.holdsFiles(t, p.theirs, map[string]string{"scan": "bytes of Old"})
}

// revoke ends the connector at one side.
func (p *mixedPair) revoke(t *testing.T, atCurrent bool) {
	t.Helper()

	map[bool]*party{true: p.current, false: p.old}[atCurrent].do(t, "revoke")
	for _, side := range []*party{p.current, p.old} {
		side.reaches(t, object{"state": "revoked", "purged.local": true, "purged.remote": true})
		side.holds(t, nil)
	}
}
