package access

import (
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
)

// allDataReasons returns the only reason for access to an object in a call with all_data: an active ownership,
// for the actions of such calls. The standing of the real owner and the suspension of its organization do not count.
func allDataReasons(v state.View, r op.Request, h *objects.Header) []op.Reason {
	p, ok := identity.Peek(v, r.Principal)
	if !ok || !p.Holds(v, r.Time, allDataPermissions(&r)...) || !h.IsInAllData() {
		return nil
	}

	if h.OrgID != "" {
		if org, ok := tenancy.Find(v, h.OrgID); !ok || org.Archived {
			return nil
		}
	}

	return []op.Reason{{Via: op.ViaPermission, Level: op.Own}}
}

// allDataPermissions returns the permissions of which one allows a request with all_data.
func allDataPermissions(r *op.Request) []op.Permission {
	switch r.Action {
	case "read":
		if r.Need == op.None { // the target of a reference, of which a writer learns only that it exists
			return []op.Permission{op.ReadData, op.WriteData}
		}

		return []op.Permission{op.ReadData}
	case "update", "rollback", "delete": // a reference that cascades needs the right to delete its object
		return []op.Permission{op.WriteData}
	}

	return nil
}

// AllDataGate implements objects.Selector.
func (Authorizer) AllDataGate(deleted search.Admission) search.Gate { return allDataGate{deleted} }

// allDataGate implements search.Gate. deleted is the admission of deleted objects.
type allDataGate struct{ deleted search.Admission }

func (g allDataGate) Plain(_ int, class search.Value) bool {
	return g.admission(class) != search.Single
}

func (g allDataGate) Admit(_ int, row *search.Row) (search.Admission, *redaction.Mask) {
	return g.admission(row.Class()), nil
}

func (allDataGate) Work() int { return 0 }

func (g allDataGate) admission(class search.Value) search.Admission {
	switch flags, _, _ := parseClass(class); {
	case flags&classRuled != 0:
		return search.Single
	case flags&classDeleted != 0:
		return g.deleted
	}

	return search.Cached
}
