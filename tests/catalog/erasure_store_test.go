package catalog_test

import (
	"encoding/hex"
	"math"
	"reflect"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/erasure"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/retention"
)

// officer is the administrator that erases all other principals, and succeeds them.
const officer urn.ID = "usr_01890a5d0c1e7000a0000000000000f1"

// erasureStore is a store in which all subjects are erased.
type erasureStore struct {
	*testkit.Solo
	erasureSetup
	t     *testing.T
	ring  *keyring.Unlocked
	place backup.Folder
	// eachBatch verifies the store while an erasure runs, as a backup can be taken at any time.
	eachBatch bool
	// reached collects the tables and the kinds of subjects for checkErasureCoverage.
	reached map[string]bool
}

func newErasureStore(t *testing.T, setup erasureSetup, reached map[string]bool) *erasureStore {
	t.Helper()
	s := &erasureStore{Solo: testkit.At(t, setup.level), erasureSetup: setup, t: t, reached: reached}
	s.serveBackups()
	if !setup.plain {
		s.Seal()
	}
	return s
}

func (s *erasureStore) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *erasureStore) view(fn func(v *op.View)) {
	s.t.Helper()
	s.check(s.Confirmed(s.t.Context(), func(v *op.View) error { fn(v); return nil }))
}

// rowsIn returns the rows of a key space.
func (s *erasureStore) rowsIn(space key.Space) (rows []any) {
	s.view(func(v *op.View) {
		(&state.ScanPosition{Budget: math.MaxInt}).Walk(v.Now, space,
			func(_ key.Key, _ []byte, row any) { rows = append(rows, row) },
			func(f state.Inconsistency) { s.t.Error(f) })
	})
	return rows
}

func (s *erasureStore) filledTables() map[string]bool {
	filled := map[string]bool{}
	for _, table := range state.Tables() {
		ofTable := func(row any) bool { return reflect.TypeOf(row) == table.RowType() }
		if slices.ContainsFunc(s.rowsIn(table.Space()), ofTable) {
			filled["filled "+tableName(table)] = true
		}
	}
	return filled
}

type erasureSubject struct {
	id   urn.ID
	kind string
}

// subjects returns all organizations and principals except the officer, in the order of their erasures.
func (s *erasureStore) subjects() []erasureSubject {
	var users, others, orgs []erasureSubject
	for _, row := range s.rowsIn(key.Principal) {
		switch p := row.(*identity.Principal); {
		case p.ID == officer:
		case p.Kind == identity.KindUser:
			users = append(users, erasureSubject{p.ID, p.Kind})
		default:
			others = append(others, erasureSubject{p.ID, p.Kind})
		}
	}
	for _, row := range s.rowsIn(key.Scope) {
		if h := row.(*tenancy.Header); h.Kind == tenancy.KindOrg {
			orgs = append(orgs, erasureSubject{h.ID, "organization"})
		}
	}

	if s.ownersFirst {
		return slices.Concat(users, others, orgs)
	}
	slices.Reverse(users)
	return slices.Concat(orgs, others, users)
}

// dependentKinds are the kinds of principals that cannot be subjects while they represent something else.
var dependentKinds = []string{identity.KindAgent, identity.KindPlugin, identity.KindConnector}

// eraseAll erases all subjects, and verifies the store.
func (s *erasureStore) eraseAll() {
	s.t.Helper()
	s.Seal()
	before := s.Published()
	for _, subject := range s.subjects() {
		s.revoke(subject)
		in := erasure.CreateInput{SubjectID: subject.id, Reason: "test", DryRun: true}
		preview, err := erasure.Create.Call(s.t.Context(), s.Admin(), in)
		if fault.Is(err, fault.PreconditionFailed) && slices.Contains(dependentKinds, subject.kind) {
			continue
		}
		s.check(err)

		in.DryRun = false
		for _, id := range preview.NeedsSuccessor {
			in.Successors = append(in.Successors, identity.Successor{OrgID: id, UsrID: officer})
		}
		testkit.Do(s.t, s.Admin(), erasure.Create.Call, in)
		s.runErasures()
		s.reached["subject "+subject.kind] = true
	}
	s.finishErasures()

	for _, r := range testkit.Checks(s.t, atRevision{s.Admin(), strconv.FormatUint(before, 10)}) {
		if r.Found > 0 {
			s.t.Errorf("at the revision before the erasures: the check %s finds %q", r.Check, r.Violations)
		}
	}
}

