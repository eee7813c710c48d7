package objects

import (
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
)

// CompareVersions returns the differences between two versions as the caller of a query sees them, and records the read. The version 0
// has no members. The result is nil if the caller cannot read the object, or if its content is gone.
func (h *Header) CompareVersions(v *op.View, from, to uint64) *DiffOutput {
	isPartial := false
	var members [2][]canon.Member
	for i, number := range [...]uint64{from, to} {
		if number == 0 {
			continue
		}
		x, ok := FindVersion(v, h.ID, number)
		if !ok {
			return nil
		}

		content := x.Output(v, Recipient{})
		isPartial = isPartial || content.IsPartial
		data, f := canon.Parse(content.Data)
		if f != nil {
			return nil
		}
		members[i] = data.Members
	}
	v.AuditContentRead(h.ReadRecord())
	out := compare(members[0], members[1])
	out.Redacted = Output{Mask: v.Mask(h.ID), IsPartial: isPartial}.Hidden()

	return &out
}
