package keys_test

import (
	"context"
	"crypto/rand"
	"fmt"
	mathrand "math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/backups"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/server/seal"
	"github.com/weir-store/weir/tests/testkit"
)

// newestCluster returns a cluster at the newest feature level, with its first epoch.
func newestCluster(t *testing.T) *cluster {
	t.Helper()
	solo, script := testkit.NewScripted(t)
	first, _ := testkit.Keyring{}.EpochKey(1)
	ring, err := keyring.Generate().WithEpoch(1, first)
	if err != nil {
		t.Fatal(err)
	}
	c := clusterOver(t, solo, ring)
	c.script = script
	c.settle(c.node(0))
	return c
}

func (c *cluster) must(_ any, err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) look(fn func(v state.View)) {
	c.t.Helper()
	c.must(nil, c.Look(func(v state.View) error { fn(v); return nil }))
}

// form is a wrapped key as a file of some time has it.
type form struct {
	row      string
	wrapped  keys.Wrapped
	bindings []string
}

func (c *cluster) forms() (all []form) {
	c.look(func(v state.View) {
		for h := range keys.AllHeld(v) {
			all = append(all, form{string(h.Row), h.Wrapped, h.Bindings()})
		}
	})
	return all
}

// opens reports whether the keyring of a node opens a form with the current state.
func (c *cluster) opens(f form) bool {
	d := seal.New(seal.Config{Keyring: c.node(0), Look: c.Look, Confirm: c.Confirm, Random: rand.Reader})
	return slices.ContainsFunc(f.bindings, func(binding string) bool {
		_, err := d.Unwrap(c.t.Context(), f.wrapped, binding)
		return err == nil
	})
}

// rotateAndCheck rotates, and fails the test unless exactly the rows of old that still exist can be opened.
// It returns the number of forms that are lost.
func (c *cluster) rotateAndCheck(old []form) (lost int) {
	c.t.Helper()
	rows := map[string]bool{}
	for _, f := range c.forms() {
		rows[f.row] = true
	}
	gone := slices.DeleteFunc(slices.Clone(old), func(f form) bool { return rows[f.row] })
	if len(gone) == 0 || !c.opens(gone[0]) {
		c.t.Fatalf("%d deleted keys, which must open before the rotation", len(gone))
	}
	epoch := c.epochs().Current.Number
	c.fails = func() bool { // each state may be in a backup
		c.look(func(v state.View) {
			for _, f := range gone {
				id, _ := f.wrapped.Split()
				if k, ok := keys.Find(v, id); ok && k.Epoch > epoch {
					c.t.Errorf("the new epoch key wraps the data key of a deleted key")
				}
			}
		})
		return false
	}
	c.mustRotate()
	c.settle(c.node(0))
	c.expect(keys.Idle, epoch+1)
	if slices.ContainsFunc(gone, c.opens) {
		c.t.Error("a deleted key opens after the rotation")
	}
	after := c.forms()
	if len(after) != len(rows) || slices.ContainsFunc(after, func(f form) bool { return f.wrapped != "" && !c.opens(f) }) {
		c.t.Errorf("%d of %d keys are left, or one does not open", len(after), len(rows))
	}
	return len(gone)
}

