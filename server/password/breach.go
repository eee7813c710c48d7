package password

import (
	"bufio"
	"bytes"
	"crypto/sha1" // the lists of breached passwords use SHA-1
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
)

// Breaches is a list of breached passwords in the format of Have I Been Pwned: one sorted
// file of lines HASH:COUNT, or a directory of files that are named by the first five digits
// and have the remaining ones. It is searched on disk.
type Breaches struct {
	// Path is the file or the directory.
	Path string
	// Closed rejects all passwords while the list can't be read. Otherwise they pass, with a
	// warning in the log.
	Closed bool
	Log    *slog.Logger
}

// prefixSize is the number of digits in the name of a file in the directory.
const prefixSize = 5

// Has reports whether a password is in the list.
func (b *Breaches) Has(password string) bool {
	if b == nil {
		return false
	}
	sum := sha1.Sum([]byte(password))
	found, err := b.search(bytes.ToUpper(hex.AppendEncode(nil, sum[:])))
	if err != nil {
		b.Log.Warn("failed to read the list of breached passwords", "breach_check", "skipped", "refused", b.Closed, "error", err)
		return b.Closed
	}
	return found
}

func (b *Breaches) search(hash []byte) (found bool, err error) {
	info, err := os.Stat(b.Path)
	if err != nil {
		return false, fmt.Errorf("password: %w", err)
	}
	path := b.Path
	if info.IsDir() {
		path, hash = filepath.Join(path, string(hash[:prefixSize])), hash[prefixSize:]
		if _, err := os.Stat(path); errors.Is(err, os.ErrNotExist) {
			path += ".txt"
		}
	}
	f, err := os.Open(path)
	if err != nil {
		return false, fmt.Errorf("password: %w", err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	if info, err = f.Stat(); err != nil {
		return false, fmt.Errorf("password: %w", err)
	}
	return searchLines(f, info.Size(), hash)
}

// searchLines reports whether one of the sorted lines begins with a hash. It is a binary
// search over byte offsets; each half begins with its first complete line.
func searchLines(f io.ReaderAt, size int64, hash []byte) (bool, error) {
	low, high := int64(0), size
	for low < high {
		middle := low + (high-low)/2
		line, start, err := lineFrom(f, middle, size)
		if err != nil {
			return false, err
		}
		if start >= high {
			// The last line of this range began before its middle.
			high = middle
			continue
		}
		switch c := bytes.Compare(hashOf(line), hash); {
		case c == 0:
			return true, nil
		case c < 0 && len(bytes.TrimSpace(line)) > 0: // blank lines are at the end
			low = start + int64(len(line))
		default:
			high = middle
		}
	}
	return false, nil
}

// hashOf returns the digits at the beginning of a line, in upper case.
func hashOf(line []byte) []byte {
	digits, _, _ := bytes.Cut(bytes.TrimRight(line, "\r\n"), []byte(":"))
	return bytes.ToUpper(bytes.TrimPrefix(digits, []byte("\uFEFF")))
}

// lineFrom returns the first line that begins at an offset or after it.
func lineFrom(f io.ReaderAt, offset, size int64) (line []byte, start int64, err error) {
	skip := offset > 0
	if skip {
		offset-- // a line may begin right here
	}
	r := bufio.NewReaderSize(io.NewSectionReader(f, offset, size-offset), 128)
	if skip {
		passed, err := r.ReadBytes('\n')
		offset += int64(len(passed))
		if errors.Is(err, io.EOF) {
			return nil, size, nil
		} else if err != nil {
			return nil, 0, fmt.Errorf("password: %w", err)
		}
	}
	line, err = r.ReadBytes('\n')
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, 0, fmt.Errorf("password: %w", err)
	}
	return line, offset, nil
}
