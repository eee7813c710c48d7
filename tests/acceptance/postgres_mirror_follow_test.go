//go:build e2e

package acceptance_test

import (
	"testing"

	"github.com/weir-store/weir/internal/process"
)

const noteContract = `{"schema":{"properties":{"title":{"type":"string"},"n":{"type":"integer"}}}}`

// followedNotes is a mirror of a reader's notes, and one of all notes. Ann shares a note with the reader in a team.
type followedNotes struct {
	*mirrorRig
	reader, auditor, ann mirrorUser
	team, note           string
}

// TestPostgresMirrorFollows makes each kind of change once. Without periodic comparisons, only events can explain that
// the tables follow.
func TestPostgresMirrorFollows(t *testing.T) {
	t.Parallel()
	m := &followedNotes{mirrorRig: newMirrorRig(t, 1)}
	m.sealed(t)

	m.reader = m.user("Reader")
	m.auditor = m.user("Auditor")
	m.ann = m.user("Ann")
	m.call(m.Root, "POST /v1/principals/"+m.auditor.id+"/permissions", `{"permission":"data.read"}`)
	m.call(m.Root, "POST /v1/principals/root/permissions", `{"permission":"data.read"}`)
	m.call(m.Root, "PUT /v1/contracts/note", noteContract)
	m.team = m.create(m.Root, "/v1/scopes", `{"name":"team"}`)
	m.call(m.Root, "POST "+m.members(), `{"principal_id":%q,"role":"editor"}`, m.ann.id)
	m.call(m.Root, "POST "+m.members(), `{"principal_id":%q,"role":"viewer"}`, m.reader.id)

	mirror := m.follow(m.reader.token, "--type", "note", "--type", "other")
	m.awaitOutput(mirror, "note: 0 rows")
	everything := m.follow(m.auditor.token, "--type", "note", "--all-data", "--schema", "everything")
	m.awaitOutput(everything, " rows, ")

	m.changeContent()
	m.changeGrants()
	m.changeScopesAndRules()
	m.interrupt(mirror)

	stopped := []string{"--type", "dropped,note", "--all-data", "--schema", "stopped"}
	m.copyOnce(4, m.reader.token, stopped...)
	m.expectSQL("SELECT to_regnamespace('stopped') IS NULL", "t")

	m.copyOnce(0, m.auditor.token, stopped...)
	m.copyOnce(4, m.reader.token, stopped...)
	m.expectSQL("DROP TABLE stopped.dropped; SELECT count(*) > 0 FROM stopped.note", "t")

	m.call(m.Root, "DELETE /v1/principals/"+m.auditor.id+"/permissions/data.read", "")
	expect(t, m.copyOnce(4, m.auditor.token, stopped...), "were emptied")
	m.expectSQL("SELECT count(*), to_regclass('stopped.dropped') IS NULL FROM stopped.note", "0|t")

	m.awaitOutput(everything, "were emptied")
	m.expectSQL("SELECT outdated, (SELECT count(*) FROM everything.note) FROM everything.weir_mirror", "t|0")
}

func (m *followedNotes) members() string { return "/v1/scopes/" + m.team + "/members" }
func (m *followedNotes) path() string    { return "/v1/objects/" + m.note }

// follows waits until both tables are equal to their lists, and compares the length of the reader's.
func (m *followedNotes) follows(change string, want int) {
	m.t.Helper()
	m.awaitEqual(change, "everything.note", m.auditor.token, "all_data")
	if got := m.awaitEqual(change, "note", m.reader.token, "accepted"); got != want {
		m.t.Fatalf("after %s, the reader has %d notes, want %d", change, got, want)
	}
}

func (m *followedNotes) weir(token string, arguments ...string) {
	m.t.Helper()
	c := m.Command(m.t.Context(), arguments...)
	c.Env = append(c.Env, "WEIR_TOKEN="+token)
	if out, err := c.CombinedOutput(); err != nil {
		m.t.Fatalf("weir %q: got %v, want success:\n%s", arguments, err, out)
	}
}

