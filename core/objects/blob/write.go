package blob

import (
	"cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// writeFaults are the faults of mayWrite and write.
var writeFaults = []fault.Code{fault.NotFound, fault.PermissionDenied, fault.PreconditionFailed, fault.ImportedObject, fault.LegalHold, fault.VersionConflict}

// checkParent returns an error unless the caller can change the files of an object.
func checkParent(v *op.View, id urn.ID) error {
	if err := v.RequireLevel("update", op.Write, op.Object(id)); err != nil { // no principal has it on the copy of a connector
		return err
	}
	h, err := activeParent(v, id)
	if err == nil && h.IsFile() {
		return fault.New(fault.PreconditionFailed, "a file cannot have files; use the ID of its parent")
	}
	return err
}

// askWritable is ask after checkParent.
func askWritable(tx *op.Tx, parent urn.ID, key op.Text) (*slot, error) {
	if err := checkParent(tx.View(), parent); err != nil {
		return nil, err
	}
	return ask(tx, parent, key)
}

// askExisting is askWritable for a command that creates no file. It asks nothing about an object that never had one: a batch
// may have created it, and its ID then differs in the rehearsal.
func askExisting(tx *op.Tx, parent urn.ID, key op.Text) (*slot, error) {
	if _, ok := state.First(names.Under(tx, parent)); !ok {
		return &slot{}, checkParent(tx.View(), parent)
	}
	return askWritable(tx, parent, key)
}

// mayStore checks that the caller can store new bytes under the key.
func (s *slot) mayStore(v *op.View) error {
	if v.Caller.ByFileLink {
		if err := mayLinkUpload(v, s.ParentID); err != nil {
			return err
		}
	}
	if s.file == nil {
		return mayCreate(v, s.ParentID)
	}
	return cmp.Or(s.mayChange(v, "update"), v.RequireUnredacted("update", s.file.ID))
}

// mayCreate checks that the caller can give an object a new file. It includes the checks of the organization, which commit would make
// only after the last byte.
func mayCreate(v *op.View, id urn.ID) error {
	if err := v.RequireLevel("create", op.Write, op.FileOf(id)); err != nil {
		return err
	}
	parent := state.OrZero(objects.Find(v, id))
	if err := tenancy.CheckGuestFile(v, parent); err != nil || parent.OrgID == "" {
		return err
	}
	file := op.NewObject(objects.FileType)
	file.OrgID = parent.OrgID
	return v.CheckEffect("create", op.None, file)
}

// mayChange checks that the rules and the retention of the file allow an action.
func (s *slot) mayChange(v *op.View, action string) error {
	if err := v.RequireLevel(action, op.Write, op.Object(s.file.ID)); err != nil {
		return err
	}
	return s.file.CheckRetention(v, v.Time).ErrorOrNil()
}

// mayWrite makes the checks of write that are possible before the first byte. It returns the ETag of the key; 0 for a new one.
func mayWrite(v *op.View, parent urn.ID, key string) (etag uint64, err error) {
	if err := checkParent(v, parent); err != nil {
		return 0, err
	}
	s, err := lookUp(v, parent, key)
	if err != nil {
		return 0, err
	}
	return s.etag(), s.mayStore(v)
}

// write creates a file, or a new version of the file that has the key in the data.
func write(tx *op.Tx, parent urn.ID, data op.Text) (*slot, error) {
	s, err := askWritable(tx, parent, keyOf(data))
	if err != nil {
		return nil, err
	}

	if err := s.mayStore(tx.View()); err != nil {
		return nil, err
	}

	if f := s.checkTag(tx); f != nil {
		return nil, f
	}

	if s.file != nil {
		return s, s.file.UpdateFile(tx, data)
	}

	p, _ := objects.Find(tx, parent)
	file, err := p.CreateFile(tx, data)
	if err != nil {
		return nil, err
	}

	err = s.take(tx, file)
	return s, err
}