// A transfer wraps the newest 500 keys again. Version 550 has two forms, and version 2 stays with the former owner.
func TestDestroyedVersionOfTransferredSecret(t *testing.T) {
	for _, version := range []uint64{2, 550} {
		t.Run(fmt.Sprint(version), func(t *testing.T) {
			t.Parallel()
			c := newestCluster(t)
			ctx, n, ann, bob := t.Context(), c.node(0), c.Token("ann"), c.Token("bob")
			c.create(n, ann)
			s, err := secrets.Create.Call(ctx, n.as(ann), secrets.CreateInput{Name: "many", Value: "v1"})
			c.must(s, err)
			id := secrets.Input{ID: s.ID}
			for i := 2; i <= 600; i++ {
				c.must(secrets.Rotate.Call(ctx, n.as(ann), secrets.RotateInput{Input: id, Value: fmt.Sprint("v", i)}))
			}
			old := c.forms()
			c.must(secrets.Transfer.Call(ctx, n.as(c.Root), secrets.TransferInput{Input: id, OwnerID: "bob"}))
			old = append(old, c.forms()...)
			c.must(secrets.Destroy.Call(ctx, n.as(bob), secrets.DestroyInput{Input: id, Versions: []uint64{version}}))
			if lost := c.rotateAndCheck(old); lost != 2 {
				t.Errorf("%d forms of the key were tried", lost)
			}
			c.must(secrets.Restore.Call(ctx, n.as(bob), secrets.RestoreInput{Input: id, Version: 1}))
			c.must(secrets.Grant.Call(ctx, n.as(bob), secrets.GrantInput{Input: id, HolderID: "reader"}))
			c.values[s.ID] = "v1"
			c.resolveAll(c.node(1))
			c.Verify()
		})
	}
}

// Commands run between all steps of rotations, which fail at random and pass from node to node.
func TestReplacementKeepsLiveKeys(t *testing.T) {
	for seed := range uint64(2) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			random, c := mathrand.New(mathrand.NewPCG(seed, 0)), newestCluster(t)
			ctx, owner := t.Context(), c.node(0).as(c.Root)
			s, err := secrets.Create.Call(ctx, owner, secrets.CreateInput{Name: "s", Value: "v"})
			c.must(s, err)
			id, versions := secrets.Input{ID: s.ID}, uint64(1)
			// Errors are expected: the version may be destroyed or active, or the node may lack the new key.
			disturb := func() bool {
				version := 1 + random.Uint64N(versions)
				switch random.IntN(8) {
				case 0:
					_, err = secrets.Rotate.Call(ctx, owner, secrets.RotateInput{Input: id, Value: "v"})
				case 1, 2:
					_, err = secrets.Restore.Call(ctx, owner, secrets.RestoreInput{Input: id, Version: version})
				case 3:
					_, _ = secrets.Destroy.Call(ctx, owner, secrets.DestroyInput{Input: id, Versions: []uint64{version}})
					return false
				default:
					return random.IntN(12) == 0
				}
				if err == nil {
					versions++
				}
				return false
			}
			c.fails = disturb
			for range 300 {
				n := c.node(random.IntN(3))
				_, _, _ = c.rotate(), n.member.Sync(ctx), n.member.Rewrite(ctx)
				_, _ = n.rotator.Step(ctx)
			}
			c.fails = func() bool { return false }
			c.settle(c.node(0))
			status := c.status()
			if forms := c.forms(); status.State != keys.Idle || status.Epoch < 10 || slices.ContainsFunc(forms, func(f form) bool { return !c.opens(f) }) {
				t.Errorf("one of %d keys is lost, or the status is wrong: %+v", len(forms), status)
			}
			c.Verify()
		})
	}
}

// destroyVersion marks a data key.
func (c *cluster) destroyVersion() {
	c.t.Helper()
	ctx, root := c.t.Context(), c.node(0).as(c.Root)
	s, err := secrets.Create.Call(ctx, root, secrets.CreateInput{Name: fmt.Sprint("d", c.Length()), Value: "1"})
	c.must(s, err)
	c.must(secrets.Rotate.Call(ctx, root, secrets.RotateInput{Input: secrets.Input{ID: s.ID}, Value: "2"}))
	c.must(secrets.Destroy.Call(ctx, root, secrets.DestroyInput{Input: secrets.Input{ID: s.ID}, Versions: []uint64{1}}))
}

// files counts the rewrites of a node.
type files struct {
	rewrites int
	damage   error
}

func (f *files) Verify(context.Context) error  { return f.damage }
func (f *files) Rewrite(context.Context) error { f.rewrites++; return nil }

