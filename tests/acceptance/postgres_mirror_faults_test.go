//go:build e2e

package acceptance_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"testing"
)

var (
	mirrorSeed   = flag.Uint64("mirror-seed", 1, "the seed of the writes in TestPostgresMirrorUnderFaults")
	mirrorWrites = flag.Int("mirror-writes", 60, "the writes between two faults in TestPostgresMirrorUnderFaults")
)

// mirrorHistory makes random calls that change the list of a reader. Many of them fail, which does not matter.
type mirrorHistory struct {
	*mirrorRig
	random *rand.Rand
	// users begins with the reader.
	users  []mirrorUser
	scopes []string
	notes  []ownedNote
	tuples []string
}

type ownedNote struct {
	id    string
	owner mirrorUser
}

// TestPostgresMirrorUnderFaults kills the mirror, the leader and PostgreSQL, and restores a backup. No periodic
// comparison hides a change that the mirror has lost.
func TestPostgresMirrorUnderFaults(t *testing.T) {
	t.Parallel()
	m := newMirrorRig(t, 3)
	m.sealed(t)
	h := newMirrorHistory(m)
	reader := h.users[0]

	place := filepath.Join(t.TempDir(), "backups")
	mirror := m.follow(reader.token, "--type", "note")
	restartMirror := func() {
		succeeds(t, mirror.Kill())
		h.write(*mirrorWrites / 4)
		mirror = m.follow(reader.token, "--type", "note")
		m.awaitOutput(mirror, " rows, ")
	}
	equal := func(after string) {
		t.Helper()
		t.Logf("after %s: %d rows", after, m.awaitEqual(after, "note", reader.token, "accepted"))
	}

	h.write(*mirrorWrites)
	restartMirror()
	succeeds(t, m.Backup(t.Context(), place))
	h.write(*mirrorWrites)
	equal("a kill of the mirror")

	leader := m.leader(t)
	h.write(*mirrorWrites / 4)
	succeeds(t, m.Kill(leader))
	h.write(*mirrorWrites)
	succeeds(t, m.Restart(t.Context(), leader))
	equal("a kill of the leader")

	h.write(*mirrorWrites / 4)
	succeeds(t, m.db.Kill())
	h.write(*mirrorWrites / 4)
	m.db.start(t)
	equal("a kill of PostgreSQL")

	// The new writes repeat the version numbers of the lost ones.
	succeeds(t, m.Restore(t.Context(), place))
	h.write(*mirrorWrites)
	equal("a restore")

	succeeds(t, mirror.Kill())
	succeeds(t, m.Restore(t.Context(), place))
	restartMirror()
	h.write(*mirrorWrites)
	equal("a second restore of that backup, while the mirror was down")
}

func newMirrorHistory(m *mirrorRig) *mirrorHistory {
	h := &mirrorHistory{mirrorRig: m, random: rand.New(rand.NewPCG(*mirrorSeed, 0))}
	m.call(m.Root, "PUT /v1/contracts/note", noteContract)
	for _, name := range []string{"Reader", "Ann", "Ben"} {
		h.users = append(h.users, m.user(name))
		h.scopes = append(h.scopes, m.create(m.Root, "/v1/scopes", `{"name":%q}`, name))
	}

	for _, scope := range h.scopes {
		for _, u := range h.users {
			m.call(m.Root, "POST /v1/scopes/"+scope+"/members", `{"principal_id":%q,"role":"editor"}`, u.id)
		}
	}

	return h
}

// try sends a request to a random node, and returns the ID in a successful response.
func (h *mirrorHistory) try(token, method, path, body string, arguments ...any) (id string, ok bool) {
	status, out := h.askAs(token, h.random.IntN(3), method, path, fmt.Sprintf(body, arguments...))
	id, _ = out["id"].(string)

	return id, status >= 200 && status <= 299
}

func (h *mirrorHistory) write(calls int) {
	for range calls {
		user := h.users[h.random.IntN(len(h.users))]
		scope := h.scopes[h.random.IntN(len(h.scopes))]
		if len(h.notes) > 0 && h.random.IntN(4) > 0 {
			h.change(&h.notes[h.random.IntN(len(h.notes))], user, scope)
			continue
		}

		const body = `{"type":"note","data":{"title":"new"},"scope_id":%q}`
		if id, ok := h.try(user.token, "POST", "/v1/objects", body, scope); ok {
			h.notes = append(h.notes, ownedNote{id, user})
		}
	}
}

func (h *mirrorHistory) change(note *ownedNote, user mirrorUser, scope string) {
	reader := h.users[0].id
	owner := note.owner.token
	path := "/v1/objects/" + note.id

	switch h.random.IntN(14) {
	case 0:
		h.try(owner, "DELETE", path, "")
	case 1:
		h.try(owner, "POST", path+"/restore", "{}")
	case 2:
		h.try(owner, "DELETE", path, "")
		h.try(owner, "POST", path+"/purge", "{}")
	case 3:
		h.try(owner, "POST", "/v1/scopes/"+scope+"/projections", `{"object_id":%q}`, note.id)
	case 4:
		h.try(owner, "DELETE", "/v1/scopes/"+scope+"/projections/"+note.id, "")
	case 5:
		h.try(h.Root, "DELETE", "/v1/scopes/"+scope+"/members/"+reader, "")
	case 6:
		h.try(h.Root, "POST", "/v1/scopes/"+scope+"/members", `{"principal_id":%q,"role":"editor"}`, reader)
	case 7:
		if _, ok := h.try(h.Root, "POST", path+"/transfer", `{"owner_id":%q}`, user.id); ok {
			note.owner = user
		}
	case 8:
		const body = `{"subject_type":"usr","subject_id":%q,"relation":"viewer","object_type":"obj","object_id":%q}`
		if id, ok := h.try(owner, "POST", "/v1/tuples", body, reader, note.id); ok {
			h.try(h.users[0].token, "POST", "/v1/offers/"+id+"/accept", "{}")
			h.tuples = append(h.tuples, id)
		}
	case 9:
		if len(h.tuples) > 0 {
			h.try(h.Root, "DELETE", "/v1/tuples/"+h.tuples[h.random.IntN(len(h.tuples))], "")
		}
	default:
		h.try(owner, "PATCH", path, `{"title":"%d"}`, h.random.Uint32())
	}
}
