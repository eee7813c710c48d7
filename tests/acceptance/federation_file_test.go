//go:build e2e

package acceptance_test

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/loopback"
)

// seal turns on the sealing of content, which purges and erasures need.
func (s *side) seal(tb testing.TB) {
	tb.Helper()
	s.root().must(tb, "PATCH", "/v1/cluster/limits", object{"seal_content": true, "keyring_copied": true})
}

// stream sends a request to the first node, and copies a successful response to out. Unlike send, it has no time limit
// and keeps no body in memory.
func (c account) stream(t *testing.T, method, path string, in io.Reader, out io.Writer) error {
	t.Helper()

	r, err := http.NewRequestWithContext(t.Context(), method, c.side.Nodes()[0]+path, in)
	succeeds(t, err)
	r.Header.Set("Authorization", "Bearer "+c.token)

	client := loopback.NewClient(loopback.Transport(nil))
	defer client.CloseIdleConnections()

	response, err := client.Do(r)
	if err != nil {
		return err
	}

	if response.StatusCode/100 != 2 {
		problem, err := io.ReadAll(response.Body)

		return errors.Join(fmt.Errorf("%s %s: %s", method, path, problem), err, response.Body.Close())
	}

	_, err = io.Copy(out, response.Body)

	return errors.Join(err, response.Body.Close())
}

// putFile uploads a file of an own object.
func (p *party) putFile(t *testing.T, id, key, content string) {
	t.Helper()
	succeeds(t, p.stream(t, "PUT", "/v1/objects/"+id+"/files/"+key, strings.NewReader(content), io.Discard))
}

// purge deletes an own object, and purges it.
func (p *party) purge(t *testing.T, id string) {
	t.Helper()
	p.must(t, "DELETE", "/v1/objects/"+id, nil)
	p.must(t, "POST", "/v1/objects/"+id+"/purge", nil)
}

// fileDigests downloads all files of the copy at a route, and returns the digests of their bytes by key.
func (p *party) fileDigests(t *testing.T, path string) (map[string]string, error) {
	t.Helper()

	digests := map[string]string{}
	for _, file := range p.reader.all(t, path+"/files?") {
		key := fmt.Sprint(field(file, "data.key"))
		sum := sha256.New()
		if err := p.reader.stream(t, "GET", path+"/files/"+key, nil, sum); err != nil {
			return nil, err
		}

		digests[key] = hex.EncodeToString(sum.Sum(nil))
	}

	return digests, nil
}

// holdsFiles waits until the copy of an object has exactly the given files.
func (p *party) holdsFiles(t *testing.T, origin string, files map[string]string) {
	t.Helper()

	path := p.receives(t, origin)
	want := map[string]string{}
	for key, content := range files {
		want[key] = fmt.Sprintf("%x", sha256.Sum256([]byte(content)))
	}

	settle(t, func() string {
		if got, err := p.fileDigests(t, path); err != nil || !maps.Equal(got, want) {
			return fmt.Sprintf("%s has the files %v (%v), want %v", p.name, got, err, want)
		}

		return ""
	})
}

// sent waits until the newest item that the party has sent about an object has the wanted members.
func (p *party) sent(t *testing.T, id string, want object) {
	t.Helper()

	settle(t, func() string {
		items := p.all(t, p.path+"/traffic?direction=sent&object_id="+id)
		if len(items) == 0 {
			return fmt.Sprintf("%s has sent no item about %s", p.name, id)
		}

		return difference(items[0], want)
	})
}

// numbered returns content of a size in which no two chunks are equal.
func numbered(size int) string {
	var b strings.Builder
	for i := 0; b.Len() < size; i++ {
		fmt.Fprintf(&b, "%d,", i)
	}

	return b.String()[:size]
}
