package blob

import (
	"context"
	"io"

	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// Bodies is the service of the node that stores bytes one part at a time, and reads them.
type Bodies interface {
	// Write encrypts data under a new key.
	Write(ctx context.Context, data []byte) (op.Stored, error)
	Read(ctx context.Context, c *op.Content) ([]byte, error)
	// Open returns a reader of bytes of any size.
	Open(ctx context.Context, c *op.Content) (io.ReadSeeker, error)
	// Append encrypts the next part of an upload, and returns it with the running digest. Sum returns the SHA-256 of the
	// bytes of an upload in hexadecimal.
	Append(ctx context.Context, upload op.Stored, data []byte) (op.Stored, error)
	Sum(upload op.Stored) (string, error)
}

// BodyNeeds is Spec.Needs of the operations that call Store, Locate or Bodies.Read.
var BodyNeeds = []op.Service{op.ServiceOf[keys.Service](), op.ServiceOf[Bodies]()}

// Body carries bytes that belong to no file, such as the module of a plugin, in a prepared member.
type Body struct {
	Backend string      `json:"backend" op:"max=2048" doc:"the backend that has the chunks"`
	Began   state.Time  `json:"began" doc:"when the node began to store the bytes"`
	Part    op.BodyPart `json:"part" doc:"the bytes"`
	Key     UploadKey   `json:"key" doc:"their key"`
}

// Store writes bytes under a key of their own, in Prepare. The collectors remove them unless the command calls Keep.
func Store(env op.Env, owner keys.Owner, data []byte) (*Body, error) {
	stored, err := op.Use[Bodies](env).Write(env.Context(), data)
	if err != nil {
		return nil, err
	}
	b := &Body{Backend: stored.Backend, Began: stored.Began, Part: stored.Parts[0]}
	b.Key, err = wrapFor(env, owner, stored.Key[:])
	return b, err
}

// Keep makes the state refer to the bytes, and returns their reference. A nil Body makes the gateway prepare the command again.
func (b *Body) Keep(tx *op.Tx, owner keys.Owner) (ref string, err error) {
	if b == nil {
		return "", keys.Outdated()
	}
	if err := b.Key.storeFor(tx, owner); err != nil {
		return "", err
	}
	return b.Key.Ref, addParts(tx, b.Key.Ref, &op.Stored{Backend: b.Backend, Began: b.Began, Parts: []op.BodyPart{b.Part}}, tx.Caller.Accountable())
}

// Locate returns the key and the parts of an upload or a Body.
func Locate(v *op.View, ref string) (c *op.Content, err error) {
	c = &op.Content{}
	if c.Key, err = openKey(v, ref); err != nil {
		return nil, err
	}
	for p := range parts.Under(v.Now, ref) {
		c.Parts = append(c.Parts, op.BodyPart{ID: p.ID, Size: p.Size})
	}
	return c, nil
}

// Destroy destroys the key of a Body, and leaves its chunks to the collectors.
func Destroy(tx *op.Tx, ref string) {
	objects.DestroyContentKey(tx, ref)
	parts.Delete(tx.Tx, parts.Key(ref, uint64(0)))
}
