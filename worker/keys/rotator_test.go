package keys_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/server/seal"
)

func (c *cluster) expect(state string, epoch uint64, waitingFor ...string) {
	c.t.Helper()
	if s := c.status(); s.State != state || s.Epoch != epoch || !slices.Equal(s.WaitingFor, waitingFor) {
		c.t.Fatalf("the status is %+v, want %s at epoch %d, waiting for %v", s, state, epoch, waitingFor)
	}
}

func (c *cluster) mustRotate() {
	c.t.Helper()
	if err := c.rotate(); err != nil {
		c.t.Fatal(err)
	}
}

func TestRotationWaitsForMembers(t *testing.T) {
	c := newCluster(t)
	a, b, away := c.node(0), c.node(1), c.node(2)
	c.settle(a)
	c.expect(keys.Idle, 1)
	c.create(b, c.Token("ann"))
	first := c.status().Fingerprint

	if _, err := keys.Rotate.Call(t.Context(), c.Admin(), keys.RotateInput{}); !fault.Is(err, fault.PreconditionFailed) {
		t.Errorf("a rotation without the confirmation: %v", err)
	}
	away.down = true
	c.mustRotate()
	c.settle(a)
	c.Clock.Advance(time.Hour)
	c.settle(a)
	c.expect(keys.Distributing, 1, "n3")
	if err := c.rotate(); !fault.Is(err, fault.InvalidTransition) {
		t.Errorf("a second rotation: %v", err)
	}

	a.down = true
	away.start()
	c.settle(b)
	c.expect(keys.Retiring, 2, "n1")
	a.start()
	if err := a.member.Check(); !fault.Is(err, fault.KeyringUnavailable) {
		t.Errorf("a node with two keys is ready before it has seen a confirmed state: %v", err)
	}
	c.settle(b)
	c.expect(keys.Idle, 2)
	for _, n := range c.nodes {
		if s := c.status(); n.member.Check() != nil || !slices.Equal(n.ring.Epochs(), []uint64{2}) || n.ring.Fingerprint() != s.Fingerprint || s.Fingerprint == first {
			t.Errorf("%s has the epochs %v; status: %+v", n.server, n.ring.Epochs(), s)
		}
		c.resolveAll(n)
	}
}

func TestFirstEpochNeedsOnlyAMajority(t *testing.T) {
	c := newCluster(t)
	leader, second, third := c.node(0), c.node(1), c.node(2)
	second.down, third.down = true, true
	c.settle(leader)
	c.Clock.Advance(time.Minute)
	c.settle(leader)
	c.expect(keys.Distributing, 0, "n2", "n3")
	second.start()
	c.settle(leader)
	c.expect(keys.Idle, 1, "n3")
}

// A node with an old copy of the keyring, or with another key under the current number, is not ready
// and seals nothing until it has fetched the key.
func TestWrongKeyringIsRepaired(t *testing.T) {
	c := newCluster(t)
	leader, n, ann := c.node(0), c.node(1), c.Token("ann")
	c.settle(leader)
	old := n.ring
	c.mustRotate()
	c.settle(leader)
	c.create(leader, ann)
	other, err := n.ring.WithEpoch(2, keyring.NewKey())
	if err != nil {
		t.Fatal(err)
	}
	for _, ring := range []*keyring.Keyring{old, other} {
		n.ring = ring
		n.start()
		if err := n.member.Check(); !fault.Is(err, fault.KeyringUnavailable) {
			t.Errorf("ready with the epochs %v: %v", ring.Epochs(), err)
		}
		if _, err := secrets.Create.Call(t.Context(), n.as(c.Root), secrets.CreateInput{Name: "x", Value: "y"}); !fault.Is(err, fault.DependencyUnavailable) {
			t.Errorf("create without the key: %v", err)
		}
		c.settle(leader)
		if err := n.member.Check(); err != nil || n.ring.Fingerprint() != leader.ring.Fingerprint() {
			t.Fatalf("the node has the epochs %v: %v", n.ring.Epochs(), err)
		}
		c.resolveAll(n)
	}
}

