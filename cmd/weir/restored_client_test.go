//go:build e2e

package main

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/loopback"
	"github.com/weir-store/weir/tests/loopback/weirclient"
	"github.com/weir-store/weir/transport/wire"
)

// currentServer sends requests to wherever the store is now, as a name in DNS does.
type currentServer struct{ url string }

func (m *currentServer) RoundTrip(r *http.Request) (*http.Response, error) {
	u, err := url.Parse(m.url)
	if err != nil {
		return nil, err
	}
	r.URL.Host = u.Host
	return loopback.Client.Transport.RoundTrip(r)
}

// staleClient is a client that goes on over a restore, with what it read before.
type staleClient struct {
	*client.Client
	server *currentServer
	note   objects.Object
	read   uint64
	// cursor is the cursor of the last event of the note.
	cursor op.Cursor
}

// newStaleClient reads a note in a state that the restore will lose.
func newStaleClient(t *testing.T, url, token, note string) *staleClient {
	t.Helper()
	b := &staleClient{server: &currentServer{url}}
	var err error
	if b.Client, err = weirclient.New([]string{"http://store"}, token, client.RoundTripper(b.server), client.ReadYourWrites()); err != nil {
		t.Fatal(err)
	}
	if b.note, err = objects.Get.Call(t.Context(), b, objects.GetInput{ID: urn.ID(note)}); err != nil {
		t.Fatal(err)
	}
	b.read = b.Revision()
	messages := b.events(t)
	b.cursor = messages[len(messages)-1].Cursor
	return b
}

// events returns the events of the note from the cursor until now.
func (b *staleClient) events(t *testing.T) (all []client.Message[events.Event]) {
	t.Helper()
	filter := events.Filter{TargetID: b.note.ID, Since: b.note.CreatedAt, Until: state.Time(time.Now().UnixMicro())}
	for m, err := range client.Follow(t.Context(), b, events.Stream, events.StreamInput{Filter: filter, Cursor: b.cursor}) {
		all = append(all, m)
		if err != nil {
			t.Fatal(err)
		}
	}
	return all
}

// checkRestored uses the restored store, in which the version that was read is of other content.
func (b *staleClient) checkRestored(t *testing.T, url string) {
	t.Helper()
	b.server.url = url
	now, err := objects.Get.Call(t.Context(), b, objects.GetInput{ID: b.note.ID}) // waits for the revision that was read
	if err != nil || now.Version != b.note.Version || b.Revision() < b.read+1<<32 {
		t.Fatalf("version %d at revision %d after %d: %v", now.Version, b.Revision(), b.read, err)
	}
	change := objects.UpdateInput{ID: b.note.ID, Data: op.JSON(`{"n":6}`), Version: b.note.Version}
	if _, err = objects.Update.Call(t.Context(), b, change); !fault.Is(err, fault.VersionConflict) {
		t.Errorf("a version of lost content overwrites another: %v", err)
	}
	if f, ok := fault.Of(err); ok && f.Status() != http.StatusPreconditionFailed {
		t.Errorf("it is refused with %d", f.Status())
	}
	if _, err = objects.Update.Call(t.Context(), b, change); err != nil {
		t.Errorf("after reading again: %v", err)
	}
	got := b.events(t)
	if len(got) != 3 || got[0].Gap == nil || got[0].Gap.Reason != "restored" || got[1].Item.Version != now.Version || got[2].Item.Version != now.Version+1 {
		t.Errorf("got %+v, want a gap and the two updates after the restore", got)
	}
}

// checkRestoredTag changes a note in a restored store with the tag that a get returns.
func checkRestoredTag(t *testing.T, admin *program, url, token, note string) {
	t.Helper()
	c, err := weirclient.New([]string{url}, token)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()

	input := op.JSON(`{"id":"` + note + `"}`)
	reply, err := c.Run(t.Context(), &op.Call{Op: objects.Get.Name, Operation: objects.Get.Operation, Input: input})
	if err != nil || reply.Restore == 0 {
		t.Fatalf("object.get returned %+v and %v, want a tag that names the restore", reply, err)
	}

	other := reply.Tag()
	other.Restore++
	refused := admin.run("", "object", "patch", note, "--patch", "{}", "--if-match", wire.FormatTag(other))
	if !strings.Contains(refused.err, "restored from a backup") {
		t.Errorf("weir object patch with the tag of another restore: got %+v, want a refusal", refused)
	}

	admin.ok("object", "patch", note, "--patch", "{}", "--if-match", wire.FormatTag(reply.Tag()))
}
