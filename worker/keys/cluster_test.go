package keys_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"testing"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/tests/testkit"
	keytasks "github.com/weir-store/weir/worker/keys"
)

var errInjected = errors.New("injected failure")

// cluster is several nodes with their own keyrings and gateways over one log.
type cluster struct {
	*testkit.Solo
	t     *testing.T
	nodes map[string]*keysNode
	// fails reports whether the next write of a keyring or call of an internal command fails.
	fails func() bool
	// values has the values of the secrets by ID.
	values map[urn.ID]string
	reader string
	joined int
	script *testkit.Script // nil below the newest level
}

// newCluster returns three nodes whose cluster has just been raised to the level of epochs.
func newCluster(t *testing.T) *cluster {
	t.Helper()
	c := clusterOver(t, testkit.At(t, feature.EpochKeys.Level()-1), keyring.Generate())
	raise := system.RaiseLevelInput{Level: feature.EpochKeys.Level()}
	if _, err := system.RaiseLevel.Call(t.Context(), c.Admin(), raise); err != nil {
		t.Fatal(err)
	}
	return c
}

func clusterOver(t *testing.T, solo *testkit.Solo, ring *keyring.Keyring) *cluster {
	t.Helper()
	c := &cluster{Solo: solo, t: t, nodes: map[string]*keysNode{}, fails: func() bool { return false }, values: map[urn.ID]string{}}
	for range 3 {
		c.join(ring)
	}
	c.reader = c.Token("reader")
	return c
}

func (c *cluster) join(ring *keyring.Keyring) *keysNode {
	c.joined++
	n := &keysNode{cluster: c, server: fmt.Sprintf("n%d.0a", c.joined), ring: ring}
	c.nodes[n.server] = n
	n.start()
	return n
}

func (c *cluster) members() []string { return slices.Sorted(maps.Keys(c.nodes)) }

func (c *cluster) node(i int) *keysNode { return c.nodes[c.members()[i]] }

func (c *cluster) status() keys.KeyringStatus {
	c.t.Helper()
	s, err := keys.Status.Call(c.t.Context(), c.node(0).as(c.Root), op.Nothing{})
	if err != nil {
		c.t.Fatal(err)
	}
	return s
}

func (c *cluster) epochs() (e *keys.Epochs) {
	c.t.Helper()
	if err := c.Look(func(v state.View) error { e = keys.Load(v); return nil }); err != nil {
		c.t.Fatal(err)
	}
	return e
}

func (c *cluster) rotate() error {
	_, err := keys.Rotate.Call(c.t.Context(), c.Admin(), keys.RotateInput{WithoutBackupKeys: true})
	return err
}

// settle lets a leader and all running nodes work until nothing is left that they can do.
func (c *cluster) settle(leader *keysNode) {
	c.t.Helper()
	for before := -1; before != c.Length(); {
		before = c.Length()
		for _, server := range c.members() {
			if n := c.nodes[server]; !n.down {
				if err := errors.Join(n.member.Sync(c.t.Context()), n.member.Rewrite(c.t.Context())); err != nil {
					c.t.Fatalf("%s: %v", server, err)
				}
			}
		}
		if _, err := leader.rotator.Step(c.t.Context()); err != nil {
			c.t.Fatal(err)
		}
	}
}

// create stores a secret of an owner through a node, and grants it to the reader.
func (c *cluster) create(n *keysNode, owner string) {
	c.t.Helper()
	name := fmt.Sprintf("s%d", len(c.values))
	s, err := secrets.Create.Call(c.t.Context(), n.as(owner), secrets.CreateInput{Name: name, Value: "v-" + name})
	if err == nil {
		_, err = secrets.Grant.Call(c.t.Context(), n.as(owner), secrets.GrantInput{Input: secrets.Input{ID: s.ID}, HolderID: "reader"})
	}
	if err != nil {
		c.t.Fatalf("create on %s: %v", n.server, err)
	}
	c.values[s.ID] = "v-" + name
}

// resolveAll fails the test unless a node opens all secrets without its cache.
func (c *cluster) resolveAll(n *keysNode) {
	c.t.Helper()
	n.openGateway()
	for id, want := range c.values {
		if got, err := secrets.Resolve.Call(c.t.Context(), n.as(c.reader), secrets.ResolveInput{SecretID: id}); err != nil || got.Value != want {
			c.t.Fatalf("resolve on %s: %q, %v; want %q", n.server, got.Value, err, want)
		}
	}
}

// keysNode is a member. Only its keyring survives a restart.
type keysNode struct {
	cluster *cluster
	server  string
	down    bool
	ring    *keyring.Keyring
	wrapped []keyring.WrapperStatus
	files   files

	gateway *gateway.Gateway
	member  *keytasks.Member
	rotator *keytasks.Rotator
}

func (n *keysNode) start() {
	n.down = false
	n.openGateway()
	n.member = keytasks.NewMember(keytasks.Config{Store: flakyStore{n.gateway, n.cluster}, Keyring: n, Cluster: n, Files: &n.files, Log: slog.New(slog.DiscardHandler)})
	n.rotator = keytasks.NewRotator(n.member)
}

func (n *keysNode) openGateway() {
	config := n.cluster.Config
	config.Keys, config.Members, config.Random = n, n.cluster.members, testkit.NewRandom(uint64(n.cluster.Length()<<8+n.cluster.joined))
	n.gateway = gateway.New(config)
	n.cluster.t.Cleanup(n.gateway.Close)
}

func (n *keysNode) as(token string) op.Runner { return bearer{n.gateway, token} }

func (n *keysNode) Derive(label string) ([]byte, error)   { return n.ring.Derive(label) }
func (n *keysNode) EpochKey(number uint64) ([]byte, bool) { return n.ring.EpochKey(number) }
func (n *keysNode) Keyring() (*keyring.Keyring, error)    { return n.ring, nil }
func (n *keysNode) Wrappers() []keyring.WrapperStatus     { return n.wrapped }
func (n *keysNode) Servers() (string, []string)           { return n.server, n.cluster.members() }

func (n *keysNode) Update(change func(*keyring.Keyring) (*keyring.Keyring, error)) error {
	if n.cluster.fails() {
		return errInjected
	}
	next, err := change(n.ring)
	if err == nil {
		n.ring = next
	}
	return err
}

func (n *keysNode) Fetch(_ context.Context, server string) ([]byte, error) {
	if other := n.cluster.nodes[server]; !other.down {
		return other.ring.Encode(), nil
	}
	return nil, errInjected
}

type bearer struct {
	op.Runner
	token string
}

func (b bearer) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	call.Token = b.token
	return b.Runner.Run(ctx, call)
}

// flakyStore loses internal commands, or their replies.
type flakyStore struct {
	*gateway.Gateway
	cluster *cluster
}

func (s flakyStore) System() op.Runner { return s }

func (s flakyStore) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	if s.cluster.fails() {
		return nil, errInjected
	}
	reply, err := s.Gateway.System().Run(ctx, call)
	if s.cluster.fails() {
		return nil, errInjected
	}
	return reply, err
}
