package registry

import (
	"maps"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
)

// Limits of one report: the number of entries read and of names listed.
const (
	reportScan  = 20000
	reportNames = 100
)

// IntrospectInput contains the position at which to continue.
type IntrospectInput struct {
	Cursor string `json:"cursor,omitempty" op:"query,blank" doc:"next_cursor of the previous report, for a large registry"`
}

// Report contains statistics of the registry and its inconsistencies with stored records.
type Report struct {
	Frozen      bool    `json:"frozen" doc:"whether new kinds and new entries of construct kinds are rejected"`
	Entries     uint64  `json:"entries" doc:"the number of entries that the report covers"`
	ByKind      []Count `json:"by_kind" doc:"the number of entries of each kind"`
	ByNamespace []Count `json:"by_namespace" doc:"the number of entries in each namespace"`
	ByLifecycle []Count `json:"by_lifecycle" doc:"the number of entries in each lifecycle"`
	// Duplicates is always empty unless there is a defect. It is checked nevertheless.
	Duplicates []string  `json:"duplicates" doc:"URNs that are not unique; at most 100"`
	Orphans    []string  `json:"orphans" doc:"URNs of entries that are not archived but whose record does not exist; at most 100"`
	Named      uint64    `json:"named" doc:"the number of entries that name a stored record"`
	Covered    uint64    `json:"covered" doc:"the number of those whose record exists"`
	Coverage   uint64    `json:"coverage_percent" doc:"covered as a percentage of named, rounded down; 100 if named is 0"`
	NextCursor op.Cursor `json:"next_cursor" doc:"the position at which to continue if the registry is larger than one report covers; add up the counts"`
}

// Signed returns the report with its cursor replaced by the result of sign.
func (r Report) Signed(sign func(op.Cursor) op.Cursor) any {
	if r.NextCursor != "" {
		r.NextCursor = sign(r.NextCursor)
	}
	return r
}

// Count is the number of entries in a group.
type Count struct {
	Name  string `json:"name" doc:"the name of the group"`
	Count uint64 `json:"count" doc:"the number of entries"`
}

// Introspect compares the registry with the stored records.
var Introspect = op.NewQuery(Ops, op.Spec[IntrospectInput, Report]{
	Name:    "introspect",
	Summary: "Show statistics of the registry, and entries whose record is missing.",
	Route:   "GET /v1/registry/introspection",
	Access:  op.Holding("read", op.ReadAudit),
	Faults:  []fault.Code{fault.InvalidCursor},
	Result: Report{
		Entries: 1, ByKind: []Count{{"model", 1}}, ByNamespace: []Count{{"app", 1}}, ByLifecycle: []Count{{Active, 1}},
		Duplicates: []string{}, Orphans: []string{}, Coverage: 100,
	},
	Validate: func(in *IntrospectInput) *fault.Fault {
		if in.Cursor != "" && !urn.IsValid(urn.ID(in.Cursor), urn.PrefixRegistry) {
			return op.ForeignCursor()
		}
		return nil
	},
}, func(v *op.View, in IntrospectInput) (Report, error) {
	r := Report{Frozen: frozen(v), Duplicates: []string{}, Orphans: []string{}, Coverage: 100}
	kinds, namespaces, lifecycles := map[string]uint64{}, map[string]uint64{}, map[string]uint64{}
	for e := range entries.After(v, urn.ID(in.Cursor)) {
		if r.Entries == reportScan {
			break
		}
		r.Entries++
		kinds[e.Kind]++
		namespaces[e.Namespace]++
		lifecycles[e.Lifecycle]++
		r.examine(v, e)
		r.NextCursor = op.Cursor(e.ID)
	}
	if r.Entries < reportScan {
		r.NextCursor = ""
	}
	r.ByKind, r.ByNamespace, r.ByLifecycle = counts(kinds), counts(namespaces), counts(lifecycles)
	if r.Named > 0 {
		r.Coverage = r.Covered * 100 / r.Named
	}
	return r, nil
})

func (r *Report) examine(v *op.View, e *Entry) {
	if one, ok := ByURN(v, e.urn()); (!ok || one.ID != e.ID) && len(r.Duplicates) < reportNames {
		r.Duplicates = append(r.Duplicates, e.URN)
	}
	kind, known := v.Catalog.Entity(e.TargetEntity)
	if !known {
		return
	}
	r.Named++
	if _, there := kind.Load(v, e.TargetID); there {
		r.Covered++
	} else if e.Lifecycle != Archived && len(r.Orphans) < reportNames {
		r.Orphans = append(r.Orphans, e.URN)
	}
}

func counts(m map[string]uint64) []Count {
	return slicesx.Map(slices.Sorted(maps.Keys(m)), func(name string) Count { return Count{name, m[name]} })
}