// An external keyring is enough until the first rotation, even if no member has stored the epoch key.
func TestDerivedEpochKeyNeedsNoMember(t *testing.T) {
	c := newCluster(t)
	leader := c.node(0)
	external := leader.ring
	leader.member.FirstEpochKey = external.DerivedEpochKey
	c.settle(leader)
	c.create(leader, c.Root)
	for _, n := range c.nodes {
		n.ring = external
		n.start()
	}
	c.settle(leader)
	c.resolveAll(leader)
}

// After a restore without the epoch keys, old values are lost and new ones work. The keyring may be newer than the state.
func TestAbandonedEpoch(t *testing.T) {
	c := newCluster(t)
	n, ann := c.node(0), c.Token("ann")
	c.settle(n)
	c.create(n, ann)
	newer, err := n.ring.WithoutEpoch(1).WithEpoch(5, keyring.NewKey())
	if err != nil {
		t.Fatal(err)
	}
	c.System(keys.Abandon.Operation, op.Nothing{})
	clear(c.nodes)
	n = c.join(newer)
	c.settle(n)
	c.expect(keys.Idle, 6)
	for id := range c.values {
		if _, err := secrets.Resolve.Call(t.Context(), n.as(c.reader), secrets.ResolveInput{SecretID: id}); !fault.Is(err, fault.DependencyUnavailable) {
			t.Errorf("resolve of a lost value: %v", err)
		}
	}
	c.values = map[urn.ID]string{}
	if _, err := secrets.Create.Call(t.Context(), n.as(ann), secrets.CreateInput{Name: "same month", Value: "y"}); err != nil {
		t.Fatal(err)
	}
	c.create(n, c.Root)
	c.mustRotate()
	c.settle(n)
	c.expect(keys.Idle, 7)
	c.resolveAll(n)
}

func TestRewrapInBatches(t *testing.T) {
	c := newCluster(t)
	n := c.node(0)
	c.settle(n)
	for range keys.RewrapBatch { // one data key for each month
		c.Clock.Advance(31 * 24 * time.Hour)
		if _, err := secrets.Create.Call(t.Context(), n.as(c.Root), secrets.CreateInput{Name: c.Clock.Now().String(), Value: "v"}); err != nil {
			t.Fatal(err)
		}
	}
	c.mustRotate()
	c.fails = func() bool { return c.epochs().Previous.Number != 0 && c.epochs().Remaining < c.epochs().DataKeys }
	var err error
	for err == nil {
		for _, member := range c.nodes {
			err = errors.Join(err, member.member.Sync(t.Context()))
		}
		_, failed := n.rotator.Step(t.Context())
		err = errors.Join(err, failed)
	}
	if s := c.status(); !errors.Is(err, errInjected) || s.State != keys.Rewrapping || s.Progress != (keys.RotationProgress{DataKeys: keys.RewrapBatch + 1, Rewrapped: keys.RewrapBatch}) {
		t.Fatalf("after one batch: %+v, %v", s, err)
	}
	c.fails = func() bool { return false }
	c.settle(c.node(1))
	c.expect(keys.Idle, 2)
}

func TestMembersWithoutKMS(t *testing.T) {
	c := newCluster(t)
	c.node(0).wrapped = []keyring.WrapperStatus{{Name: "file:/k", Kind: "file"}, {Name: "transit:x", Kind: "transit"}}
	c.node(1).wrapped = []keyring.WrapperStatus{{Name: "file:/k", Kind: "file"}, {Name: "awskms:x", Kind: "awskms", Stale: true}}
	c.settle(c.node(0))
	var without []string
	if err := c.Look(func(v state.View) error { without = keys.WithoutKMS(v, c.members()); return nil }); err != nil {
		t.Fatal(err)
	}
	if s := c.status(); !slices.Equal(without, []string{"n2", "n3"}) || len(s.Wrappers) != 4 || !s.Wrappers[3].Outdated {
		t.Errorf("without a KMS: %v; wrappers: %+v", without, s.Wrappers)
	}
}