// revoke ends an organization, which must precede its erasure.
func (s *erasureStore) revoke(subject erasureSubject) {
	s.t.Helper()
	active := false
	s.view(func(v *op.View) {
		h, ok := tenancy.Find(v.Now, subject.id)
		active = ok && !h.Archived
	})
	if subject.kind == "organization" && active {
		s.Call(s.Admin(), "org.revoke", `{"id":%q}`, subject.id)
	}
}

// finishErasures releases the legal holds, expects all erasures to end, and verifies the store.
func (s *erasureStore) finishErasures() {
	s.t.Helper()
	var holds []string
	s.view(func(v *op.View) {
		for h := range audit.HoldsInForce(v.Now) {
			holds = append(holds, h.Name)
		}
	})
	for _, name := range holds {
		s.Call(s.Admin(), "hold.release", `{"name":%q}`, name)
	}
	s.runErasures()

	for _, e := range s.activeErasures() {
		s.t.Errorf("the erasure of %s stays in the step %s, with the error %q", e.SubjectID, e.Step, e.LastError)
	}
	for _, row := range s.rowsIn(key.Object) {
		if h := row.(*objects.Header); h.ErasedAt == 0 && !h.IsFile() && h.OfferedBy == "" {
			s.t.Errorf("the %s %s of %s is not erased", h.Type, h.ID, h.OwnerID)
		}
	}

	// Expirations and invoices outlive their subjects.
	s.Clock.Advance(40 * 24 * time.Hour)
	s.RunDeadlines("")
	s.verify("after all erasures")
}

func (s *erasureStore) activeErasures() (active []*erasure.Row) {
	s.view(func(v *op.View) { active = erasure.Active(v.Now) })
	return active
}

// runErasures does the work of the leader, until each erasure has ended, waits or fails.
func (s *erasureStore) runErasures() {
	s.t.Helper()
	for _, e := range s.activeErasures() {
		s.runBatches(e.ID)
		s.check(retention.Sweep(s.t.Context(), s.Gateway))
		s.runBatches(e.ID)
	}
}

func (s *erasureStore) runBatches(id urn.ID) {
	s.t.Helper()
	var scan erasure.Scan
	for range 1000 {
		active := s.activeErasures()
		i := slices.IndexFunc(active, func(e *erasure.Row) bool { return e.ID == id })
		if i < 0 {
			return
		}

		var in *erasure.StepInput
		next, idle := scan, false
		s.view(func(v *op.View) {
			for in == nil && !idle {
				scan = next
				in, next, idle = scan.Next(v, active[i])
			}
		})
		if idle {
			return
		}

		// In a larger store, a batch can end after any row. Long batches stay whole to save time.
		if s.eachBatch && len(in.Rows) > 1 && len(in.Rows) < 10 {
			in.Rows = in.Rows[:1]
			next = scan
		}
		out := s.runBatch(in)
		if out.Failed {
			return
		}
		if out.Complete {
			scan = next
		}
	}
	s.t.Fatalf("the erasure %s does not end", id)
}

func (s *erasureStore) runBatch(in *erasure.StepInput) erasure.Progress {
	s.t.Helper()
	out := testkit.Do(s.t, s.Gateway.System(), erasure.Step.Call, *in)

	table := "object"
	if len(in.Rows) > 0 {
		k, err := hex.DecodeString(in.Rows[0])
		s.check(err)
		space, _ := key.SpaceOf(k)
		table = space.Name
		s.reached["erased "+table] = true
	}

	// All subjects have rows in these two tables, so the end of the erasure covers them.
	common := table == key.Principal.Name || table == key.Credential.Name
	if s.eachBatch && !common && len(in.Rows)+len(in.Objects) > 0 {
		s.verify("after erasing rows of "+table, integrityChecks...)
	}
	return out
}

// integrityChecks decide whether a backup is damaged.
var integrityChecks = slices.DeleteFunc(compliance.Names(), func(name string) bool {
	return !compliance.IsIntegrityCheck(name)
})

// verify verifies the audit trail with its bodies, and runs the named compliance checks, or all.
func (s *erasureStore) verify(when string, checks ...string) {
	s.t.Helper()
	if report := testkit.Do(s.t, s.Admin(), audit.Verify.Call, audit.VerifyInput{Bodies: true}); !report.Valid {
		e := s.Call(s.Admin(), "audit.get", `{"sequence":%d}`, report.BrokenAt)
		s.t.Errorf("%s: the verification fails with %q at the entry %v", when, report.Reason, e)
	}

	for _, r := range testkit.Checks(s.t, s.Admin(), checks...) {
		if r.Found > 0 {
			s.t.Errorf("%s: the check %s finds %q", when, r.Check, r.Violations)
		}
	}
}
