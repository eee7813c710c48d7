package objects

import (
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/objects/edit"
	"github.com/weir-store/weir/core/objects/threeway"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Proposed is the part of a draft's version that its data do not show. It belongs to the version and not to the
// header, so a rollback restores the data together with their base.
type Proposed struct {
	// Follows is the last version of the original that the draft has taken over; 0 for Header.BaseVersion.
	Follows uint64 `cbor:"1,keyasint,omitempty"`
	// NotesIn is the version of the draft whose edit.Record has the draftNotes; 0 if there are none.
	NotesIn uint64 `cbor:"2,keyasint,omitempty"`
	// Tests reports that the notes may have conditions.
	Tests bool `cbor:"3,keyasint,omitempty"`
}

// addTo extends the comparable form of a version's data, since equal data of a draft can propose different changes.
func (p Proposed) addTo(data op.JSON) op.JSON {
	if p == (Proposed{}) || data == nil {
		return data
	}

	return fmt.Appendf(nil, "[%s,%d,%d]", []byte(data), p.Follows, p.NotesIn)
}

// draftNotes sum up the writes to a draft, so that a review reads no history. They are content.
type draftNotes struct {
	// Base leads from the followed version of the original to the base. The base keeps its earlier values at the paths
	// that the draft has changed, so their conflicts outlast a takeover.
	Base threeway.Delta `cbor:"1,keyasint,omitempty"`
	// Stepped are the paths that only add, insert and remove have changed, in order.
	Stepped    pathSet           `cbor:"2,keyasint,omitempty"`
	Conditions []storedCondition `cbor:"3,keyasint,omitempty"`
	// Omitted is the number of writes that are not undone, and for whose condition Conditions had no room.
	Omitted int64 `cbor:"4,keyasint,omitempty"`
}

// The limits of the encoded parts of draftNotes, with which a version stays within the size of a row.
const (
	maxBaseBytes      = 160 << 10
	maxSteppedBytes   = 16 << 10
	maxConditionBytes = 32 << 10
)

// sizeOfNotes returns the stored bytes of a version besides its data. Each write to a draft stores all notes again, so
// they can be much larger than the data. Versions have notes from feature.DraftUpdates.
func (h *Header) sizeOfNotes(x *Version) uint64 {
	if !h.IsDraft() {
		return 0
	}

	return uint64(len(x.Edit))
}

func fitsIn(limit int, part any) bool { return len(state.MustMarshal(part)) <= limit }

// pathSet is a sorted list of paths in the data.
type pathSet [][]string

func (s pathSet) has(path []string) bool {
	_, found := slices.BinarySearchFunc(s, path, slices.Compare)
	return found
}

func newPathSet(paths [][]string) pathSet {
	slices.SortFunc(paths, slices.Compare)
	return slices.CompactFunc(paths, slices.Equal)
}

// notesIn returns the notes in an encoded edit.Record, which may be empty.
func notesIn(record []byte) (notes draftNotes) {
	r, err := edit.Decode(record)
	if err == nil && len(r.Draft) > 0 {
		err = state.Unmarshal(r.Draft, &notes)
	}

	if err != nil {
		panic(state.Damaged(fmt.Errorf("objects: decode the notes of a draft: %w", err)))
	}

	return notes
}

// addTo returns an encoded record with the notes.
func (n *draftNotes) addTo(r edit.Record) []byte {
	r.Draft = state.MustMarshal(n)
	return r.Encode()
}

// base returns the data of the base, given the followed version.
func (n *draftNotes) base(followed []byte) []byte {
	if len(n.Base) == 0 {
		return followed
	}

	return n.Base.Apply(parseContent(followed))
}

// draftVersions are the versions that describe a draft.
type draftVersions struct {
	// followed is a version of the original. noted is nil if the draft has no notes.
	followed, newest, noted *Version
}

// versionsOf returns the versions of a stored draft.
func versionsOf(v state.View, draft *Header) draftVersions {
	return versionsAt(v, draft, draft.Version)
}

// versionsAt is versionsOf for the time at which a version was the newest.
func versionsAt(v state.View, draft *Header, n uint64) draftVersions {
	all := draftVersions{newest: versionOf(v, draft, n)}
	proposed := all.newest.Proposed
	all.followed = neededVersion(v, draft.OriginalID, max(proposed.Follows, draft.BaseVersion))
	if proposed.NotesIn != 0 {
		all.noted = neededVersion(v, draft.ID, proposed.NotesIn)
	}

	return all
}

// neededVersion returns a version that must exist.
func neededVersion(v state.View, id urn.ID, n uint64) *Version {
	x, ok := FindVersion(v, id, n)
	if !ok {
		panic(state.Damaged(fmt.Errorf("objects: %s lacks version %d", id, n)))
	}

	return x
}

// notesText returns the encoded record with the notes, and charges the work on them.
func (all draftVersions) notesText(tx *op.Tx) op.Text {
	if all.noted == nil {
		return op.Text{}
	}

	patchWork.Charge(tx, uint64(len(all.noted.Edit)))

	return all.noted.unmaskedEditText()
}

// texts returns the followed version, the draft, a version of the original and the notes to a command, and charges the
// work on them. It omits the notes if there are none.
func (all draftVersions) texts(tx *op.Tx, live *Version) (texts []op.Text) {
	for _, x := range [...]*Version{all.followed, all.newest, live} {
		patchWork.Charge(tx, x.Size)
		texts = append(texts, x.UnmaskedText(tx))
	}

	if all.noted != nil {
		texts = append(texts, all.notesText(tx))
	}

	return texts
}

// open is texts for a query.
func (all draftVersions) open(v *op.View, live *Version) (texts [][]byte, err error) {
	for _, x := range [...]*Version{all.followed, all.newest, live} {
		data, _, err := x.OpenUnmasked(v)
		if err != nil {
			return nil, err
		}

		texts = append(texts, data)
	}

	if all.noted == nil {
		return texts, nil
	}

	record, err := all.noted.unmaskedEdit(v)

	return append(texts, record.Encode()), err
}

// draftContent is the whole content of a draft, of its base and of its original.
type draftContent struct {
	base, draft, live []byte
	notes             draftNotes
}

// draftContentOf takes the result of draftVersions.texts or open.
func draftContentOf(texts [][]byte) *draftContent {
	c := &draftContent{draft: texts[1], live: texts[2]}
	if len(texts) > 3 {
		c.notes = notesIn(texts[3])
	}

	c.base = c.notes.base(texts[0])

	return c
}

// askAbout returns the answer of fn about some texts. Unlike deriveValue, it uses the basis for plain texts too.
func askAbout(
	tx *op.Tx, about []string, fn func(r *op.Rehearsal, texts [][]byte) ([]byte, error), from ...op.Text,
) ([]byte, error) {
	for _, t := range from {
		name := t.Subject()
		about = append(slices.Clip(about), string(name[:]))
	}

	return tx.Ask(op.Subject{}.Question(about...), func(r *op.Rehearsal) (_ []byte, err error) {
		texts := make([][]byte, len(from))
		for i, t := range from {
			if texts[i], err = t.Open(r); err != nil {
				return nil, err
			}
		}

		return fn(r, texts)
	})
}
