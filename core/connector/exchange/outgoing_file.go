package exchange

import (
	"bytes"
	"iter"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// judgeFile is judge for a file. The withdrawal of an object covers its files, so these then count as never shared.
func (s *Selection) judgeFile(h *objects.Header) (*objects.Header, string) {
	switch {
	case !s.terms.Files || !s.Allows(h.ParentID):
		return nil, reasonGone
	case h.Lifecycle != objects.Active:
		return h, reasonGone
	case !s.view.Authorizer.Decide(s.view.Now, s.request(h.ID)).Allowed:
		return h, wire.CodeDeniedByRule
	}

	return h, ""
}

// WithdrawFile reports a deleted file to the connectors that send it. It ignores other objects.
func WithdrawFile(tx *op.Tx, id urn.ID) {
	if !feature.PartnerRecords.Enabled(tx) {
		return
	}

	h, _ := objects.Find(tx, id)
	if !h.IsFile() {
		return
	}

	for _, scope := range tenancy.OutgoingScopes(tx, h.ParentID) {
		if connector.SendsFiles(tx, connector.OfOutgoing(scope)) {
			connector.NoteWithdrawal(tx, scope)
		}
	}
}

// ActiveFiles returns the files of an object that are not deleted.
func ActiveFiles(v state.View, parent urn.ID) iter.Seq[urn.ID] {
	return func(yield func(urn.ID) bool) {
		for h := range objects.FilesAfter(v, parent, "") {
			if h.Lifecycle == objects.Active && !yield(h.ID) {
				return
			}
		}
	}
}

// NewCopies returns the objects that a partner has newly stored, and whose files it therefore lacks. sequence is an
// entry with ActionAcknowledge.
func NewCopies(v state.View, id urn.ID, sequence uint64) (found []urn.ID) {
	body, ok := audit.BodyOf(v, sequence)
	if !ok || !bytes.Contains(body.Text, []byte(`"`+wire.CodeNew+`"`)) {
		return nil
	}

	receipt := parse[wire.Receipt](body.Text)
	b, ok := findBatch(v, id, Sent, wire.Mark{Epoch: receipt.Epoch, Number: receipt.First})
	if !ok {
		return nil
	}

	for _, item := range b.items(v) {
		if item.Kind == wire.KindObject && item.Outcome == wire.Applied && item.Code == wire.CodeNew {
			found = append(found, urn.ID(item.ObjectID))
		}
	}

	return found
}

// Awaited is a file whose bytes the partner has asked for. The row ends with the next batch that considers the file.
type Awaited struct {
	ConnectorID urn.ID `cbor:"1,keyasint"`
	FileID      urn.ID `cbor:"2,keyasint"`
	// Receipt is the entry that has recorded the request.
	Receipt uint64 `cbor:"3,keyasint"`
}

var awaited = state.TableOn(
	key.Declare(key.Space{ID: 0xE3F7, Layer: "connectors", Name: "connector_awaited_file", Volatile: true}),
	func(a *Awaited) []any { return []any{a.ConnectorID, a.FileID} })

// AwaitedAfter returns the awaited files of a connector after one of them, which may be empty.
func AwaitedAfter(v state.View, id, after urn.ID) iter.Seq[*Awaited] {
	return awaited.After(v, after, id)
}

// IsCurrent reports whether the request is still the partner's last one for the file.
func (a *Awaited) IsCurrent(v state.View) bool {
	stored, ok := awaited.Find(v, a.ConnectorID, a.FileID)

	return ok && *stored == *a
}

func startAwaiting(tx *op.Tx, f *connector.Flow, file urn.ID, receipt uint64) {
	endAwaiting(tx, f, file)
	awaited.Insert(tx.Tx, &Awaited{ConnectorID: f.ID, FileID: file, Receipt: receipt})

	f.Out.Files++
	if f.Out.Files == 1 {
		f.Out.FilesSince = tx.Time()
	}
}

func endAwaiting(tx *op.Tx, f *connector.Flow, file urn.ID) {
	if k := awaited.Key(f.ID, file); f.Out.Files > 0 && awaited.Has(tx, k) {
		awaited.Delete(tx.Tx, k)
		f.Out.Files--
	}
}

// MaySendBytes reports whether a version is the newest one of a file, and may leave.
func (s *Selection) MaySendBytes(file urn.ID, version uint64) bool {
	h, reason := s.judge(file)
	_, leaks := s.Leaks(file)

	return reason == "" && h.Version == version && !leaks
}

// Bytes returns the bytes of the newest version of a file; nil if they may not leave.
func (s *Selection) Bytes(file urn.ID) (*op.Content, error) {
	h, ok := objects.Find(s.view, file)
	if !ok || !s.MaySendBytes(file, h.Version) {
		return nil, nil
	}

	x, mask := s.newest(h)
	content, ok := s.open(x, mask)
	if !ok {
		return nil, nil
	}

	c, err := blob.LocateVersion(s.view, x, content.data)
	if err != nil {
		return nil, err
	}

	c.Version = x.Number

	return c, nil
}

// FileSearch collects the files of the objects in an outgoing scope, for a comparison. No index has them in the order
// of their IDs.
type FileSearch struct {
	// Found is unordered.
	Found [][16]byte
	Done  bool
	after urn.ID
}

// Advance adds the files of the next objects.
func (s *FileSearch) Advance(v state.View, c *connector.Row) {
	read := 0

	for share := range tenancy.Shown(v, c.OutgoingScopeID(), s.after) {
		if read >= wire.IntervalSize {
			return
		}

		s.after = share.ObjectID
		read++
		if !share.Live() {
			continue
		}

		for file := range ActiveFiles(v, share.ObjectID) {
			id, _ := file.Bytes()
			s.Found = append(s.Found, id)
			read++
		}
	}

	s.Done = true
}
