package objects

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/urn"
)

// ETagView implements op.Viewed. v is needed only for an object with hidden paths, and is nil if no state can be read.
func (o Object) ETagView(v *op.View) op.TagView {
	stored, _ := o.storedVersion()

	return op.TagView{Draft: o.Draft.digest(o.ID), Mask: shownMaskDigest(v, stored, o.Redacted, o.Data)}
}

// ETagView implements op.Viewed.
func (i VersionInfo) ETagView(v *op.View) op.TagView {
	o := Object{ID: i.ObjectID, Version: i.Version, Data: i.Data, Redacted: i.Redacted}
	if h, ok := FindInBranch(v, i.ObjectID); ok {
		o.Draft = h.draftAt(i.Version)
	}

	return o.ETagView(v)
}

// TagView returns the view in which the caller sees the newest version of the object.
func (h *Header) TagView(v *op.View) op.TagView {
	stored := h.ID
	if h.draft != nil {
		stored = h.draft.ID
	}

	return op.TagView{Draft: h.draftAt(h.Version).digest(h.ID), Mask: maskDigest(v.Mask(stored))}
}

// draftAt is draftInfo for the number of a version.
func (h *Header) draftAt(number uint64) *DraftInfo {
	stored := h.ID
	if h.draft != nil && number > h.draft.BaseVersion {
		stored = h.draft.ID
	}

	return h.draftInfo(&Version{ObjectID: stored})
}

// checkVersion is Tx.CheckVersion followed by CheckView.
func (h *Header) checkVersion(tx *op.Tx, body uint64) *fault.Fault {
	if f := tx.CheckVersion(h.Version, body); f != nil {
		return f
	}

	return h.CheckView(tx, h.Version)
}

// CheckView returns a fault if the tags of the precondition were issued for another draft or under another mask.
// version is the number in them, which the caller has compared.
func (h *Header) CheckView(tx *op.Tx, version uint64) *fault.Fault {
	if len(tx.Views) == 0 {
		return nil
	}

	now := h.TagView(tx.View())
	if slices.Contains(tx.Views, now) {
		return nil
	}

	// A get also counts public access, which can reveal more than the access of a command.
	if slices.Contains(tx.Views, h.TagView(tx.View().WithPublicIn(op.AnyScope))) {
		return nil
	}

	// A deletion ends the access that has brought the mask, and no data of the caller can replace a deleted object.
	sameDraft := func(read op.TagView) bool { return read.Draft == now.Draft }
	if h.Lifecycle == Tombstoned && slices.ContainsFunc(tx.Views, sameDraft) {
		return nil
	}

	// A caller that cannot read gets replies without data, so their tags name no mask.
	if slices.Contains(tx.Views, op.TagView{Draft: now.Draft}) && !MayRead(tx.View(), h.ID) {
		return nil
	}

	const why = "the tag was issued for another draft or under other redaction rules; " +
		"read the object again and repeat the change"

	return fault.New(fault.VersionConflict, why).With("expected", version).With("current", version).Precondition()
}

// digest returns TagView.Draft for a draft that is shown under an ID, which decides how its versions are numbered.
func (d *DraftInfo) digest(shownAs urn.ID) uint32 {
	if d == nil {
		return 0
	}

	return shortDigest(string(d.ID) + string(shownAs))
}

// maskDigest returns TagView.Mask.
func maskDigest(mask *redaction.Mask) uint32 {
	if mask == nil {
		return 0
	}

	return shortDigest(mask.Encode())
}

// shownMaskDigest returns TagView.Mask for an output with data and hidden paths.
func shownMaskDigest(v *op.View, id urn.ID, paths []string, data op.JSON) uint32 {
	if len(paths) == 0 {
		return 0
	}

	if v != nil {
		if mask := v.Mask(id); slices.Equal(mask.Paths(), paths) {
			return maskDigest(mask)
		}
	}

	// The output has the mask of a share link, or the rules have changed since its command. No change accepts this tag.
	return shortDigest(fmt.Sprintf("%q%s", paths, data))
}

// shortDigest returns a digest that is not 0.
func shortDigest(text string) uint32 {
	sum := sha256.Sum256([]byte(text))

	return max(binary.BigEndian.Uint32(sum[:]), 1)
}