func TestMembersRewriteInTurn(t *testing.T) {
	t.Parallel()
	c := newestCluster(t)
	a, b, last := c.node(0), c.node(1), c.node(2)
	c.create(a, c.Root)
	c.mustRotate()
	c.settle(a)
	c.expect(keys.Idle, 2)
	if a.files.rewrites != 0 {
		t.Error("a rotation without a discarded key rewrote the files")
	}

	c.destroyVersion()
	before := c.Published()
	a.files.damage = errInjected
	c.mustRotate()
	for range 3 {
		for _, n := range c.nodes {
			c.must(nil, n.member.Sync(t.Context()))
		}
		_, _ = a.rotator.Step(t.Context())
	}
	if s := c.status(); s.State != keys.Rewrapping || s.Progress.Marked != 1 {
		t.Fatalf("a leader with a damaged table deleted a data key: %+v", s)
	}
	c.must(b.rotator.Step(t.Context()))
	for _, n := range c.nodes {
		c.must(nil, n.member.Sync(t.Context()))
	}
	b.down = true
	c.settle(a)
	c.expect(keys.Rewriting, 3, "n2", "n3")
	ended := func() (e keys.Ended, ok bool) {
		c.look(func(v state.View) { e, ok = keys.RotationAfter(v, before) })
		return e, ok
	}
	if _, ok := ended(); ok || a.files.rewrites != 1 || last.files.rewrites != 0 {
		t.Errorf("while n2 is down: ended %t, rewrites %d and %d", ok, a.files.rewrites, last.files.rewrites)
	}
	a.start()
	b.start()
	c.settle(last)
	c.expect(keys.Idle, 3)
	if e, ok := ended(); !ok || e.Epoch != 2 || strings.Join(e.Members, " ") != "n1 n2 n3" || a.files.rewrites != 1 {
		t.Errorf("%+v, %t; the first node rewrote %d times", e, ok, a.files.rewrites)
	}
	joined := c.join(a.ring)
	c.settle(last)
	c.expect(keys.Idle, 3)
	if joined.files.rewrites != 0 {
		t.Error("a new member rewrote its files")
	}
	c.resolveAll(b)
}

func (c *cluster) report(in backups.ReportInput) {
	c.t.Helper()
	in.Node.ServerID, in.Members = c.members()[0], c.members()
	c.System(backups.Report.Operation, in)
}

func (c *cluster) backUp() {
	c.t.Helper()
	c.report(backups.ReportInput{Step: backups.StepClaim})
	c.report(backups.ReportInput{
		Step: backups.StepEnd, Backup: &backups.Backup{ID: "b", Revision: c.Published()}, Verified: new(true),
		Keyring: &backups.Keyring{Fingerprint: c.node(0).ring.Fingerprint(), ServerID: c.members()[0], Digest: "d"},
	})
}

func TestAutomaticRotation(t *testing.T) {
	t.Parallel()
	c := newestCluster(t)
	n := c.node(0)
	after := func(d time.Duration, state string, epoch uint64) {
		t.Helper()
		c.Clock.Advance(d)
		c.settle(n)
		c.expect(state, epoch)
	}
	const day = 24 * time.Hour
	c.destroyVersion()
	after(40*day, keys.Idle, 1) // it would outdate the operator's copy of the keyring

	c.report(backups.ReportInput{Step: backups.StepSchedule, Node: backups.Node{Seconds: 3600, Keyring: true}})
	c.backUp()
	after(0, keys.BackingUp, 2)
	if used := c.epochs().Used(); len(used) != 1 || !slices.Equal(n.ring.Epochs(), []uint64{1, 2}) {
		t.Errorf("before the backup, the state needs %v and the keyring has %v", used, n.ring.Epochs())
	}
	c.backUp()
	after(0, keys.Idle, 2)

	c.destroyVersion()
	after(29*day, keys.Idle, 2)
	after(day, keys.BackingUp, 3)
	if _, err := keys.Rotate.Call(t.Context(), c.Admin(), keys.RotateInput{}); !fault.Is(err, fault.InvalidTransition) {
		t.Errorf("a second rotation: %v", err)
	}
	c.mustRotate() // gives up the backup
	after(0, keys.Idle, 3)

	c.script.Change(keys.RequestRotation)
	after(day-time.Minute, keys.Idle, 3)
	after(time.Minute, keys.BackingUp, 4)
	c.backUp()
	after(100*day, keys.Idle, 4)
	c.must(keys.Rotate.Call(t.Context(), c.Admin(), keys.RotateInput{}))
}