func (m *followedNotes) changeContent() {
	m.note = m.create(m.ann.token, "/v1/objects", `{"type":"note","data":{"title":"a","n":1},"scope_id":%q}`, m.team)
	m.follows("a create", 1)
	m.call(m.ann.token, "PATCH "+m.path(), `{"title":"b"}`)
	m.follows("a patch", 1)
	m.weir(m.ann.token, "undo", "--yes")
	m.follows("an undo", 1)
	m.call(m.ann.token, "DELETE "+m.path(), "")
	m.follows("a deletion", 0)
	m.call(m.ann.token, "POST "+m.path()+"/restore", "{}")
	m.follows("a restore", 1)

	branch := m.create(m.ann.token, "/v1/environments", `{"name":"try","branch":true}`)
	m.weir(m.ann.token, "object", "patch", m.note, "--patch", `{"title":"c"}`, "--branch", branch)
	m.weir(m.ann.token, "environment", "merge", branch, "--yes")
	m.follows("a merge", 1)
}

func (m *followedNotes) changeGrants() {
	m.call(m.ann.token, "DELETE /v1/scopes/"+m.team+"/projections/"+m.note, "")
	m.follows("unsharing", 0)
	m.weir(m.ann.token, "undo", "--yes")
	m.follows("the undo of unsharing", 1)
	m.call(m.Root, "DELETE "+m.members()+"/"+m.reader.id, "")
	m.follows("the end of a membership", 0)

	tuple := m.create(m.ann.token, "/v1/tuples",
		`{"subject_type":"usr","subject_id":%q,"relation":"viewer","object_type":"obj","object_id":%q}`,
		m.reader.id, m.note)
	m.call(m.ann.token, "PATCH "+m.path(), `{"n":2}`)
	own := m.create(m.reader.token, "/v1/objects", `{"type":"note","data":{"title":"own"}}`)
	m.follows("an offer", 1)
	m.call(m.reader.token, "POST /v1/offers/"+tuple+"/accept", "{}")
	m.follows("its acceptance", 2)
	m.call(m.ann.token, "DELETE /v1/tuples/"+tuple, "")
	m.follows("the end of a tuple", 1)

	m.call(m.reader.token, "POST /v1/objects/"+own+"/transfer", `{"owner_id":%q}`, m.ann.id)
	m.follows("a transfer", 0)
	m.weir(m.reader.token, "undo", "--yes", "--mode", "fields")
	m.follows("the undo of a transfer", 1)
	m.call(m.Root, "POST /v1/objects/"+m.note+"/transfer", `{"owner_id":%q}`, m.reader.id)
	m.follows("a transfer to the reader", 2)
	m.call(m.Root, "POST /v1/objects/"+m.note+"/transfer", `{"owner_id":%q}`, m.ann.id)
	m.follows("a transfer by an administrator", 1)
	m.call(m.reader.token, "DELETE /v1/objects/"+own, "")
	m.call(m.reader.token, "POST /v1/objects/"+own+"/purge", "{}")
	m.follows("a purge", 0)
}

func (m *followedNotes) changeScopesAndRules() {
	below := m.create(m.Root, "/v1/scopes", `{"name":"below","parent_id":%q}`, m.team)
	m.call(m.Root, "POST /v1/scopes/"+below+"/members", `{"principal_id":%q,"role":"viewer"}`, m.reader.id)
	m.follows("a membership in a scope below", 1)
	m.call(m.ann.token, "DELETE /v1/scopes/"+m.team+"/projections/"+m.note, "")
	m.follows("unsharing from the scope above", 0)
	m.call(m.ann.token, "POST /v1/scopes/"+m.team+"/projections", `{"object_id":%q}`, m.note)
	m.follows("sharing into the scope above", 1)
	m.call(m.Root, "POST /v1/scopes/"+below+"/archive", "{}")
	m.follows("the archiving of a scope", 0)

	m.call(m.Root, "PUT /v1/contracts/note", `{"schema":{"properties":{"title":{"type":"string"},"to":{}}},
		"renamed":{"data.name":"data.title"},"grants":{"assignee":{"to":"data.to"}}}`)
	task := m.create(m.Root, "/v1/objects", `{"type":"note","data":{"name":"task","to":%q}}`, m.reader.id)
	m.follows("a grant and a renamed field", 1)
	m.call(m.Root, "PATCH /v1/objects/"+task, `{"to":null}`)
	m.follows("the end of a grant", 0)

	m.call(m.Root, "POST "+m.members(), `{"principal_id":%q,"role":"admin"}`, m.reader.id)
	m.follows("a membership", 1)
	m.call(m.Root, "POST /v1/rules", `{"name":"mask","rule_type":"redaction","effect":"deny","scope_id":%q,
		"conditions":{"redactions":{"data.title":{}}},"targets":[{"target_type":"scope","target_id":%[1]q}]}`, m.team)
	m.follows("a redaction that the reader can see", 1)
	m.expectSQL("SELECT title, redacted ? 'data.title' FROM note", "[REDACTED]|t")
}

