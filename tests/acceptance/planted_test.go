package acceptance_test

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// planted contains the secrets of the whole test run: everything in secret members of requests
// and responses.
var planted = newSecrets()

// secrets searches large data for many texts efficiently.
type secrets struct {
	mu sync.RWMutex // guards what follows
	// kinds maps a secret to its kind.
	kinds map[string]string
	// by groups the secrets by their first bytes; first reports whether any secret begins with
	// two bytes.
	by    map[string][]string
	first [1 << 16]bool
}

func newSecrets() *secrets { return &secrets{by: map[string][]string{}, kinds: map[string]string{}} }

// beginning is the number of bytes by which secrets are grouped.
const beginning = 8

var (
	// memberOf matches a secret in JSON by the name of its member.
	memberOf = regexp.MustCompile(`"(\w*token|secret|client_secret|\w*password)" ?: ?"([^"\\]{12,})"`)
	// secretID matches the ID of a secret, which a plugin stores under a name such as token.
	secretID = regexp.MustCompile(`^sec_[0-9a-f]{32}$`)
	// recovery matches recovery codes.
	recovery = regexp.MustCompile(`"recovery_codes":\[([^\]]*)\]`)
	// hexadecimal matches a secret that consists of hexadecimal digits, perhaps after a word.
	hexadecimal = regexp.MustCompile(`^[a-z]*?-?([0-9a-f]{32,})$`)
	// identified matches a secret after its id, which is not secret.
	identified = regexp.MustCompile(`^(?:[a-z]+_)?[0-9a-f]{32}[_.](.+)$`)
)

// add adds a secret.
func (s *secrets) add(kind, secret string) {
	if m := identified.FindStringSubmatch(secret); m != nil {
		secret = m[1]
	}
	if encoded, ok := strings.CutPrefix(secret, "whsec_"); ok {
		key, _ := base64.StdEncoding.DecodeString(encoded) // a malformed one has no key
		s.add(kind, string(key))
		secret = encoded
	}
	if m := hexadecimal.FindStringSubmatch(secret); m != nil { // tables would have its bytes, from either of its first two digits
		for start := range 2 {
			packed, _ := hex.DecodeString(m[1][start : start+30]) // the expression has checked the digits
			s.addText(kind, string(packed))
		}
	}
	s.addText(kind, secret)
}

func (s *secrets) addText(kind, secret string) {
	if len(secret) < beginning {
		return
	}
	s.mu.RLock()
	known := s.kinds[secret] != ""
	s.mu.RUnlock()
	if known {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.kinds[secret] = kind
	s.by[secret[:beginning]] = append(s.by[secret[:beginning]], secret)
	s.first[int(secret[0])<<8|int(secret[1])] = true
}

// sent adds the secrets in a request.
func (s *secrets) sent(r *http.Request) {
	s.add("key of a caller", strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "))
	if key := strings.Trim(r.Header.Get("Idempotency-Key"), `"`); len(key) >= 32 { // shorter ones open nothing
		s.add("Idempotency-Key", key)
	}
	if r.GetBody == nil {
		return
	}
	if body, err := r.GetBody(); err == nil {
		raw, _ := io.ReadAll(io.LimitReader(body, 1<<16)) // from memory
		s.said(r, raw)
	}
}

// said adds the secrets in a body. The data of objects is ignored.
func (s *secrets) said(r *http.Request, body []byte) {
	if strings.HasPrefix(r.URL.Path, "/v1/objects") || r.URL.Path == "/v1/batch" || len(body) > 1<<16 {
		return
	}
	for _, m := range memberOf.FindAllSubmatch(body, -1) {
		if !secretID.Match(m[2]) {
			s.add(string(m[1])+" of "+r.URL.Path, string(m[2]))
		}
	}
	if m := recovery.FindSubmatch(body); m != nil {
		for code := range strings.SplitSeq(string(m[1]), ",") {
			s.add("recovery code", strings.Trim(code, `" `))
		}
	}
}

// in returns the secrets in a text.
func (s *secrets) in(text []byte) (found []string) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for i := 0; i+beginning <= len(text); i++ {
		if !s.first[int(text[i])<<8|int(text[i+1])] {
			continue
		}
		for _, secret := range s.by[string(text[i:i+beginning])] {
			if bytes.HasPrefix(text[i:], []byte(secret)) && !slices.Contains(found, s.kinds[secret]) {
				found = append(found, s.kinds[secret])
			}
		}
	}
	return found
}

// search checks all files that nodes and program have written in a directory, except for the
// program itself and key files.
func (s *secrets) search(dir string) error {
	s.mu.RLock()
	planted, kinds := len(s.kinds), map[string]bool{}
	for _, kind := range s.kinds {
		kinds[strings.SplitN(kind, " of /", 2)[0]] = true
	}
	s.mu.RUnlock()
	var errs []error
	files := 0
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() || slices.Contains([]string{"weir", "issuer", "cluster.key", "root.key", "host.key"}, d.Name()) {
			return err
		}
		content, err := readSparse(path)
		files++
		if found := s.in(content); len(found) > 0 {
			errs = append(errs, fmt.Errorf("%s holds %s", path, strings.Join(found, ", ")))
		}
		return err
	})
	fmt.Printf("%d files hold none of %d secrets: %s\n", files-len(errs), planted, strings.Join(slices.Sorted(maps.Keys(kinds)), ", "))
	return errors.Join(append(errs, err)...)
}

// readSparse reads a file, and shortens each long run of zeros to at least one block. Most bytes in the files of a killed node are zeros.
func readSparse(path string) (content []byte, err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // it was only read
	block, zeros := make([]byte, 1<<16), make([]byte, 1<<16)
	for afterZeros := false; ; {
		n, err := f.Read(block)
		if errors.Is(err, io.EOF) {
			return content, nil
		} else if err != nil {
			return content, err
		}
		empty := bytes.Equal(block[:n], zeros)
		if !empty || !afterZeros {
			content = append(content, block[:n]...)
		}
		afterZeros = empty
	}
}
