//go:build e2e

package acceptance_test

import (
	"context"
	"errors"
	"flag"
	"iter"
	"net/http"
	"path/filepath"
	"testing"
	"time"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/jepsen/lan"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/loopback"
	"github.com/weir-store/weir/tests/loopback/weirclient"
)

var cutStream = flag.Bool("cut-stream", false, "cut off a node that serves a stream; needs network namespaces and 15 s")

// follower reads the events of objects, at first from the first node, and creates objects on the others.
type follower struct {
	next   func() (client.Message[events.Event], error, bool)
	writer *client.Client
}

func newFollower(t *testing.T, nodes []string, token string, transport http.RoundTripper) *follower {
	t.Helper()
	reader, err := weirclient.New(nodes, token, client.RoundTripper(transport))
	writer, other := weirclient.New(nodes[1:], token, client.RoundTripper(transport), client.Attempts(100), client.AttemptTimeout(3*time.Second))
	if err := errors.Join(err, other); err != nil {
		t.Fatal(err)
	}
	f := &follower{writer: writer}
	first := f.create(t)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	var stop func()
	f.next, stop = iter.Pull2(client.Follow(ctx, reader, events.Stream, events.StreamInput{Filter: events.Filter{Type: "object.*", Since: first.CreatedAt}}))
	t.Cleanup(func() { cancel(); stop(); reader.Close(); writer.Close() })
	f.expect(t, first)
	return f
}

func (f *follower) create(t *testing.T) objects.Object {
	t.Helper()
	o, err := objects.Create.Call(t.Context(), f.writer, objects.CreateInput{Type: "note", Data: op.JSON("{}")})
	if err != nil {
		t.Fatal(err)
	}
	return o
}

func (f *follower) expect(t *testing.T, created ...objects.Object) {
	t.Helper()
	for _, o := range created {
		if m, err, _ := f.next(); err != nil || m.Item.TargetID != o.ID {
			t.Fatalf("got %+v and %v, want the event of %s", m, err, o.ID)
		}
	}
}

func TestStreamResumesOnAnotherNode(t *testing.T) {
	if ranInChild(t) {
		return
	}
	f := newFollower(t, cluster.Nodes(), newcomer(t, "alice").token, loopback.Transport(nil))
	before := f.create(t)
	if err := cluster.Kill(0); err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := errors.Join(cluster.Start(0), cluster.Ready(t.Context(), 0)); err != nil {
			t.Error(err)
		}
	}()
	f.expect(t, before, f.create(t), f.create(t))
	f.expect(t, f.create(t))
}

func TestStreamEndsWithItsKey(t *testing.T) {
	shareCluster(t)
	alice := newcomer(t, "alice")
	token := alice.must(t, "POST", "/v1/principals/"+alice.id+"/keys", object{"name": "stream"})["token"].(string)
	key, _ := urn.ParseToken(token)
	f := newFollower(t, cluster.Nodes(), token, loopback.Transport(nil))
	if a := alice.at(t, 1, "DELETE", "/v1/keys/"+string(key.KeyID), nil); a.status > 299 {
		t.Fatal(a)
	}
	revoked := time.Now()
	alice.note(t, object{})
	if m, err, _ := f.next(); !fault.Is(err, fault.APIKeyInvalid) {
		t.Errorf("got %+v and %v after the revocation", m, err)
	}
	t.Log("ended after", time.Since(revoked))
}

func TestStreamLeavesANodeThatIsCutOff(t *testing.T) {
	if !*cutStream {
		t.Skip("runs with -cut-stream")
	}
	nodes, err := nemesis.Launch(t.Context(), nemesis.Options{Binary: filepath.Join(dir, "weir"), Dir: t.TempDir(), Nodes: 3, Network: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = nodes.Close() })
	f := newFollower(t, nodes.Nodes(), nodes.Root, nodes.Means().Transport)
	for _, path := range [][2]int{{0, 1}, {1, 0}, {0, 2}, {2, 0}} {
		if err := nodes.Means().Cut(path[0], path[1], lan.Path{Cut: true}); err != nil {
			t.Fatal(err)
		}
	}
	cut := time.Now()
	first, second := f.create(t), f.create(t)
	t.Log("created after", time.Since(cut))
	f.expect(t, first, second)
	t.Log("resumed after", time.Since(cut))
}
