package main

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/trail"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/internal/atomicfile"
)

// verifyFile verifies an export without a store.
func verifyFile(c *cobra.Command, file string, x chain.Export) (report chain.Report, err error) {
	if _, err := chain.NameOf(x.VerifierKey); x.VerifierKey != "" && err != nil {
		return report, &failure.UsageError{Key: "--key", Problem: "is not a verifier key", Fix: "copy the whole key from weir audit keys -o yaml"}
	}
	if file == "-" {
		return trail.Verify("--file", c.InOrStdin(), x)
	}
	f, err := os.Open(file)
	if err != nil {
		return report, &failure.UsageError{Key: "--file", Problem: "can't be read: " + err.Error(), Fix: "name a file written by weir audit export"}
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	info, err := f.Stat()
	if err != nil {
		return report, err
	}
	read := &counter{from: f}
	bar := newBar(os.Stderr)
	x.Progress = func(sequence uint64) {
		bar.show(read.count, info.Size(), fmt.Sprintf("%d entries", sequence))
	}
	report, err = trail.Verify("--file", read, x)
	bar.clear()
	return report, err
}

// counter counts the bytes that were read.
type counter struct {
	from  io.Reader
	count int64
}

func (c *counter) Read(b []byte) (int, error) {
	n, err := c.from.Read(b)
	c.count += int64(n)
	return n, err
}

// writeNew creates a file that only its owner can read. The file gets its name once it is complete.
func writeNew(file string, content func(io.Writer) error) error {
	unwritable := func(err error) error {
		return &failure.UsageError{Key: "--file", Problem: "can't be written: " + err.Error(), Fix: "name a file that does not exist"}
	}
	vacant := func() error {
		_, err := os.Lstat(file)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return nil
		case err == nil:
			err = fs.ErrExist
		}
		return unwritable(err)
	}
	if err := vacant(); err != nil {
		return err
	}
	begun := false
	err := atomicfile.WriteFrom(file, 0o600, func(w io.Writer) error {
		begun = true
		if err := content(w); err != nil {
			return err
		}
		return vacant()
	})
	if err != nil && !begun {
		return unwritable(err)
	}
	return err
}
