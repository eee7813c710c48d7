package compliance

import (
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
)

// bytesPerRow is the size of parsed content that counts as one further row in the budget.
const bytesPerRow = 1 << 10

// checkTemplate verifies what template.render reads of an object, since any active object can be a template. It uses the
// current state, because content keys have no history.
func checkTemplate(c *checkRun, row any) {
	h, ok := objects.Find(c.v.Now, row.(*objects.Header).ID)
	if !ok || h.Lifecycle != objects.Active || h.ErasedAt != 0 {
		return
	}
	// The authors of the versions decide whether a template is foreign.
	if first, ok := objects.FindVersion(c.v.Now, h.ID, 1); ok && (first.CreatedBy != h.CreatedBy || first.OnBehalfOf != h.OnBehalfOf) {
		c.violation(h.ID, "its first version has another author than the object")
	}
	x, ok := objects.FindVersion(c.v.Now, h.ID, h.Version)
	if !ok {
		c.violation(h.ID, "it cannot be rendered, because its version %d does not exist", h.Version)
		return
	}
	if objects.HasVersion(c.v.Now, h.ID, h.Version+1) {
		c.violation(h.ID, "it renders outdated data, because it has a version higher than its current one, %d", h.Version)
	}
	if _, hasKey := objects.WrappedKey(c.v.Now, string(h.ID)); x.Sealed() && !hasKey && !h.IsImport() {
		c.violation(h.ID, "it cannot be rendered, because it has no content key")
		return
	}
	if x.Body.Cold == nil { // purge_integrity reports a cold one
		checkTemplateData(c, h, x)
	}
}

// checkTemplateData parses the newest version of an object.
func checkTemplateData(c *checkRun, h *objects.Header, x *objects.Version) {
	content, _, ok := x.Unmasked(c.v)
	if !ok {
		return // the node has no keyring, or the ciphertext is damaged, which version_integrity reports
	}
	c.Budget = max(c.Budget-len(content)/bytesPerRow, 0)
	data, f := canon.Parse(content)
	switch {
	case f != nil && f.Code == fault.LimitExceeded:
		c.result.warning(string(h.ID) + ": it cannot be used as a template, because its data have too many fields, items or levels")
	case h.IsImport(): // a partner chose the bytes
		if f != nil || data.Kind != canon.Object {
			c.result.warning(string(h.ID) + ": it cannot be used as a template, because its data are not a JSON object")
		}
	case f != nil || data.Kind != canon.Object:
		c.violation(h.ID, "it cannot be rendered, because the data of version %d are not a JSON object", x.Number)
	case uint64(len(content)) != x.Size:
		c.violation(h.ID, "the data of version %d do not have the recorded size", x.Number)
	}
}
