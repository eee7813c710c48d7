package references

import (
	"encoding/hex"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// The limits of PlanStep: the referrers and targets that it examines, and the bytes of content that it opens.
const (
	planRows  = 256
	planBytes = 4 << 20
)

// maxWaits is the number of steps that wait for a referrer which changes after each plan. It then stays, so that its
// writer cannot stall the cascades of others.
const maxWaits = 16

// Verdict is the result of the rules with the condition when for the deletion of a referrer.
type Verdict struct {
	ObjectID urn.ID `json:"object_id" op:"required,id=obj" doc:"the referrer"`
	Question string `json:"question" op:"required,max=64" doc:"the digest of the versions of the object and the rules"`
	Denied   bool   `json:"denied,omitempty" doc:"whether a rule denies the deletion"`
}

// PlanStep returns the input of the next step of a tenant, on the leader.
func PlanStep(v *op.View, tenant urn.ID) StepInput {
	in := StepInput{TenantID: tenant}
	if !rules.AnyOnData(v) {
		return in
	}

	rows := 0
	var size uint64
	for _, p := range state.Take(queue.Under(v, string(tenant)), planRows) {
		for r := range byTarget.After(v, p.After, p.TargetID, contract.Cascade) {
			if rows == planRows || size > planBytes {
				return in
			}

			rows++
			h, _ := objects.Find(v, r.ID)
			if d := p.deletionOf(v, h); d != nil {
				in.Verdicts = append(in.Verdicts, Verdict{h.ID, questionOf(v, d), d.IsDenied(v)})
				size += state.OrZero(objects.FindVersion(v, h.ID, h.Version)).Size
			}
		}
	}

	return in
}

// deletionOf returns the rules with when for the deletion of a referrer; nil if there are none.
func (p *pending) deletionOf(v *op.View, h *objects.Header) *access.Deletion {
	d := access.DeletionOf(v, h)
	if d != nil {
		d.SetCause(v, objects.Deleter(v.Now, p.RootID), p.TargetID)
	}

	return d
}

func questionOf(v *op.View, d *access.Deletion) string {
	q := d.Question(v)

	return hex.EncodeToString(q[:])
}

// deniedByData reports whether a rule with when keeps a referrer. It sets s.waits if the step has no verdict for the
// current state; the next one then begins at this referrer.
func (s *step) deniedByData(p *pending, h *objects.Header) bool {
	v := s.tx.View()
	d := p.deletionOf(v, h)
	if d == nil {
		return false
	}

	verdict, planned := s.verdicts[h.ID]
	if planned && verdict.Question == questionOf(v, d) {
		return verdict.Denied
	}

	if planned {
		p.Waits++
	}

	s.waits = p.Waits < maxWaits

	return true
}
