// Package trail writes, verifies and compares exports of the audit trail for the command line.
package trail

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"unicode/utf8"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/internal/textfile"
)

// Verify verifies an export, which may be compressed. For a file in another format it returns
// an error that names the flag and the format.
func Verify(flag string, r io.Reader, x chain.Export) (chain.Report, error) {
	in := bufio.NewReader(r)
	text := io.Reader(in)
	start, err := in.Peek(2)
	if err != nil && !errors.Is(err, io.EOF) {
		return chain.Report{}, err
	}
	if string(start) == "\x1F\x8B" {
		unpacked, err := gzip.NewReader(in)
		if err != nil {
			return chain.Report{}, fmt.Errorf("decompress the export: %w", err)
		}
		text = cutShort{unpacked}
	}
	first := &beginning{from: text}
	report, err := x.Verify(first)
	if err != nil || report.Reason != chain.Format {
		return report, err
	}
	problem := "is not an ndjson export, or another program converted it"
	start = bytes.TrimRightFunc(first.bytes, func(r rune) bool { return r >= utf8.RuneSelf }) // it may end within a character
	if _, err := textfile.Decode(start); err != nil {
		problem = err.Error()
	}
	return report, &failure.UsageError{Key: flag, Problem: problem, Fix: "verify the original file written by weir audit export"}
}

// cutShort reads a truncated compressed stream up to its end, so that the verification can report
// the missing entries.
type cutShort struct{ from io.Reader }

func (c cutShort) Read(b []byte) (int, error) {
	n, err := c.from.Read(b)
	if errors.Is(err, io.ErrUnexpectedEOF) {
		err = io.EOF
	}
	return n, err
}

// beginning keeps the first bytes that were read.
type beginning struct {
	from  io.Reader
	bytes []byte
}

func (s *beginning) Read(b []byte) (int, error) {
	n, err := s.from.Read(b)
	if len(s.bytes) == 0 {
		s.bytes = append(s.bytes, b[:min(n, 8)]...)
	}
	return n, err
}
