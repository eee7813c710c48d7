package guards

import (
	"iter"

	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/urn"
)

// A finding must not depend on anything that the caller may not see, so findings read contracts and objects only
// through the functions of this file.

// A sample has the newest objects, up to this number and size.
const (
	sampledObjects = 32
	sampledBytes   = 512 << 10
)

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

// newestObjects returns the active objects among the first that object.list returns to the caller in reverse order. An
// empty typ selects all types.
func newestObjects(v *op.View, typ string, limit int) iter.Seq[*objects.Header] {
	return func(yield func(*objects.Header) bool) {
		in := objects.ListInput{Type: typ}
		if v.Caller.ID == "" || v.Caller.ID == op.System || !op.Authorize(objects.List.Operation, *v, in).Allowed {
			return
		}

		// A stranger's offer must not cause or prevent a finding.
		query := objects.Ordered(in.VisibleTo(v.WithoutOffers()), "-created_at")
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

// sampleOf returns the data of some objects of a type, as the caller reads them. No read is recorded, so it leaves out
// the objects and the callers whose reads must be. size is the memory of the sample.
func sampleOf(v *op.View, typ string) (sample []canon.Value, size int) {
	if v.Branch() != "" || v.Caller.Agent != nil || v.Caller.Impersonation != nil {
		return nil, 0
	}

	room := sampledBytes
	for h := range newestObjects(v, typ, sampledObjects) {
		if reads.Mode(v.Now, &v.Caller, &op.Record{TargetType: h.Type}, &op.Decision{}) == reads.Strict {
			continue
		}

		x, ok := h.FindVersion(v, h.Version)
		if !ok || x.Body.Cold != nil || int(x.Size) > room {
			continue
		}

		// Without Verbatim, the rehearsal of a strict call would get a reference in place of sealed content.
		room -= int(x.Size)
		text := x.Output(v, objects.Recipient{Verbatim: true}).Data
		size += canon.ParsedSize(text)
		op.TurnOf(v).Use(size)

		if data, f := canon.Parse(text); f == nil {
			sample = append(sample, data)
		}
	}

	return sample, size
}
