//go:build e2e

package acceptance_test

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

var (
	policySeed   = flag.Uint64("policy-seed", 1, "the seed of the writes in TestPostgresPolicies")
	policyWrites = flag.Int("policy-writes", 1200, "the number of writes in TestPostgresPolicies")
)

// accepted is the result of the SQL function attempt for a write that it has made.
const accepted = "accepted"

// wrongPolicies are edits of policies.sql, each of which the comparison must detect.
var wrongPolicies = map[string][2]string{
	"former members keep access":      {"org IS NULL OR works_at(org)", "true"},
	"colleagues read drafts":          {"works_at(org) AND NOT has(data->'status', 'draft')", "works_at(org)"},
	"organizations publish":           {"org IS NULL AND has(", "has("},
	"all comments are public":         {"EXISTS (SELECT FROM post WHERE post.id = comment.data->>'post')", "true"},
	"the assignee cannot hand over":   {" WITH CHECK (true)", ""},
	"paid is not final":               {"has(was, 'paid')", "false"},
	"users approve their own expense": {" AND me() <> OLD.owner", ""},
	"a text passes the limit":         {"ELSE true END", "ELSE false END"},
}

// TestPostgresPolicies makes random writes and reads in Weir, and repeats them in a PostgreSQL server that has the same
// policies as row-level security and triggers.
func TestPostgresPolicies(t *testing.T) {
	if *withPostgres && ranInChild(t) { // its model would affect the other tests
		return
	}

	db := startPostgres(t)
	succeeds(t, db.run(t.Context(), "postgres", db.password, "CREATE ROLE app"))
	policies := optionalFile(t, "testdata/policies/policies.sql")

	h := newPolicyHistory(t, *policySeed)
	for i := 1; i <= *policyWrites; i++ {
		h.write()
		if i%25 == 0 {
			h.changeMembership()
		}

		if i%200 == 0 {
			h.readAll()
		}
	}

	answers := db.replay(t, policies, h.steps)
	if found := differences(t, h.steps, answers); found != nil {
		t.Fatalf("with -policy-seed %d, %d steps differ:\n%s",
			*policySeed, len(found), strings.Join(found[:min(len(found), 10)], "\n"))
	}

	expectVariety(t, h.steps, answers)

	for name, edit := range wrongPolicies {
		wrong := strings.Replace(policies, edit[0], edit[1], 1)
		if differences(t, h.steps, db.replay(t, wrong, h.steps)) == nil {
			t.Errorf("the comparison does not detect that %s", name)
		}
	}
}

// policyStep is a call that Weir has answered, with the query that must return the same in PostgreSQL.
type policyStep struct {
	kind, user, query string
	// refusal is the response to a write that Weir has refused.
	refusal string
	// rows has the data of a read by ID; nil for a write.
	rows object
}

// replay runs the steps on empty tables with some policies, and returns a line for each.
func (p *postgres) replay(t *testing.T, policies string, steps []policyStep) []string {
	t.Helper()

	var script strings.Builder
	script.WriteString("SET jit = off; BEGIN;\n" + policies) // the end of the session rolls it back
	for _, s := range steps {
		fmt.Fprintf(&script, "SET app.me = '%s'; %s;\n", s.user, s.query)
	}

	var problems strings.Builder
	c := exec.CommandContext(t.Context(), filepath.Join(p.bin, "psql"), "-XwqAt", "-v", "ON_ERROR_STOP=1", "postgres")
	c.Env = append(p.environment("postgres", p.password), "PGOPTIONS=-c log_statement=none")
	c.Stdin = strings.NewReader(script.String())
	c.Stderr = &problems
	out, err := c.Output()

	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	if err != nil || len(lines) != len(steps) {
		t.Fatalf("psql answered %d of %d steps: %v\n%s", len(lines), len(steps), err, &problems)
	}

	return lines
}

// differences describes the steps to which PostgreSQL has another answer.
func differences(t *testing.T, steps []policyStep, answers []string) (found []string) {
	t.Helper()

	for i, s := range steps {
		step := fmt.Sprintf("step %d (%s by %q: %s)", i, s.kind, s.user, s.query)
		if s.rows == nil {
			if (s.refusal == "") != (answers[i] == accepted) {
				found = append(found,
					fmt.Sprintf("%s: PostgreSQL %s, Weir %s", step, answers[i], cmp.Or(s.refusal, accepted)))
			}

			continue
		}

		var rows object
		decoder := json.NewDecoder(strings.NewReader(answers[i]))
		decoder.UseNumber()
		succeeds(t, decoder.Decode(&rows))
		if !reflect.DeepEqual(rows, s.rows) {
			found = append(found, fmt.Sprintf("%s returns %v only in PostgreSQL, and %v only in Weir",
				step, rowsOnlyIn(rows, s.rows), rowsOnlyIn(s.rows, rows)))
		}
	}

	return found
}

func rowsOnlyIn(rows, others object) object {
	only := object{}
	for id, data := range rows {
		if !reflect.DeepEqual(data, others[id]) {
			only[id] = data
		}
	}

	return only
}

// expectVariety checks that the history has accepted and refused writes of each kind, refusals by each trigger, and
// reads of each kind with and without rows.
func expectVariety(t *testing.T, steps []policyStep, answers []string) {
	t.Helper()

	seen := map[string]int{}
	for i, s := range steps {
		switch {
		case s.rows != nil:
			seen[fmt.Sprintf("%s with rows: %t", s.kind, len(s.rows) > 0)]++
		case s.refusal != "":
			seen[s.kind+" refused"]++
			seen[answers[i]]++
		default:
			seen[s.kind+" accepted"]++
		}
	}
	t.Logf("%d steps: %v", len(steps), seen)

	want := []string{
		"paid-is-final", "starts-as-draft", "only-the-approver", "fixed-once-submitted", "limit", "reference", "policy",
		"leave accepted", "join accepted", "through remark with rows: true", "through comment with rows: true",
	}
	for _, name := range policyTypes {
		for _, verb := range []string{"create", "update", "patch", "delete"} {
			want = append(want, verb+" "+name+" accepted", verb+" "+name+" refused")
		}

		for _, verb := range []string{"get", "list"} {
			want = append(want, verb+" "+name+" with rows: true", verb+" "+name+" with rows: false")
		}
	}

	for _, kind := range want {
		if seen[kind] == 0 {
			t.Errorf("the history has no step of the kind %q", kind)
		}
	}
}
