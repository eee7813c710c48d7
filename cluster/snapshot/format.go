package snapshot

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"
)

// A stream is
//
//	"WEIRSNP1" payload length(8) "WEIR.END" sha256(32)
//
// where length is the size of the payload and the digest covers everything before it.
const (
	magic       = "WEIRSNP1"
	end         = "WEIR.END"
	trailerSize = 8 + len(end) + sha256.Size
)

// ErrDamaged reports that a stream is incomplete or was changed in transit.
var ErrDamaged = errors.New("snapshot: stream is damaged")

// Encode writes a stream with the payload that fill writes.
func Encode(out io.Writer, fill func(io.Writer) error) error {
	sum := sha256.New()
	buffered := bufio.NewWriterSize(out, 256<<10)
	w := &counter{w: io.MultiWriter(buffered, sum)}
	if _, err := io.WriteString(w, magic); err != nil {
		return err
	}
	if err := fill(w); err != nil {
		return err
	}
	if _, err := buffered.Write(trailer(sum, w.n-int64(len(magic)))); err != nil {
		return err
	}
	return buffered.Flush()
}

// trailer returns the end of a stream, given the hash and the length of its payload.
func trailer(sum hash.Hash, length int64) []byte {
	b := append(binary.BigEndian.AppendUint64(nil, uint64(length)), end...)
	_, _ = sum.Write(b) // a hash never fails
	return sum.Sum(b)
}

// Decode calls use with the payload of a stream. The last byte of the payload is withheld until
// the whole stream is verified, so use cannot complete with a damaged one. An error of the stream
// takes precedence over the error of use, which it has probably caused.
func Decode(in io.Reader, use func(payload io.Reader) error) error {
	d := &decoder{in: bufio.NewReaderSize(in, 2*readBytes), sum: sha256.New()}
	head, err := d.in.Peek(len(magic))
	if err != nil && !atEnd(err) {
		return err
	}
	if string(head) != magic {
		return fmt.Errorf("%w: it does not have the format %s", ErrDamaged, magic)
	}
	d.take(head)
	err = use(d)
	if err != nil && d.err != nil && !atEnd(d.err) {
		return d.err
	}
	return err
}

// atEnd reports whether err is the end of a stream. The error of a lost connection only wraps it.
func atEnd(err error) bool { return err == io.EOF } //nolint:errorlint // see above

// readBytes is how much of a stream is decoded at once.
const readBytes = 128 << 10

type decoder struct {
	in    *bufio.Reader
	sum   hash.Hash
	taken int64
	ready []byte // payload that may be returned; a part of the buffer of in
	err   error  // follows ready
}

func (d *decoder) Read(b []byte) (int, error) {
	if len(d.ready) == 0 && d.err == nil {
		d.ready, d.err = d.next()
	}
	if len(d.ready) == 0 {
		return 0, d.err
	}
	n := copy(b, d.ready)
	d.ready = d.ready[n:]
	return n, nil
}

// next returns the next part of the payload, and io.EOF with the last part.
func (d *decoder) next() ([]byte, error) {
	b, err := d.in.Peek(readBytes + 1 + trailerSize)
	if err == nil {
		return d.take(b[:readBytes]), nil
	}
	if !atEnd(err) {
		return nil, err
	}
	last := d.take(b[:max(len(b)-trailerSize, 0)])
	if !bytes.Equal(b[len(last):], trailer(d.sum, d.taken-int64(len(magic)))) {
		return nil, fmt.Errorf("%w: wrong length or digest after %d bytes", ErrDamaged, d.taken)
	}
	return last, io.EOF
}

// take consumes bytes that Peek returned.
func (d *decoder) take(b []byte) []byte {
	_, _ = d.sum.Write(b)       // a hash never fails
	_, _ = d.in.Discard(len(b)) // they are in the buffer
	d.taken += int64(len(b))
	return b
}

// counter counts the bytes that are written.
type counter struct {
	w io.Writer
	n int64
}

func (c *counter) Write(b []byte) (int, error) {
	n, err := c.w.Write(b)
	c.n += int64(n)
	return n, err
}
