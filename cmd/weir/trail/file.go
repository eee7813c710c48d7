package trail

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/internal/atomicfile"
)

// VerifyFile verifies an export without a store; the file - is stdin. Errors name the flag.
func VerifyFile(flag, file string, stdin io.Reader, x chain.Export) (report chain.Report, err error) {
	if _, err := chain.NameOf(x.VerifierKey); x.VerifierKey != "" && err != nil {
		return report, &failure.UsageError{Key: "--key", Problem: "is not a verifier key", Fix: "copy the whole key from weir audit keys -o yaml"}
	}
	if file == "-" {
		return Verify(flag, stdin, x)
	}
	f, err := os.Open(file)
	if err != nil {
		return report, &failure.UsageError{Key: flag, Problem: "can't be read: " + err.Error(), Fix: "name a file written by weir audit export"}
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	info, err := f.Stat()
	if err != nil {
		return report, err
	}
	read := &counter{from: f}
	bar := terminal.NewBar(os.Stderr)
	x.Progress = func(sequence uint64) {
		bar.Show(read.count, info.Size(), fmt.Sprintf("%d entries", sequence))
	}
	report, err = Verify(flag, read, x)
	bar.Clear()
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

// WriteNew creates a file that only its owner can read. The file gets its name once it is complete. Errors name the flag.
func WriteNew(flag, file string, content func(io.Writer) error) error {
	begun, err := false, fs.ErrExist
	if _, absent := os.Lstat(file); absent != nil {
		err = atomicfile.Create(file, 0o600, func(w io.Writer) error {
			begun = true
			return content(w)
		})
	}
	if err != nil && !begun || errors.Is(err, fs.ErrExist) {
		return &failure.UsageError{Key: flag, Problem: "can't be written: " + err.Error(), Fix: "name a new file in an existing folder"}
	}
	return err
}
