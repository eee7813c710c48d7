package trust

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/weir-store/weir/internal/atomicfile"
	"github.com/weir-store/weir/internal/textfile"
)

// minKey is the least length of a cluster key in bytes.
const minKey = 32

// assignment matches a key behind a name, as in files of variables.
var assignment = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_.-]*[=:]["']?[A-Za-z0-9+/_-]{32,}=*["']?$`)
})

// ParseKeys reads the file of the cluster keys: one to a line, without the spaces
// around it. Empty lines and lines that begin with # are skipped. Errors contain the
// line and the reason, never the content.
func ParseKeys(file []byte) (Keys, error) {
	text, err := textfile.Decode(file)
	if err != nil {
		return Keys{}, fmt.Errorf("trust: the file %w", err)
	}
	var k Keys
	number := 0
	for line := range strings.Lines(text) {
		number++
		secret := strings.TrimSpace(line)
		if strings.Contains(secret, "\r") {
			return Keys{}, fmt.Errorf("trust: line %d has a line end that is neither LF nor CRLF; save the file with LF", number)
		}
		if secret == "" || secret[0] == '#' {
			continue
		}
		if problem := checkKey(secret); problem != "" {
			return Keys{}, fmt.Errorf("trust: the cluster key in line %d %s", number, problem)
		}
		k.secrets = append(k.secrets, []byte(secret))
	}
	if len(k.secrets) == 0 {
		return Keys{}, ErrNoKey
	}
	return k, nil
}

// checkKey returns what is wrong with a cluster key; empty if nothing is.
func checkKey(secret string) string {
	const quotes = "\"'`"
	switch {
	case strings.ContainsAny(secret[:1]+secret[len(secret)-1:], quotes):
		return "is in quotes; remove them"
	case assignment().MatchString(secret):
		return "has a name in front; remove it"
	case strings.ContainsAny(secret, " \t"):
		return "contains white space; write only the key, and comments on lines of their own that begin with #"
	case strings.ContainsFunc(secret, func(r rune) bool { return r <= ' ' || r > '~' }):
		return "contains a character that is not printable ASCII; write the key again"
	case len(secret) < minKey:
		return fmt.Sprintf("is shorter than %d bytes", minKey)
	}
	return ""
}

// ReadKeys reads the file of the cluster keys as ParseKeys does. With former it also accepts
// lines that ParseKeys skips or rejects, for a node that may use them: earlier versions took
// every line of 32 bytes or more for a key. The keys keep the order of the file, which other nodes
// follow, except for comments: they come last, so that the node uses a key that is meant as
// one, and new nodes, which never accept comments, can join. The misread error contains such
// lines; it is nil if there are none.
func ReadKeys(file []byte, former bool) (k Keys, misread, err error) {
	k, err = ParseKeys(file)
	if !former {
		return k, nil, err
	}
	var keys, comments [][]byte
	var numbers []string
	number := 0
	for line := range bytes.Lines(file) {
		number++
		secret := bytes.TrimSpace(line)
		if len(secret) == 0 || len(secret) < minKey && secret[0] == '#' {
			continue
		}
		if len(secret) < minKey {
			return k, nil, err // earlier versions rejected the file
		}
		if secret[0] == '#' || checkKey(string(secret)) != "" {
			numbers = append(numbers, strconv.Itoa(number))
		}
		if isComment(secret) {
			comments = append(comments, bytes.Clone(secret))
		} else {
			keys = append(keys, bytes.Clone(secret))
		}
	}
	if len(numbers) == 0 {
		return k, nil, err
	}
	misread = fmt.Errorf("trust: line %s is not a cluster key, but was used as one by earlier versions", strings.Join(numbers, ", "))
	return Keys{slices.Concat(keys, comments)}, misread, nil
}

// isComment reports whether a line is a comment. A word of 32 bytes that begins with # is more
// likely a random key.
func isComment(line []byte) bool {
	line = bytes.TrimPrefix(line, []byte("\uFEFF"))
	return bytes.HasPrefix(line, []byte("#")) && bytes.ContainsAny(line, " \t")
}

// Secrets returns the keys as they stand in the file, the active one first.
func (k Keys) Secrets() [][]byte { return k.secrets }

// strictFile marks the data directory of a node that needs no former keys; see ReadKeys.
const strictFile = "cluster-key.strict"

// HasStrictKeys reports whether a data directory is marked by KeepStrictKeys.
func HasStrictKeys(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, strictFile))
	return err == nil
}

// KeepStrictKeys marks the data directory of a node that needs no former keys: from
// then on, a comment in the file of its cluster keys never becomes a key.
func KeepStrictKeys(dir string) error {
	if HasStrictKeys(dir) {
		return nil
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("trust: make the data directory: %w", err)
	}
	if err := atomicfile.Write(filepath.Join(dir, strictFile), nil, 0o600); err != nil {
		return fmt.Errorf("trust: record how cluster keys are read: %w", err)
	}
	return nil
}
