package exchange

import (
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// SealedFile describes the bytes of a partner's file to Receive. Without Facts, the item cannot be applied yet.
type SealedFile struct {
	Size  int64               `json:"size" op:"min=0" doc:"the number of bytes"`
	Facts *blob.ImportedFacts `json:"facts,omitempty" doc:"its facts, if the cluster has all bytes"`
	// At most one of the others is set.
	Verified urn.ID            `json:"verified,omitempty" op:"id=upl" doc:"the transfer that has all bytes"`
	Mismatch bool              `json:"mismatch,omitempty" doc:"whether the bytes of the transfer have another digest"`
	Begin    *blob.NewTransfer `json:"begin,omitempty" doc:"the transfer to begin, unless one is running"`
}

// sealFile encrypts the data of a file if its bytes are stored, and otherwise prepares their transfer.
func (s *sealer) sealFile(item *wire.Item, p plain, out *Sealed) error {
	d, valid := blob.ParseImported(p.data)
	if !valid || !wire.IsObjectID(string(item.ParentID)) {
		out.Code = wire.CodeContractViolation
		return nil
	}

	out.File = &SealedFile{Size: d.Size}
	if !s.terms.Files {
		return nil
	}

	parent, hasParent := s.find(string(item.ParentID))
	if !hasParent { // an earlier item of the batch may create it
		return s.prepareTransfer(out.File, d)
	}

	row, known := s.find(item.ObjectID)
	k, err := s.keyOf(item, row)
	if err != nil {
		return err
	}

	facts, err := blob.ImportedFactsOf(s.v, parent.ObjectID, k.ContentKey, p.data)
	if err != nil {
		return err
	}

	if !known || !facts.AreBytesOf(s.v, row.ObjectID) {
		if err := s.examineTransfer(urn.ID(item.ObjectID), d, out.File); err != nil || out.File.Verified == "" {
			return err
		}
	}

	out.File.Facts = facts
	s.encrypt(k, p, out)

	return nil
}

// examineTransfer verifies the transfer of a file if it is complete, and prepares one if there is none for these bytes.
func (s *sealer) examineTransfer(origin urn.ID, d blob.Data, out *SealedFile) error {
	t, ok := blob.FindTransfer(s.v, s.v.Time, s.connector.PrincipalID(), origin)
	if !ok || t.Length != d.Size {
		return s.prepareTransfer(out, d)
	}

	end, ok, err := t.Resume(s.v, d.SHA256)
	switch {
	case err != nil:
		return err
	case !ok:
		return s.prepareTransfer(out, d)
	case t.Offset < t.Length:
		return nil
	}

	sum, err := op.UseIn[blob.Bodies](s.v).Sum(end)
	if out.Mismatch = sum != d.SHA256; !out.Mismatch {
		out.Verified = t.ID
	}

	return err
}

func (s *sealer) prepareTransfer(out *SealedFile, d blob.Data) (err error) {
	out.Begin, err = blob.PrepareTransfer(s.v, s.connector.OrgID, d.SHA256)

	return err
}
