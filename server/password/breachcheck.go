package password

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"

	"github.com/weir-store/weir/internal/textfile"
)

const (
	hashDigits = 40
	// ntlmDigits is the size of the other hashes that Have I Been Pwned publishes.
	ntlmDigits = 32
	// checkedWhole is the size in bytes up to which every line of a file is checked. In larger
	// files checkedLines lines are checked, at equal distances. That is enough to notice a
	// list that is not sorted, and does not delay the start of a node.
	checkedWhole, checkedLines = 1 << 20, 256
	// checkedNames and checkedRanges are how many names and files of a directory are checked.
	checkedNames, checkedRanges = 1024, 16
	// longestLine is more than twice the length of a hash with its count.
	longestLine = 256
)

var (
	rangeName = regexp.MustCompile(`^[0-9A-F]{5}(\.txt)?$`)
	hexDigits = regexp.MustCompile(`^[0-9A-F]+$`)
)

// Check returns the reason why the list can't be searched: its format or its order differs
// from Have I Been Pwned. The error completes a sentence about the list.
func (b *Breaches) Check() error {
	info, err := os.Stat(b.Path)
	if err != nil {
		return fmt.Errorf("is not readable: %w", err)
	}
	if !info.IsDir() {
		return checkFile(b.Path, hashDigits)
	}
	dir, err := os.Open(b.Path)
	if err != nil {
		return err
	}
	names, err := dir.Readdirnames(checkedNames)
	if errors.Is(err, io.EOF) {
		err = nil // the directory is empty
	}
	if err := errors.Join(err, dir.Close()); err != nil {
		return err
	}
	checked := 0
	for _, name := range names {
		if !rangeName.MatchString(name) || checked == checkedRanges {
			continue
		}
		checked++
		if err := checkFile(filepath.Join(b.Path, name), hashDigits-prefixSize); err != nil {
			return fmt.Errorf("contains %s, which %w", name, err)
		}
	}
	if checked == 0 {
		return errors.New("contains no files with the names of ranges, such as 0018A or 0018A.txt")
	}
	return nil
}

// checkFile checks that the lines of a file begin with a number of digits, and are sorted.
func checkFile(path string, digits int) (err error) {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	size, step := info.Size(), int64(0)
	if size > checkedWhole {
		step = size / checkedLines
	}
	var last []byte
	blank := false
	for at := int64(0); at < size; {
		line, start, err := lineFrom(f, at, min(size, at+longestLine))
		if err != nil {
			return err
		}
		if start == size {
			break // the last line began before
		}
		at = max(start+int64(len(line)), at+step)
		hash := hashOf(line)
		switch {
		case len(line) > 0 && len(bytes.TrimSpace(line)) == 0:
			blank = true // allowed at the end
			continue
		case len(hash) != digits || !hexDigits.Match(hash):
			return notHash(line, start, digits)
		case blank:
			return fmt.Errorf("has a blank line before byte %d", start)
		case bytes.Compare(hash, last) < 0:
			return fmt.Errorf("is not sorted by hash: the line at byte %d belongs before an earlier one", start)
		}
		last = hash
	}
	if last == nil {
		return errors.New("is empty")
	}
	return nil
}

// notHash returns the reason why a line is invalid. It does not quote the line, which may be
// a password.
func notHash(line []byte, start int64, digits int) error {
	if _, err := textfile.Decode(line); err != nil && start == 0 {
		return err
	}
	if hash := hashOf(line); len(hash) == ntlmDigits && hexDigits.Match(hash) {
		return errors.New("contains NTLM hashes, not SHA-1 hashes")
	}
	return fmt.Errorf("does not begin each line with %d digits of a SHA-1 hash: see byte %d", digits, start)
}
