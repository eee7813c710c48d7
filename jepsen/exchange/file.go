package exchange

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"strings"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
)

// randomKey returns one of the two keys that the files of an object can have.
func randomKey(r *rand.Rand) string { return []string{"scan", "notes/first"}[r.IntN(2)] }

// newContent returns bytes that no other upload has. One of twelve needs several chunks.
func newContent(r *rand.Rand) string {
	size := 16 + r.IntN(8<<10)
	if r.IntN(12) == 0 {
		size += wire.MaxChunk + r.IntN(wire.MaxChunk)
	}

	var content []byte
	for len(content) < size {
		content = binary.LittleEndian.AppendUint64(content, r.Uint64())
	}

	return string(content[:size])
}

// changeFile records the upload or the deletion of a file at the sender.
func (w *writer) changeFile(ctx context.Context, step model.ExchangeStep, id urn.ID) history.Outcome {
	in := model.ExchangeInput{Step: step, Object: string(id), Key: randomKey(w.random)}
	runner := w.sender.onNode(w.random.Int(), w.sender.admin)

	var content string
	if step == model.PutFile {
		content = newContent(w.random)
		in.Value = fmt.Sprintf("%x", sha256.Sum256([]byte(content)))
	}

	return w.history.Do(ctx, w.client, in, func(ctx context.Context) (none model.ExchangeOutput, err error) {
		if step == model.PutFile {
			return none, upload(ctx, runner, blob.PutInput{ID: id, Key: in.Key}, content)
		}

		_, err = blob.Delete.Call(ctx, runner, blob.DeleteInput{ID: id, Key: in.Key})

		return none, err
	})
}

// upload makes one attempt to store a file.
func upload(ctx context.Context, r op.Runner, in blob.PutInput, content string) error {
	input, err := op.Marshal(in)
	if err != nil {
		return err
	}

	_, err = r.Run(ctx, &op.Call{
		Op: blob.Put.Name, Operation: blob.Put.Operation, Input: input,
		Body: strings.NewReader(content), BodySize: int64(len(content)),
	})

	return err
}

// download makes one attempt to read a file, and returns the digest of the bytes that have arrived.
func download(ctx context.Context, r op.Runner, id urn.ID, key string) (string, error) {
	input, err := op.Marshal(blob.GetInput{ID: id, Key: key})
	if err != nil {
		return "", err
	}

	reply, err := r.Run(ctx, &op.Call{Op: blob.Get.Name, Operation: blob.Get.Operation, Input: input})
	if err != nil {
		return "", err
	}

	sum := sha256.New()
	_, err = io.Copy(sum, reply.Stream)

	return hex.EncodeToString(sum.Sum(nil)), errors.Join(err, reply.Stream.Close())
}

// readFile downloads a file of a copy.
func readFile(ctx context.Context, r op.Runner, c imported, key string) (out model.ExchangeOutput, _ error) {
	digest, err := download(ctx, r, c.id, key)
	if err == nil {
		out.Files = []model.FileCopy{{Object: c.origin, Key: key, Digest: digest}}
	}

	return out, err
}

// listFiles returns the digests that the files of an object state, by key.
func listFiles(ctx context.Context, r op.Runner, id urn.ID) (map[string]string, error) {
	digests := map[string]string{}

	for file, err := range client.Pages(ctx, r, blob.List, blob.ListInput{ID: id}) {
		var d blob.Data
		if err == nil {
			err = json.Unmarshal(file.Data, &d)
		}

		if err != nil {
			return nil, err
		}

		digests[d.Key] = d.SHA256
	}

	return digests, nil
}

// compareFiles downloads the files of a copy, and describes how they differ from the original files; "" if they are
// equal.
func (d *direction) compareFiles(ctx context.Context, copied objects.Object) (string, error) {
	var want, got map[string]string

	err := d.sender.insist(ctx, d.sender.admin, func(ctx context.Context, r op.Runner) (err error) {
		want, err = listFiles(ctx, r, urn.ID(copied.Origin.ObjectID))
		return err
	})
	if err != nil {
		return "", err
	}

	err = d.receiver.insist(ctx, d.receiver.member, func(ctx context.Context, r op.Runner) (err error) {
		got, err = listFiles(ctx, r, copied.ID)
		for key := range got {
			if got[key], err = download(ctx, r, copied.ID, key); err != nil {
				break
			}
		}

		return err
	})
	if err == nil && maps.Equal(got, want) {
		return "", nil
	}

	const text = "after the faults, the copy of %s has the files %v (%v), and the original %v"

	return fmt.Sprintf(text, copied.Origin.ObjectID, got, err, want), nil
}
