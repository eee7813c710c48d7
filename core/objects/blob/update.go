package blob

import (
	"bytes"
	"cmp"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
)

// maxMetadata is the size of the largest metadata, in bytes of canonical JSON.
const maxMetadata = 8 << 10

// UpdateInput selects a file and its changes.
type UpdateInput struct {
	ID          urn.ID     `json:"id" op:"path,id=obj" doc:"the object that the file belongs to"`
	Path        string     `json:"path" op:"path,content,max=4096" doc:"the current key of the file"`
	Key         *string    `json:"key,omitempty" op:"content,max=4096" doc:"a new key, which no other file of the object may have"`
	Metadata    op.JSON    `json:"metadata,omitempty" op:"content,max=8KiB" doc:"fields to set in the metadata; null removes one"`
	RetainUntil state.Time `json:"retain_until,omitzero" doc:"refuse all changes of the file until this time, which can only be extended; for the owner of a personal object, or an owner of its organization"`
}

func (in *UpdateInput) normalize() *fault.Fault {
	if f := normalizeKey(&in.Path); f != nil {
		return fault.Invalid("/path", f.Items[0].Detail)
	}
	if in.Key == nil {
		return nil
	}
	return normalizeKey(in.Key)
}

// Update writes a version of a file with the same bytes.
var Update = op.NewCommand(Ops, op.Spec[UpdateInput, File]{
	Name:    "update",
	Since:   feature.Files,
	Summary: "Rename a file, or change its metadata or its retention.",
	Doc: "The new version has the same bytes. If nothing changes, no version is written. Agents and impersonations cannot set retain_until. " +
		"If you cannot list or get the file with the same key, the reply has no data, and metadata always count as a change.",
	Route:      "PATCH /v1/objects/{id}/files/{path...}",
	Access:     op.May("update", op.Write, func(in UpdateInput) op.Target { return op.Object(in.ID) }).Impersonable().InBranches(op.OwnObjects),
	Faults:     append([]fault.Code{fault.AlreadyExists, fault.PayloadTooLarge}, writeFaults...),
	Example:    UpdateInput{ID: sample.Object, Path: "hello.txt", Key: new("notes/hello.txt")},
	Result:     exampleFile,
	Undo:       op.Reversible("file.update with the previous values; retain_until cannot be undone"),
	Versioned:  true,
	Normalize:  (*UpdateInput).normalize,
	NeedsBasis: always,
	Options:    []op.Option{op.WithTested(updatedFile)},
}, func(tx *op.Tx, in UpdateInput) (File, error) {
	s, err := askExisting(tx, in.ID, input(tx, in.Path))
	if err != nil {
		return File{}, err
	}

	op.EndProbe(tx)
	if s.file == nil {
		return File{}, op.NotFound()
	}

	file := s.file
	if err := cmp.Or(tx.RequireLevel("read", op.Read, op.Object(file.ID)), tx.RequireLevel("update", op.Write, op.Object(file.ID))); err != nil {
		return File{}, err // the response has the metadata
	}

	if f := s.checkTag(tx); f != nil {
		return File{}, f
	}

	data, changed, err := in.apply(tx, file)
	if err != nil || !changed {
		return s.show(tx.View(), objects.Recipient{}), err
	}

	if s, err = ask(tx, in.ID, keyOf(data)); err == nil {
		err = s.take(tx, file)
	}

	if err != nil {
		return File{}, err
	}

	noteRetention(tx, file.ID, in.RetainUntil)
	err = file.PatchFile(tx, data, input(tx, in.Metadata))
	return s.show(tx.View(), objects.Recipient{}), err
})

// updatedFile returns the file of an update, whose reply has its data also if nothing has changed.
func updatedFile(_ UpdateInput, out File) []op.Target { return []op.Target{op.Object(out.ID)} }

func always(*op.View, any) bool { return true }

