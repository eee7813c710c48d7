package sync

import (
	"context"
	"errors"
	"io"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/federation/protocol"
)

// turnBytes is the number of bytes after which a large file lets the next one go.
const turnBytes = 64 << 20

// fileLane sends the bytes that the partner has asked for, one chunk at a time. When the partner has all bytes of a
// file, or takes none, the data lane repeats its item.
type fileLane struct {
	*link
	current *outgoingFile
	// after is the file that was taken last.
	after urn.ID
	// repeated has the requests that were answered by repeating the item, by file.
	repeated map[urn.ID]repetition
	buffer   []byte
}

// repetition is an item that was handed to the data lane.
type repetition struct {
	receipt uint64
	// version is the version of the file at that time; 0 if it might not leave.
	version uint64
}

// outgoingFile is a file during its turn. content is nil if it may not leave.
type outgoingFile struct {
	*exchange.Awaited
	content *op.Content
	reader  io.ReadSeeker
	// offset is the partner's offset as far as is known, and sent the number of bytes in this turn.
	offset, sent int64
	// isSlow reports that a chunk has failed, perhaps because it was too large for the link.
	isSlow bool
}

func newFileLane(l *link) *fileLane { return &fileLane{link: l, repeated: map[urn.ID]repetition{}} }

// step sends the next chunk. It judges the file again for each, so that a withdrawal stops its bytes at once.
func (f *fileLane) step(ctx context.Context) (*call, bool, error) {
	isReady := false
	c, err := f.open(ctx, func(v *op.View, c *call) error {
		if isReady = c.State == connector.Active && c.flow.Problem == nil && c.flow.Out.Files > 0; !isReady {
			return nil
		}

		selection := exchange.Select(v, c.Row)
		if o := f.current; o != nil && o.IsCurrent(v) && selection.MaySendBytes(o.FileID, o.content.Version) {
			return nil
		}

		return f.take(ctx, v, selection)
	})

	switch {
	case err != nil:
		return c, false, err
	case !isReady:
		*f = *newFileLane(f.link) // frees the buffers
		return c, false, nil
	case f.current == nil:
		return c, false, nil
	case f.current.content == nil:
		return c, true, f.repeatItem(c)
	}

	return c, true, f.send(ctx, c)
}

// take sets the current file to the next one whose request is not answered; nil if there is none.
func (f *fileLane) take(ctx context.Context, v *op.View, selection *exchange.Selection) (err error) {
	f.current = nil
	next := f.firstAfter(v, f.after)
	if next == nil && f.after != "" {
		next = f.firstAfter(v, "")
	}

	if next == nil {
		return nil
	}

	f.after = next.FileID
	o := &outgoingFile{Awaited: next}
	if o.content, err = selection.Bytes(next.FileID); err != nil {
		return err
	}

	if o.content != nil {
		if o.reader, err = op.UseIn[blob.Bodies](v).Open(ctx, o.content); err != nil {
			return err
		}
	}

	f.current = o

	return nil
}

func (f *fileLane) firstAfter(v *op.View, after urn.ID) *exchange.Awaited {
	for a := range exchange.AwaitedAfter(v, f.id, after) {
		if f.repeated[a.FileID].receipt != a.Receipt {
			return a
		}
	}

	return nil
}

// send sends the chunk at the known offset. If the partner has another one, it answers with that.
func (f *fileLane) send(ctx context.Context, c *call) error {
	defer limitGarbage()

	o := f.current
	data, err := f.read(o)
	if err != nil {
		f.current = nil
		return fault.New(fault.DependencyUnavailable, "the bytes of the file %s cannot be read here", o.FileID).Wrap(err)
	}

	var answer wire.ChunkAnswer
	request := wire.ChunkRequest{ObjectID: string(o.FileID), SHA256: o.content.SHA256, Offset: o.offset, Data: data}
	if err := c.client.Call(ctx, wire.CallChunk, request, &answer); err != nil {
		_, isRefused := errors.AsType[*protocol.Problem](err)
		o.isSlow = o.isSlow || !isRefused

		return err
	}

	switch {
	case answer.Closed || answer.Offset == o.content.Size:
		return f.repeatItem(c)
	case answer.Offset < 0 || answer.Offset > o.content.Size || answer.Offset == o.offset:
		f.current = nil
		return protocol.ErrAnswer
	case answer.Offset < o.offset: // the pause keeps a partner that forgets all the time from using the whole link
		o.offset = answer.Offset
		return fault.New(fault.DependencyUnavailable, "the partner has lost bytes of the file %s", o.FileID)
	}

	o.offset = answer.Offset
	o.sent += int64(len(data))
	if o.sent >= turnBytes && c.flow.Out.Files > 1 {
		f.current = nil
	}

	return nil
}

// read returns the chunk at the offset of a file.
func (f *fileLane) read(o *outgoingFile) ([]byte, error) {
	if f.buffer == nil {
		f.buffer = make([]byte, wire.MaxChunk)
	}

	size := int64(wire.MaxChunk)
	if o.isSlow {
		size = wire.MinChunk
	}

	if _, err := o.reader.Seek(o.offset, io.SeekStart); err != nil {
		return nil, err
	}

	data := f.buffer[:min(size, o.content.Size-o.offset)]
	_, err := io.ReadFull(o.reader, data)

	return data, err
}

// repeatItem hands the current file to the data lane. If the item did not help the last time, it returns an error, so
// that the lane pauses.
func (f *fileLane) repeatItem(c *call) error {
	o := f.current
	last, isKnown := f.repeated[o.FileID]
	next := repetition{receipt: o.Receipt, version: state.OrZero(o.content, o.content != nil).Version}

	f.current = nil
	f.repeated[o.FileID] = next
	if q := f.queue.Load(); q != nil {
		q.offer(c.at, false, o.FileID)
		f.work.send()
	}

	if isKnown && last.version == next.version {
		return fault.New(fault.DependencyUnavailable, "the partner does not take the bytes of the file %s now", o.FileID)
	}

	return nil
}
