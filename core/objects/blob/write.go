package blob

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// writeFaults are the faults of mayWrite and write.
var writeFaults = []fault.Code{fault.NotFound, fault.PermissionDenied, fault.PreconditionFailed, fault.ImportedObject, fault.LegalHold, fault.VersionConflict}

// writableParent returns an object whose files the caller can change.
func writableParent(v *op.View, id urn.ID) (*objects.Header, error) {
	if err := v.RequireLevel("update", op.Write, op.Object(id)); err != nil { // no principal has it on the copy of a connector
		return nil, err
	}
	h, err := activeParent(v, id)
	if err == nil && h.IsFile() {
		return nil, fault.New(fault.PreconditionFailed, "a file cannot have files; use the ID of its parent")
	}
	return h, err
}

// mayStore checks that the caller can store new bytes under the key.
func (s *slot) mayStore(v *op.View, parent *objects.Header) error {
	if s.file == nil {
		return v.RequireLevel("create", op.Write, op.Target{Entity: op.EntityObject, ID: parent.ID, Type: objects.FileType, HomeID: parent.HomeID})
	}
	if err := v.RequireLevel("update", op.Write, op.Object(s.file.ID)); err != nil {
		return err
	}
	if f := s.file.CheckRetention(v, v.Time); f != nil {
		return f
	}
	return nil
}

// mayWrite makes the checks of write that are possible before the first byte. It returns the ETag of the key; 0 for a new one.
func mayWrite(v *op.View, parent urn.ID, key string) (etag uint64, err error) {
	p, err := writableParent(v, parent)
	if err != nil {
		return 0, err
	}
	s, err := lookUp(v, parent, key)
	if err != nil {
		return 0, err
	}
	return s.etag(), s.mayStore(v, p)
}

// write creates a file, or a new version of the file that has the key.
func write(tx *op.Tx, parent urn.ID, d Data) (out File, created bool, err error) {
	v := tx.View()
	p, err := writableParent(v, parent)
	if err != nil {
		return out, false, err
	}
	s, err := ask(tx, parent, d.Key)
	if err != nil {
		return out, false, err
	}
	if err := s.mayStore(v, p); err != nil {
		return out, false, err
	}
	if f := tx.CheckVersion(s.etag(), 0); f != nil {
		return out, false, f
	}
	data, err := d.encode()
	if err != nil {
		return out, false, err
	}
	if created = s.file == nil; created {
		err = s.take(tx, p.CreateFile(tx, data))
	} else {
		s.file.Update(tx, data, "")
	}
	return s.show(v), created, err
}
