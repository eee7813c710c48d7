package scheduling

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// maxNamesakes is the number of schedules with one name that an error lists.
const maxNamesakes = 10

// ApplyInput describes a schedule that is identified by its name.
type ApplyInput struct {
	CreateInput
	// The receiving node searches the schedules of the caller, so that the state machine reads only the newer ones.
	Found    []urn.ID `json:"found,omitempty" op:"prepared" doc:"the schedules that had the name and the scope"`
	Searched urn.ID   `json:"searched,omitempty" op:"prepared" doc:"the last schedule that was searched"`
}

// Applied is the result of Apply.
type Applied struct {
	Schedule
	Existing bool `json:"existing" doc:"false if the schedule was created"`
	Changed  bool `json:"changed" doc:"false if the schedule already had these settings"`
}

// Apply creates or updates a schedule.
var Apply = op.NewCommand(Ops, op.Spec[ApplyInput, Applied]{
	Name:    "apply",
	Since:   feature.JobManagement,
	Summary: "Create a schedule, or update your schedule that has its name.",
	Doc: "The name counts among your schedules with the same scope and organization that are not archived. An existing one is returned " +
		"with the status 200; omitted options return to their defaults. A pause stays, and so does the next run unless the timing changes.",
	Route:   "POST /v1/schedules/apply",
	Status:  201,
	Access:  op.Anyone("create"),
	Faults:  append(job.OriginFaults(), fault.PayloadTooLarge, fault.TenantContextMissing, fault.LimitExceeded, fault.AlreadyExists),
	Example: ApplyInput{CreateInput: Create.Example.(CreateInput)},
	Result:  Applied{Schedule: example, Changed: true},
	Undo:    op.Reversible("a rollback"),
	Normalize: func(in *ApplyInput) *fault.Fault {
		if in.Name == "" {
			return fault.Invalid("/name", "is required")
		}
		return in.validate()
	},
	Explain:    func(out *Applied) { out.warn() },
	Needs:      needs,
	NeedsBasis: func(_ *op.View, in any) bool { return len(in.(ApplyInput).Found) > 0 },
	Prepare: func(env op.Env, in *ApplyInput) (string, error) {
		if err := in.prepare(env); err != nil {
			return "", err
		}
		return "", env.Look(in.search)
	},
}, func(tx *op.Tx, in ApplyInput) (out Applied, _ error) {
	origin, err := job.OriginOf(tx, &in.Job.Definition, in.ScopeID)
	if err != nil {
		return out, err
	}
	op.EndProbe(tx)
	s, err := in.find(tx, origin.OrgID)
	if err != nil {
		return out, err
	}
	if s == nil {
		out.Schedule, err = in.create(tx, origin)
		out.Changed = true
		return out, err
	}
	before := *s
	s.Settings = in.withDefaults()
	if err := s.replaceJob(tx, &in.Job, &origin); err != nil {
		return out, err
	}
	out.Existing, out.Changed = true, !reflect.DeepEqual(s, &before)
	if out.Changed {
		s.save(tx, "update", &before, in.Forecast)
	}
	out.Schedule = s.show(tx.View())
	return out, nil
})

func (in *ApplyInput) names(s *Row) bool { return s.Name == in.Name && s.ScopeID == in.ScopeID }

// search adds the caller's schedules after Searched to Found, if they have the name and the scope.
func (in *ApplyInput) search(v *op.View) {
	found, inOrg := slices.Clone(in.Found), map[urn.ID]int{}
	for s := range openByOwner.After(v.Now, in.Searched, string(v.Caller.ID)) {
		state.Charge(v, s.work())
		in.Searched = s.ID
		if in.names(s) && inOrg[s.OrgID] < maxNamesakes {
			found = append(found, s.ID)
			inOrg[s.OrgID]++
		}
	}
	in.Found = found
}

// find returns the schedule that the input names in an organization, or nil.
func (in *ApplyInput) find(tx *op.Tx, org urn.ID) (found *Row, _ error) {
	in.search(tx.View())
	var ids []string
	for _, id := range in.Found {
		s, ok := Find(tx, id)
		if !ok {
			continue
		}
		state.Charge(tx, s.work())
		if in.names(s) && s.OwnerID == tx.Caller.ID && s.OrgID == org && s.Status != Archived {
			found, ids = s, append(ids, string(id))
		}
	}
	if len(ids) > 1 {
		return nil, fault.New(fault.AlreadyExists, "several of your schedules have this name; archive or rename all but one of %s", strings.Join(ids, ", "))
	}
	return found, nil
}

// replaceJob sets the template and the restrictions of its grant, and keeps the stored ones if they mean the same.
func (s *Row) replaceJob(tx *op.Tx, t *job.Template, origin *job.Origin) error {
	same, err := samePayload(tx, s.Job.Sealed, t.Sealed)
	if err != nil {
		return err
	}
	if !same || !reflect.DeepEqual(s.Job.WithDefaults(), t.WithDefaults()) {
		s.Job = *t
	}
	if was, is := s.Restrictions, origin.Restrictions; was != nil && is != nil && !was.GrantRevoked(tx, s.OwnerID) {
		renewed := *was
		renewed.GrantedAt = is.GrantedAt
		if reflect.DeepEqual(&renewed, is) {
			return nil
		}
	}
	s.Restrictions = origin.Restrictions
	return nil
}

// samePayload reports whether two ciphertexts contain the same payload. Only the receiving node can decrypt them.
func samePayload(tx *op.Tx, a, b op.Sealed) (bool, error) {
	if a == b {
		return true, nil
	}
	same, err := tx.Ask(op.SubjectOf([]byte(a+" "+b)).Question(Entity), func(r *op.Rehearsal) ([]byte, error) {
		stored, _ := r.View.Sealer.Unseal(a) // empty without a payload
		given, _ := r.View.Sealer.Unseal(b)
		if (stored == "") != (a == "") || cmp.Or(stored, "{}") != cmp.Or(given, "{}") {
			return nil, nil
		}
		return []byte{1}, nil
	})
	return len(same) > 0, err
}
