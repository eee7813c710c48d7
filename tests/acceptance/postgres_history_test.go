//go:build e2e

package acceptance_test

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

var (
	policyTypes = []string{"expense", "remark", "task", "post", "comment"}
	// policyTargets has the type from which a type inherits, which is also the name of its field.
	policyTargets = map[string]string{"remark": "expense", "comment": "post"}
)

// policyHistory makes the calls of TestPostgresPolicies in Weir, and records them with their SQL.
type policyHistory struct {
	*rand.Rand
	t     *testing.T
	steps []policyStep

	users []person
	orgs  []string
	// founder owns the organizations and makes no other call, since an owner can delete all of their objects.
	founder person
	blog    string

	// members and rows only steer the choice of writes. rows also has the deleted objects.
	members map[[2]string]bool
	rows    map[string][]*policyRow
}

type policyRow struct {
	id, org string
	owner   person
	data    object
	deleted bool
}

func oneOf[T any](h *policyHistory, choices ...T) T { return choices[h.IntN(len(choices))] }

// newPolicyHistory applies the model, and creates two organizations and six users. The first one is a manager.
func newPolicyHistory(t *testing.T, seed uint64) *policyHistory {
	t.Helper()
	h := &policyHistory{
		Rand: rand.New(rand.NewPCG(seed, 0)), t: t, members: map[[2]string]bool{}, rows: map[string][]*policyRow{},
		founder: person{token: cluster.Host}.acting(user(t, "founder")),
	}

	for _, permission := range []string{"data.read", "data.write"} {
		h.weir("principal", "permit", "root", "--permission", permission)
	}
	h.weir("model", "apply", "testdata/policies/model.yaml", "--yes")
	h.blog = h.weir("scope", "list", "--model-key", "policies/blog", "-o", "name")

	for range 2 {
		org, _ := h.founder.found(t)
		h.orgs = append(h.orgs, org)
	}

	for _, orgs := range [][]string{h.orgs[:1], h.orgs[:1], h.orgs, h.orgs[1:], h.orgs[1:], nil} {
		p := user(t, "user")
		h.users = append(h.users, p)
		for _, org := range orgs {
			h.toggleMembership(org, p)
		}
	}

	manager := h.users[0]
	h.weir("scope", "add-member", "policies/managers", "--principal-id", manager.id, "--role", "member")
	manager.acceptOffers(t)
	h.setUp("appoint", "INSERT INTO managers VALUES ('%s')", manager.id)

	return h
}

// weir runs the command line as the first administrator.
func (h *policyHistory) weir(args ...string) string {
	h.t.Helper()

	var problems strings.Builder
	c := exec.CommandContext(h.t.Context(), filepath.Join(dir, "weir"), args...)
	c.Env = []string{"HOME=" + h.t.TempDir(), "WEIR_SERVER=" + cluster.Nodes()[0], "WEIR_TOKEN=" + cluster.Root}
	c.Stderr = &problems
	out, err := c.Output()
	if err != nil {
		h.t.Fatalf("weir %v: %v\n%s%s", args, err, out, &problems)
	}

	return strings.TrimSpace(string(out))
}

// setUp records a statement that changes one row of a table without policies.
func (h *policyHistory) setUp(kind, format string, args ...any) {
	h.steps = append(h.steps, policyStep{kind: kind, query: fmt.Sprintf(format, args...) + " RETURNING 'accepted'"})
}

// changeMembership lets a user other than the last one join or leave an organization.
func (h *policyHistory) changeMembership() {
	org := oneOf(h, h.orgs...)
	p := oneOf(h, h.users[:len(h.users)-1]...)
	if !h.members[[2]string{org, p.id}] || h.IntN(2) == 0 {
		h.toggleMembership(org, p)
	}
}

func (h *policyHistory) toggleMembership(org string, p person) {
	key := [2]string{org, p.id}
	h.members[key] = !h.members[key]

	if h.members[key] {
		h.founder.must(h.t, "POST", "/v1/orgs/"+org+"/members", object{"usr_id": p.id, "role": "member"})
		h.setUp("join", "INSERT INTO members VALUES ('%s', '%s')", org, p.id)
	} else {
		p.must(h.t, "POST", "/v1/scopes/"+org+"/leave", nil)
		h.setUp("leave", "DELETE FROM members WHERE org = '%s' AND usr = '%s'", org, p.id)
	}
}

