package forward

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/weir-store/weir/internal/buffer"
)

// A frame is
//
//	length(4) kind(1) id(8) body
//
// where length counts everything after itself. The body of a call is
//
//	milliseconds(8) method length(1) method payload
//
// and milliseconds is how long the caller will wait. A space and a W3C traceparent may
// follow the method.
type frame struct {
	kind byte
	id   uint64
	body []byte
	// rest continues the body of a frame that is written. It saves joining the pieces.
	rest [][]byte
}

const (
	kindCall   byte = 1
	kindCancel byte = 2
	kindReply  byte = 3
	kindFault  byte = 4

	frameHead = 9
	// maxFrame bounds the memory that a peer can make this node allocate. The largest command
	// and the largest reply are smaller.
	maxFrame = 8 << 20
	// readAtOnce is the largest body that is allocated before it arrives. The chunk of a file fits.
	readAtOnce = 2 << 20
)

var errFrame = errors.New("forward: malformed frame")

// writeFrame writes the pieces of a frame one by one, so w should have a buffer.
func writeFrame(w io.Writer, f frame) error {
	size := len(f.body)
	for _, piece := range f.rest {
		size += len(piece)
	}
	if size > maxFrame-frameHead {
		return fmt.Errorf("%w: body of %d bytes", errFrame, size)
	}
	head := binary.BigEndian.AppendUint32(make([]byte, 0, 4+frameHead), uint32(frameHead+size))
	head = binary.BigEndian.AppendUint64(append(head, f.kind), f.id)
	for _, piece := range append([][]byte{head, f.body}, f.rest...) {
		if _, err := w.Write(piece); err != nil {
			return err
		}
	}
	return nil
}

func readFrame(r *bufio.Reader) (frame, error) {
	var head [4 + frameHead]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return frame{}, err
	}
	size := binary.BigEndian.Uint32(head[:])
	if size < frameHead || size > maxFrame {
		return frame{}, fmt.Errorf("%w: %d bytes", errFrame, size)
	}
	f := frame{kind: head[4], id: binary.BigEndian.Uint64(head[5:])}
	// Read in steps, so that an announced length allocates little memory.
	for left := int(size - frameHead); left > 0; left -= readAtOnce {
		at := len(f.body)
		step := min(left, readAtOnce)
		if at == 0 {
			f.body = buffer.Get(step)
		} else {
			f.body = append(f.body, make([]byte, step)...)
		}
		if _, err := io.ReadFull(r, f.body[at:]); errors.Is(err, io.EOF) {
			return f, io.ErrUnexpectedEOF
		} else if err != nil {
			return f, err
		}
	}
	return f, nil
}

// call is the body of a frame of kindCall.
type call struct {
	milliseconds uint64
	method       string
	payload      []byte
}

func (c call) encode() []byte {
	b := make([]byte, 0, 9+len(c.method)+len(c.payload))
	b = binary.BigEndian.AppendUint64(b, c.milliseconds)
	b = append(b, byte(len(c.method)))
	return append(append(b, c.method...), c.payload...)
}

func decodeCall(b []byte) (call, error) {
	if len(b) < 9 || len(b) < 9+int(b[8]) {
		return call{}, fmt.Errorf("%w: short call", errFrame)
	}
	end := 9 + int(b[8])
	return call{milliseconds: binary.BigEndian.Uint64(b), method: string(b[9:end]), payload: b[end:]}, nil
}