// apply returns the data with the changes and whether there are any, if the retention of the file and the rights of the caller allow them.
func (in *UpdateInput) apply(tx *op.Tx, file *objects.Header) (data op.Text, changed bool, err error) {
	if err := in.checkMask(tx, file); err != nil {
		return data, false, err
	}
	x := newest(tx, file)
	was, retained := dataOf(tx, x), x.RetainUntil()
	until := cmp.Or(in.RetainUntil, retained)
	if data, err = in.merge(tx, was, until); err != nil {
		return data, false, err
	}
	changed, err = objects.Holds(tx, []string{"file-changed"}, func(texts [][]byte) bool {
		a, b := decode(texts[0]), decode(texts[1])
		return a.Key != b.Key || !bytes.Equal(a.Metadata, b.Metadata)
	}, was, data)
	if !changed && len(in.Metadata) > 0 { // otherwise the reply would confirm a guess
		changed = !objects.MayRead(tx.View(), file.ID)
	}
	switch f := file.CheckRetention(tx, tx.Time()); {
	case err != nil:
		return data, false, err
	case f != nil && (changed || until < retained):
		return data, false, f
	case until == retained:
		return data, changed, nil
	case until <= tx.Time():
		return data, false, fault.Invalid("/retain_until", "must be in the future")
	}
	return data, true, mayRetain(tx, file)
}

// checkMask refuses a change of metadata that are hidden from the caller.
func (in *UpdateInput) checkMask(tx *op.Tx, file *objects.Header) error {
	if len(in.Metadata) == 0 {
		return nil
	}

	mask := tx.View().Mask(file.ID)
	texts := []op.Text{input(tx, in.Metadata)}
	if mask != nil && feature.PathReadings.Enabled(tx) { // a hidden path can lead through a list that it does not name
		texts = append(texts, dataOf(tx, newest(tx, file)))
	}

	protected, err := objects.Holds(tx, []string{"file-mask", mask.Encode()}, func(texts [][]byte) bool {
		metadata, _ := canon.Parse(texts[0]) // the decoder has accepted it
		patch := canon.Value{Kind: canon.Object}.With("metadata", metadata)

		return mask.Protects(patch, canon.Value{}) || (len(texts) > 1 && mask.ReplacesList(patch, texts[1]))
	}, texts...)
	if protected {
		return tx.View().RequireUnredacted("update", file.ID)
	}
	return err
}

// merge returns data with the new key and metadata, and with a retention.
func (in *UpdateInput) merge(tx *op.Tx, was op.Text, until state.Time) (op.Text, error) {
	var key op.Text
	if in.Key != nil {
		key = input(tx, *in.Key)
	}
	return objects.Derive([]string{"file-update", until.String()}, func(texts [][]byte) ([]byte, error) {
		d := decode(texts[0])
		metadata, f := op.Merge(d.Metadata, texts[2])
		if f != nil || len(metadata) > maxMetadata {
			return nil, fault.New(fault.PayloadTooLarge, "the metadata of a file are limited to 8 KiB; remove fields by setting them to null")
		}
		d.Key, d.Metadata, d.RetainUntil = cmp.Or(string(texts[1]), d.Key), metadata, until
		return d.encode()
	}, was, key, input(tx, in.Metadata))
}

// mayRetain checks that the caller can extend the retention of a file. No rollback undoes that, so it cannot be delegated.
func mayRetain(tx *op.Tx, file *objects.Header) error {
	owner := org.IsOwner(tx, file.OrgID, tx.Caller.ID, tx.Time())
	if file.OrgID == "" {
		owner = tx.Decide("update", op.Own, op.Object(file.ID)).Allowed
	}
	if owner && tx.Caller.OnBehalfOf() == "" {
		return nil
	}
	return &op.AccessDenied{
		Fault:  fault.New(fault.PermissionDenied, "only the owner of a personal object, or an owner of the object's organization, can set retain_until, and not through an agent or an impersonation"),
		Action: "update", Target: op.Object(file.ID), Decision: op.Decision{Visible: true},
	}
}