// write makes a random write. If Weir accepts it, three readers then get the object.
func (h *policyHistory) write() {
	name := oneOf(h, "expense", "expense", oneOf(h, policyTypes...), oneOf(h, policyTypes[1:]...))
	verb := oneOf(h, "create", "create", "create", "update", "update", "patch", "patch", "patch", "patch", "delete")
	if len(h.rows[name]) == 0 {
		verb = "create"
	}

	row, writer := h.rowAndWriter(name, verb)
	if verb == "delete" && row.deleted { // Weir repeats a deletion without an error
		verb = "patch"
	}

	data := h.data(name, verb, row)
	a := h.call(name, verb, row, writer, data)

	step := policyStep{kind: verb + " " + name, user: writer.id}
	switch {
	case slices.Contains([]int{403, 404, 409, 422}, a.status):
		step.refusal = a.String()
	case verb == "delete":
		a.good(h.t)
		row.deleted = true
		h.awaitCascade(row.id)
	case verb == "create":
		row.id = a.good(h.t)["id"].(string)
		row.data = data
		h.rows[name] = append(h.rows[name], row)
	default:
		row.data, _ = a.good(h.t)["data"].(object) // absent if the writer has ended its own access
	}

	text, err := json.Marshal(data)
	succeeds(h.t, err)
	step.query = fmt.Sprintf("SELECT attempt('%s', '%s', '%s', '%s', '%s')", verb, name, row.id, row.org, text)
	h.steps = append(h.steps, step)

	if step.refusal == "" {
		for _, p := range []person{writer, oneOf(h, h.readers()...), oneOf(h, h.readers()...)} {
			h.record("get", name, p, h.get(p, row), fmt.Sprintf("WHERE id = '%s'", row.id))
		}
	}
}

// rowAndWriter chooses an object, and mostly a user that it names.
func (h *policyHistory) rowAndWriter(name, verb string) (*policyRow, person) {
	writer := oneOf(h, h.users...)
	if verb == "create" {
		id := fmt.Sprint("refused ", len(h.steps)) // until Weir accepts it
		return &policyRow{id: id, owner: writer, org: oneOf(h, "", oneOf(h, h.orgs...))}, writer
	}

	row := h.recentRow(name)
	likely := []person{writer, row.owner, row.owner}
	for _, p := range h.users {
		if strings.Contains(fmt.Sprint(row.data), p.id) {
			likely = append(likely, p, p)
		}
	}

	return row, oneOf(h, likely...)
}

// recentRow returns one of the newest objects of a type, so that each gets several writes, or sometimes an older one.
func (h *policyHistory) recentRow(name string) *policyRow {
	rows := h.rows[name]
	if len(rows) == 0 {
		return &policyRow{id: "missing"}
	}

	recent := rows[max(0, len(rows)-4):]
	row := oneOf(h, oneOf(h, recent, recent, recent, rows)...)
	if row.deleted {
		return oneOf(h, recent...)
	}

	return row
}

// data returns the content of a write, in which each field can be missing, null, a list or of another type.
func (h *policyHistory) data(name, verb string, row *policyRow) object {
	someUser := func() any { return oneOf(h, row.owner, oneOf(h, h.users...), oneOf(h, h.users...)).id }
	status := func() any { return oneOf(h, "draft", "submitted", "submitted", "approved", "approved", "paid") }
	if verb == "create" {
		status = func() any { return oneOf(h, "draft", "draft", "draft", "draft", oneOf(h, "approved", "paid")) }
	}

	data := object{"text": fmt.Sprint("step ", len(h.steps))}
	set := func(field string, share int, value func() any) {
		if verb == "create" || (verb == "update" && row.data[field] == nil) {
			share = 90
		}

		if kept, ok := row.data[field]; ok && verb == "update" && h.IntN(10) > 0 {
			data[field] = kept
		}

		if h.IntN(100) >= share {
			return
		}

		data[field] = value()
		if h.IntN(5) == 0 {
			data[field] = oneOf[any](h, nil, nil, 7, true, "5000", object{"a": 1}, []any{}, []any{value(), value()})
		}
	}

	switch name {
	case "expense":
		set("status", 70, status)
		set("approver", 15, someUser)
		set("amount", 20, func() any { return oneOf[any](h, 0, 5, 80, 999.5, 1000, 1000.5, 5000) })
	case "task":
		set("assignee", 60, someUser)
	case "post":
		set("status", 70, func() any { return oneOf(h, "draft", "published", "published") })
	default:
		target := h.recentRow(policyTargets[name])
		set(policyTargets[name], 30, func() any { return target.id })
		if verb == "create" && h.IntN(4) > 0 {
			row.org = target.org
		}
	}

	return data
}