func TestSealingNeedsRecovery(t *testing.T) {
	t.Parallel()
	c := newestCluster(t)
	n := c.node(0)
	configure := func(token string, in system.ConfigureInput, want fault.Code) {
		t.Helper()
		if limits, err := system.Configure.Call(t.Context(), n.as(token), in); want != "" && !fault.Is(err, want) || want == "" && (err != nil || !limits.SealContent) {
			t.Fatalf("%+v, %v; want %q", limits, err, want)
		}
	}
	on := system.ConfigureInput{SealContent: new(true)}
	gone := c.join(n.ring)
	gone.wrapped = []keyring.WrapperStatus{{Name: "file:/k", Kind: "file"}}
	n.wrapped = []keyring.WrapperStatus{{Name: "file:/k", Kind: "file", Stale: true}}
	c.settle(n)
	delete(c.nodes, gone.server)
	configure(c.Root, on, fault.PreconditionFailed)
	configure(c.Token("ann"), system.ConfigureInput{SealContent: new(true), KeyringCopied: true}, fault.PermissionDenied)

	n.member.Recovery = true
	c.settle(n)
	before := fmt.Sprint(c.Published())
	configure(c.Root, system.ConfigureInput{SealContent: new(true), TupleDepth: new(int64(3))}, "")
	configure(c.Root, system.ConfigureInput{SealContent: new(false)}, fault.InvalidTransition)
	c.must(temporal.Create.Call(t.Context(), n.as(c.Root), temporal.CreateInput{Entity: system.Entity, Target: system.Entity, At: before}))
	if limits, err := system.GetLimits.Call(t.Context(), n.as(c.Root), system.LimitsInput{}); err != nil || !limits.SealContent || limits.TupleDepth == 3 {
		t.Errorf("after a rollback: %+v, %v", limits, err)
	}
	if s := c.status(); len(s.Warnings) != 0 {
		t.Errorf("with a recovery recipient: %v", s.Warnings)
	}
	n.member.Recovery = false
	c.settle(n)
	configure(c.Root, on, "")
	if s := c.status(); len(s.Warnings) != 1 {
		t.Errorf("without a way to recover: %v", s.Warnings)
	}
}

// A rotation would delete the data keys of a table that it does not know.
func TestAllWrappedKeysAreDeclared(t *testing.T) {
	t.Parallel()
	var contains func(typ reflect.Type, seen map[reflect.Type]bool) bool
	contains = func(typ reflect.Type, seen map[reflect.Type]bool) (found bool) {
		if typ == reflect.TypeFor[keys.Wrapped]() || seen[typ] {
			return !seen[typ]
		}
		seen[typ] = true
		switch typ.Kind() {
		case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
			return contains(typ.Elem(), seen)
		case reflect.Struct:
			for field := range typ.Fields() {
				found = found || field.Tag.Get("cbor") != "-" && contains(field.Type, seen)
			}
		default:
		}
		return found
	}
	v := state.NewView(nil, core.NewCatalog().Wiring()) // only its declarations are read
	for _, table := range state.Tables() {
		if has := contains(table.RowType(), map[reflect.Type]bool{}); has != keys.IsHeld(v, table.Space()) {
			t.Errorf("%s contains a wrapped key: %t, but keys.Hold declares the opposite", table.Space().Name, has)
		}
	}
}
