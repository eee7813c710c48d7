package guards

import (
	"iter"
	"slices"

	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// A finding must not depend on anything that the caller may not see, so findings read contracts and objects only
// through the functions of this file.

// A sample has the newest objects, up to this number and size.
const (
	sampledObjects = 32
	sampledBytes   = 512 << 10
)

// comparedContracts limits the contracts of organizations with which a guard of the cluster is compared.
const comparedContracts = 10_000

// mayReadModel reports whether the caller may read the contracts and the unique constraints of an organization, or of
// the cluster if org is empty. noun names the operations that return them.
func mayReadModel(v *op.View, noun string, org urn.ID) bool {
	switch {
	case !v.Caller.PermitsQuery(noun, "list") && !v.Caller.PermitsQuery(noun, "get"):
		return false
	case org == "":
		return true
	case v.Caller.OrgID != "":
		return v.Caller.OrgID == org
	}

	// Administrators and auditors can read the history of both.
	return v.Caller.HoldsAny(op.Administer, op.ReadAudit) || v.Authorizer.Belongs(v.Now, v.Caller.ID, org, v.Time)
}

// readableModels returns the empty ID for the cluster, and then org, as far as mayReadModel allows.
func readableModels(v *op.View, noun string, org urn.ID) (owners []urn.ID) {
	if mayReadModel(v, noun, "") {
		owners = append(owners, "")
	}

	if org != "" && org != op.Personal && mayReadModel(v, noun, org) {
		owners = append(owners, org)
	}

	return owners
}

// readableContracts returns the active contracts for the objects of a type in an organization, which may be empty.
func readableContracts(v *op.View, typ string, org urn.ID) (all []*contract.Contract) {
	for _, owner := range readableModels(v, contract.Entity, org) {
		if c, ok := contract.FindActive(v, typ, owner); ok {
			all = append(all, c)
		}
	}

	return all
}

// tenantContracts returns the names of the active contracts of all organizations, if org is empty and the caller may
// read them all. It returns none if there are too many, since any of the others could have a type or a path.
func tenantContracts(v *op.View, org urn.ID) []contract.Name {
	if org != "" || v.Caller.OrgID != "" || !v.Caller.HoldsAny(op.Administer, op.ReadAudit) {
		return nil
	}

	if !mayReadModel(v, contract.Entity, "") {
		return nil
	}

	all := contract.ActiveInOrgs(v, comparedContracts+1)
	if len(all) > comparedContracts {
		return nil
	}

	return all
}

// The orders of visibleObjects.
const (
	oldestFirst = "created_at"
	newestFirst = "-created_at"
)

func newestObjects(v *op.View, typ string, limit int) iter.Seq[*objects.Header] {
	return visibleObjects(v, typ, newestFirst, limit)
}

// visibleObjects returns the active objects among the first that object.list returns to the caller in an order. An
// empty typ selects all types.
func visibleObjects(v *op.View, typ, order string, limit int) iter.Seq[*objects.Header] {
	return func(yield func(*objects.Header) bool) {
		in := objects.ListInput{Type: typ}
		if v.Caller.ID == "" || v.Caller.ID == op.System || !op.Authorize(objects.List.Operation, *v, in).Allowed {
			return
		}

		// A stranger's offer must not cause or prevent a finding.
		query := objects.Ordered(in.VisibleTo(v.WithoutOffers()), order)
		walk := v.Authorizer.Visible(v.Now, query)
		defer walk.Close()

		for n := 0; n < limit && walk.Next(); n++ {
			h, ok := objects.Find(v, walk.ID())
			if ok && h.Lifecycle == objects.Active && !yield(h) {
				return
			}
		}
	}
}

// seesObjects reports whether the caller can learn of an object of a type in a scope, or anywhere if that is empty.
func seesObjects(v *op.View, typ string, scope urn.ID) bool {
	if scope == "" {
		return v.Caller.Holds(op.Administer) && contract.MayHaveObjects(v, typ)
	}

	seesAll := v.Caller.Holds(op.Administer) && v.Caller.Holds(op.ReadData)
	if !seesAll && !tenancy.MayListShares(v, scope) {
		return false
	}

	shares := state.Take(tenancy.Listed(v, scope, op.ObjectQuery{Type: typ}).Each, sampledObjects)
	isRead := func(p *tenancy.Projection) bool { return v.Decide("read", op.Read, op.Object(p.ObjectID)).Allowed }
	if !seesAll {
		return slices.ContainsFunc(shares, isRead)
	}

	return len(shares) > 0 || len(grants.Sources(v, scope, "", typ)) > 0
}

// readData returns the data of some objects as the caller reads them, up to a size. No read is recorded, so it leaves
// out the objects and the callers whose reads must be.
func readData(v *op.View, headers iter.Seq[*objects.Header], room int) iter.Seq2[*objects.Header, op.JSON] {
	return func(yield func(*objects.Header, op.JSON) bool) {
		if v.Branch() != "" || v.Caller.Agent != nil || v.Caller.Impersonation != nil {
			return
		}

		for h := range headers {
			if reads.Mode(v.Now, &v.Caller, &op.Record{TargetType: h.Type}, &op.Decision{}) == reads.Strict {
				continue
			}

			x, ok := h.FindVersion(v, h.Version)
			if !ok || x.Body.Cold != nil || int(x.Size) > room {
				continue
			}

			// Without Verbatim, the rehearsal of a strict call would get a reference in place of sealed content.
			room -= int(x.Size)
			if !yield(h, x.Output(v, objects.Recipient{Verbatim: true}).Data) {
				return
			}
		}
	}
}

// sampleOf returns the data of the newest objects of a type, as readData does. size is the memory of the sample.
func sampleOf(v *op.View, typ string, room int) (sample []canon.Value, size int) {
	for _, text := range readData(v, newestObjects(v, typ, sampledObjects), room) {
		size += canon.ParsedSize(text)
		op.TurnOf(v).Use(size)

		if data, f := canon.Parse(text); f == nil {
			sample = append(sample, data)
		}
	}

	return sample, size
}
