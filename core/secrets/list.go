package secrets

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// ListInput selects a page of secrets.
type ListInput struct {
	Name           string `json:"name,omitempty" op:"query,compared,max=128" doc:"only the secrets with this name"`
	OwnerID        urn.ID `json:"owner_id,omitempty" op:"query,id=principal" doc:"only those of this owner"`
	ScopeID        urn.ID `json:"scope_id,omitempty" op:"query,id=scp|org" doc:"only those of this scope"`
	Classification string `json:"classification,omitempty" op:"query,enum=standard|sensitive|critical|general" doc:"only those with this classification"`
	Lifecycle      string `json:"lifecycle,omitempty" op:"query,enum=active|archived" doc:"active (default) or archived"`
	op.Paging
}

func (in *ListInput) matches(s *Row) bool {
	return s.Archived == (in.Lifecycle == lifecycleArchived) && s.Name == cmp.Or(in.Name, s.Name) && s.OwnerID == cmp.Or(in.OwnerID, s.OwnerID) &&
		(in.Classification == "" || s.Classification == classification(in.Classification)) &&
		(in.ScopeID == "" || s.ScopeID != "" && tenancy.SameScope(s.ScopeID, in.ScopeID))
}

// List returns the secrets that the caller may see.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[StoredSecret]]{
	Name:     "list",
	Summary:  "List the secrets that you manage or have a live reference to, without their values.",
	Doc:      "With the permission audit.read, the list contains all secrets.",
	Route:    "GET /v1/secrets",
	Access:   op.Anyone[ListInput]("list"),
	Faults:   []fault.Code{fault.InvalidCursor},
	Result:   op.NewPage([]StoredSecret{example}, ""),
	Validate: func(in *ListInput) *fault.Fault { return in.CheckCursor(Prefix) },
}, func(v *op.View, in ListInput) (op.Page[StoredSecret], error) {
	var items []StoredSecret
	ids := candidates(v, &in)
	for i, id := range ids {
		s, existed := Find(v, id)
		now, _ := Find(v.Now, id)
		matches := existed && in.matches(s) && now.Visible(v)
		if matches && len(items) == in.Size() || i == op.PageScan {
			return op.NewPage(items, op.Cursor(ids[i-1])), nil
		}
		if matches {
			items = append(items, s.showWithRotation(v))
		}
	}
	return op.NewPage(items, ""), nil
})

// candidates returns in order the first IDs after the cursor of secrets that the caller may be able to
// see: one more than a page examines.
func candidates(v *op.View, in *ListInput) []urn.ID {
	after := urn.ID(in.Cursor)
	if in.Name != "" && in.OwnerID != "" && in.Lifecycle != lifecycleArchived {
		if s, ok := findByName(v, in.OwnerID, in.Name); ok && s.ID > after {
			return []urn.ID{s.ID}
		}
		return nil
	}
	var ids []urn.ID
	add := func(rows *state.Rows[Row]) {
		defer rows.Close()
		for n := 0; n <= op.PageScan && rows.Next(); n++ {
			ids = append(ids, state.TailID(Prefix, rows.Key()))
		}
	}
	if v.Caller.Holds(op.ReadAudit) {
		add(All(v.Now, after))
		return ids
	}
	add(byOwner.Scan(v.Now, state.After(after, key.SecretOwner, string(v.Caller.ID))))
	scopes := []urn.ID{in.ScopeID}
	if in.ScopeID == "" {
		scopes = job.JoinedScopes(v)
	}
	for _, scope := range scopes {
		if administers(v, scope) {
			add(byScope.Scan(v.Now, state.After(after, key.SecretScope, scope)))
		}
	}
	ids = append(ids, heldSecrets(v, after)...)
	slices.Sort(ids)
	ids = slices.Compact(ids)
	return ids[:min(len(ids), op.PageScan+1)]
}

// heldSecrets is candidates for the secrets to which the caller has a reference that is not revoked.
func heldSecrets(v *op.View, after urn.ID) (ids []urn.ID) {
	for len(ids) <= op.PageScan {
		r := state.After(after, key.SecretRefHolder, partOpen, string(v.Caller.ID))
		if after != "" {
			r.After = append(r.After, 0xFF) // behind the references to that secret, whose IDs begin with a time
		}
		found := len(ids)
		byHolder.Scan(v.Now, r).Each(func(ref *Ref) bool {
			if ref.SecretID == after {
				return false // to seek past the other references to it
			}
			after, ids = ref.SecretID, append(ids, ref.SecretID)
			return len(ids) <= op.PageScan
		})
		if len(ids) == found {
			break
		}
	}
	return ids
}