func (m *followedNotes) interrupt(mirror *process.Node) {
	m.expectSQL("DROP TABLE note", "")
	m.create(m.reader.token, "/v1/objects", `{"type":"note","data":{}}`)
	m.follows("the loss of the table", 2)
	m.expectSQL("SELECT bool_and(pg_terminate_backend(pid)) FROM pg_stat_activity "+
		"WHERE application_name = 'weir mirror'", "t")
	m.call(m.Root, "POST /v1/erasures", `{"subject_id":%q,"reason":"test"}`, m.ann.id)
	m.until(m.t, 410, 0, "GET", m.path()+"?all_data=true&include=tombstoned", "")
	m.follows("an erasure", 1)

	// A restart continues at the stored position, without a comparison.
	const comparedAt = "SELECT compared_at FROM weir_mirror WHERE table_name = 'note' AND NOT outdated"
	var before string
	settle(m.t, func() string {
		if before, _ = m.psql(comparedAt); before == "" { // an error has a text, too
			return "the table stays outdated"
		}

		return ""
	})
	succeeds(m.t, mirror.Stop())
	m.create(m.reader.token, "/v1/objects", `{"type":"note","data":{}}`)
	mirror = m.follow(m.reader.token, "--type", "note", "--type", "added")
	m.follows("a restart", 2)
	m.expectSQL(comparedAt, before)

	m.call(m.Root, "DELETE /v1/keys/"+m.reader.keyID, "")
	m.awaitOutput(mirror, "no longer follow")
	if err := mirror.Wait(); err == nil {
		m.t.Error("after the revocation of its key, the mirror has the status 0, want an error")
	}

	m.expectSQL("SELECT outdated, (SELECT count(*) FROM note) FROM weir_mirror WHERE table_name = 'note'", "t|2")
}

func TestPostgresMirrorFindsChangesWithoutEvents(t *testing.T) {
	t.Parallel()
	m := newMirrorRig(t, 1)
	reader := m.user("Reader")
	m.call(m.Root, "PUT /v1/contracts/note", noteContract)
	team := m.create(m.Root, "/v1/scopes", `{"name":"team"}`)
	m.create(m.Root, "/v1/objects", `{"type":"note","data":{"title":"a","n":1},"scope_id":%q}`, team)
	m.create(reader.token, "/v1/objects", `{"type":"note","data":{"title":"own"}}`)

	m.awaitOutput(m.follow(reader.token, "--type", "note", "--interval", "1s"), "note: 1 rows")
	m.expectSQL("TRUNCATE note", "")
	m.awaitEqual("TRUNCATE", "note", reader.token, "accepted")

	m.call(m.Root, "POST /v1/scopes/"+team+"/members", `{"principal_id":%q,"role":"viewer"}`, reader.id)
	m.call(m.Root, "POST /v1/rules", `{"name":"hide","rule_type":"redaction","effect":"deny",
		"conditions":{"redactions":{"data.n":{}}},"targets":[{"target_type":"object_type","target_id":"note"}]}`)
	m.awaitEqual("a rule of the cluster", "note", reader.token, "accepted")
	m.expectSQL("SELECT n, data->>'n', nulled FROM note WHERE title = 'a'", "|[REDACTED]|")
}