func (h *policyHistory) call(name, verb string, row *policyRow, writer person, data object) answer {
	route := "/v1/objects/" + row.id

	switch verb {
	case "create":
		in := object{"type": name, "data": data}
		return writer.ask(h.t, "POST", "/v1/objects", in, "Weir-Org", cmp.Or(row.org, "none"))
	case "update":
		return writer.ask(h.t, "PUT", route, object{"data": data})
	case "patch":
		return writer.ask(h.t, "PATCH", route, data, "Content-Type", "application/merge-patch+json")
	}

	return writer.ask(h.t, "DELETE", route, nil)
}

// awaitCascade waits until the leader has deleted the remarks on an object.
func (h *policyHistory) awaitCascade(id string) {
	for _, remark := range h.rows["remark"] {
		remark.deleted = remark.deleted || remark.data["expense"] == id
	}

	query := url.Values{"type": {"remark"}, "all_data": {"true"}, "filter": {"data.expense = '" + id + "'"}}
	until(h.t, "the end of a cascade", func(context.Context) bool { return len(h.list(root(), query)) == 0 })
}

// readers returns the users, and a visitor without a credential.
func (h *policyHistory) readers() []person { return append([]person{{}}, h.users...) }

// readAll reads all objects as each user in each way.
func (h *policyHistory) readAll() {
	for _, p := range h.readers() {
		for _, name := range policyTypes {
			h.record("get", name, p, h.get(p, h.rows[name]...), "")
		}

		for _, name := range []string{"expense", "task"} {
			h.record("list", name, p, h.list(p, url.Values{"type": {name}}), "")
		}

		// Public and inherited objects are only in the lists that name their scope or their target.
		for _, name := range []string{"post", "comment", "remark"} {
			h.record("list", name, p, h.list(p, url.Values{"type": {name}}), "WHERE owns(org, owner)")
		}

		public := h.list(p, url.Values{"type": {"post"}, "scope_id": {h.blog}})
		h.record("list", "post", p, public, "WHERE org IS NULL AND has(data->'status', 'published')")

		for _, name := range []string{"comment", "remark"} {
			target := policyTargets[name]
			joined := fmt.Sprintf("WHERE data->>'%s' IN (SELECT id FROM %[1]s)", target)
			h.record("through", name, p, h.through(p, h.rows[target]), joined)
		}
	}
}

// record notes the rows that a user has read, with the condition that selects them among those that it can read.
func (h *policyHistory) record(verb, name string, p person, rows object, where string) {
	query := fmt.Sprintf("SELECT coalesce(jsonb_object_agg(id, data), '{}') FROM %s %s", name, where)
	h.steps = append(h.steps, policyStep{kind: verb + " " + name, user: p.id, query: query, rows: rows})
}

func (h *policyHistory) get(p person, rows ...*policyRow) object {
	found := object{}
	for _, row := range rows {
		a := p.ask(h.t, "GET", "/v1/objects/"+row.id, nil)
		if a.status == http.StatusNotFound || a.status == http.StatusUnauthorized {
			continue
		}

		// The owner of a deleted object gets its tombstone.
		if o := a.good(h.t); o["lifecycle"] == "active" || o["owner_id"] != p.id {
			found[row.id] = o["data"]
		}
	}

	return found
}

func (h *policyHistory) through(p person, targets []*policyRow) object {
	found := object{}
	for some := range slices.Chunk(targets, 50) {
		var ids []string
		for _, target := range some {
			ids = append(ids, target.id)
		}

		for id, data := range h.list(p, url.Values{"through": {strings.Join(ids, ",")}}) {
			found[id] = data
		}
	}

	return found
}

// list returns the data on all pages of a list.
func (h *policyHistory) list(p person, query url.Values) object {
	found := object{}
	for {
		a := p.ask(h.t, "GET", "/v1/objects?"+query.Encode(), nil)
		if a.status == http.StatusUnauthorized && p.token == "" {
			return found
		}

		for _, item := range a.items(h.t) {
			found[item["id"].(string)] = item["data"]
		}

		cursor, _ := a.decode(h.t)["next_cursor"].(string)
		if cursor == "" {
			return found
		}

		query.Set("cursor", cursor)
	}
}