func TestOutdatedKeyVersions(t *testing.T) {
	c := newCluster(t)
	wrap := func(i int, version string, at int64, superseded bool) {
		stored := keyring.Copy{KeyVersion: version, WrappedAt: time.Unix(at, 0)}
		c.node(i).wrapped = []keyring.WrapperStatus{{Name: "transit:x", Kind: "transit", Copy: stored, Superseded: superseded}}
	}

	expect := func(want string) {
		t.Helper()
		c.settle(c.node(0))
		got := ""
		for _, w := range c.status().Wrappers {
			got += fmt.Sprintf("%s:%v ", w.KeyVersion, w.Outdated)
		}
		var without []string
		if err := c.Look(func(v state.View) error { without = keys.WithoutKMS(v, c.members()); return nil }); err != nil || got != want || without != nil {
			t.Errorf("got %q, want %q; without a KMS: %v, %v", got, want, without, err)
		}
	}

	for i := range 3 {
		wrap(i, "v1", int64(i), false)
	}

	expect(":false :false :false ")
	raise := system.RaiseLevelInput{Level: feature.KeyVersions.Level()}
	if _, err := system.RaiseLevel.Call(t.Context(), c.Admin(), raise); err != nil {
		t.Fatal(err)
	}

	expect("v1:false v1:false v1:false ")
	c.node(2).down = true
	wrap(1, "v1", 1, true)
	expect("v1:false v1:true v1:false ")
	wrap(0, "v2", 10, false)
	wrap(1, "v2", 11, false)
	expect("v2:false v2:false v1:true ")
}

// Any node acts as the leader at any time, and commands, replies and writes of keyrings get lost.
func TestRandomRotations(t *testing.T) {
	for seed := range uint64(6) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random, c := rand.New(rand.NewPCG(seed, 0)), newCluster(t)
			c.fails = func() bool { return random.IntN(8) == 0 }
			checks := map[uint64]string{}
			for range 500 {
				c.randomStep(random)
				c.checkNumbers(checks)
			}
			c.fails = func() bool { return false }
			for _, n := range c.nodes {
				n.start()
			}
			c.settle(c.node(0))
			s := c.status()
			if s.State != keys.Idle || s.Epoch < 3 || len(c.values) == 0 {
				t.Fatalf("status with %d secrets: %+v", len(c.values), s)
			}
			for _, n := range c.nodes {
				if !slices.Equal(n.ring.Epochs(), []uint64{s.Epoch}) {
					t.Errorf("%s has the epochs %v at epoch %d", n.server, n.ring.Epochs(), s.Epoch)
				}
				c.resolveAll(n)
			}
			c.Verify()
		})
	}
}

func (c *cluster) randomStep(random *rand.Rand) {
	c.t.Helper()
	n, ctx := c.node(random.IntN(len(c.nodes))), c.t.Context()
	ready := func() bool { return n.member.Check() == nil && c.epochs().Current.Number != 0 }
	// Errors are expected here; the test checks the state that results.
	switch choice := random.IntN(40); {
	case n.down:
		n.start()
	case choice < 20:
		_ = n.member.Sync(ctx)
	case choice < 29:
		_, _ = n.rotator.Step(ctx)
	case choice < 32:
		_ = c.rotate()
	case choice < 34 && ready():
		c.Clock.Advance(time.Duration(random.IntN(40*24)) * time.Hour)
		c.create(n, c.Root)
	case choice < 36 && ready():
		c.resolveAll(n)
	case choice < 39:
		n.down = true
	case ready(): // a node replaces another one
		c.join(n.ring)
		delete(c.nodes, c.members()[random.IntN(len(c.nodes))])
	}
}

// checkNumbers fails the test if two keys were ever stored under one number.
func (c *cluster) checkNumbers(checks map[uint64]string) {
	c.t.Helper()
	for _, n := range c.nodes {
		for _, number := range n.ring.Epochs() {
			secret, _ := n.ring.EpochKey(number)
			check := seal.NewEpochKey(number, secret).Check
			if earlier, ok := checks[number]; ok && earlier != check {
				c.t.Fatalf("%s has a second key for epoch %d", n.server, number)
			}
			checks[number] = check
		}
	}
}
