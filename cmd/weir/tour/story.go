package tour

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// state contains the users and objects of the tour.
type state struct {
	alice, bob user
	note       objects.Object
	scope      urn.ID
	// shared is a revision at which Bob could read the note.
	shared uint64
	// lost is the leader that was killed.
	lost *node
}

var story = []step{
	{
		"Three nodes form a cluster",
		"Each node has a name, a data directory and the cluster key. They find each other by gossip and create the\nfirst administrator. From now on each change is an entry of one replicated log.",
		form,
	},
	{
		"Alice creates an object",
		"Objects are private by default: only Alice can read it, and other users cannot see that it exists.",
		aliceCreates,
	},
	{
		"Bob tries to read it",
		"Every node returns 404, as if the object did not exist.",
		bobGets404,
	},
	{
		"Alice shares it into a scope",
		"Bob is a viewer of the scope, and the object is shared into it with level read.",
		aliceShares,
	},
	{
		"Bob can read it, but not change it",
		"Viewers have read access. The error is 403 and not 404, because Bob can see the object.",
		bobReads,
	},
	{
		"The leader is killed",
		"The process gets SIGKILL. The other two nodes elect a new leader and continue. No acknowledged change is\nlost.",
		leaderDies,
	},
	{
		"The killed node comes back",
		"It starts with its old data directory and catches up with the log.",
		nodeReturns,
	},
	{
		"Alice revokes the share",
		"Once the revocation is acknowledged, no node lets Bob read the object. There are no caches to expire.",
		aliceRevokes,
	},
	{
		"Reading earlier states",
		"An administrator can check what Bob was able to read earlier. Reading an earlier state requires current\npermissions, so Bob gets 404.",
		thePast,
	},
	{
		"The audit trail is verified",
		"Each change and each rejected request is an entry in a hash chain, which is the same on every node.",
		trailVerifies,
	},
	{
		"A modified copy fails verification",
		"An exported trail can be verified without trusting a node. Changing one character is detected, and the report\nnames the entry.",
		tamperedFails,
	},
	{
		"A backup is restored",
		"The nodes keep serving during the backup. Verifying it restores the data into a temporary folder and recomputes\nthe audit trail.",
		backupRestores,
	},
}

func form(ctx context.Context, t *tour) error {
	if err := start(ctx, t.nodes...); err != nil {
		return err
	}
	for _, n := range t.nodes {
		t.report("%s is ready at %s", n.Name, n.URL)
	}
	leader, err := t.leader(ctx)
	if err != nil {
		return err
	}
	t.report("%s is the leader", leader.Name)
	return nil
}

func aliceCreates(ctx context.Context, t *tour) (err error) {
	if t.alice, err = t.createUser(ctx, "Alice"); err != nil {
		return err
	}
	if t.bob, err = t.createUser(ctx, "Bob"); err != nil {
		return err
	}
	t.note, err = objects.Create.Call(ctx, t.as(t.alice.token), objects.CreateInput{Type: "note", Data: op.JSON(`{"title":"draft"}`)})
	if err != nil {
		return err
	}
	t.report("Alice created %s, version %d: %s", t.note.ID, t.note.Version, t.note.Data)
	return nil
}

func aliceShares(ctx context.Context, t *tour) error {
	alice := t.as(t.alice.token)
	scope, err := tenancy.Create.Call(ctx, alice, tenancy.CreateInput{Name: "project"})
	if err != nil {
		return err
	}
	t.scope = scope.ID
	t.report("Alice created the scope %s", t.scope)
	if _, err := tenancy.Add.Call(ctx, alice, tenancy.AddInput{ID: t.scope, PrincipalID: t.bob.id, Role: tenancy.Viewer}); err != nil {
		return err
	}
	t.report("Bob is a viewer of the scope")
	if _, err := tenancy.Project.Call(ctx, alice, tenancy.ProjectInput{ID: t.scope, ObjectID: t.note.ID, Level: op.Read.String()}); err != nil {
		return err
	}
	t.report("the object is shared into the scope, with level read")
	return nil
}

func bobReads(ctx context.Context, t *tour) error {
	for _, n := range t.nodes {
		reply, err := t.getNote(ctx, n, t.bob.token, "")
		if err != nil {
			return fmt.Errorf("bob reads at %s: %w", n.Name, err)
		}
		t.shared = max(t.shared, reply.Revision)
		t.report("%s: Bob reads the object at revision %d", n.Name, reply.Revision)
	}
	_, err := objects.Update.Call(ctx, t.as(t.bob.token), objects.UpdateInput{ID: t.note.ID, Data: op.JSON(`{"title":"mine"}`)})
	if err := expectStatus(err, 403); err != nil {
		return fmt.Errorf("bob writes: %w", err)
	}
	t.report("Bob writes: 403, %v", err)
	return nil
}

// failover is the time limit until a write succeeds after the loss of the leader.
const failover = 5 * time.Second

func leaderDies(ctx context.Context, t *tour) error {
	leader, err := t.leader(ctx)
	if err != nil {
		return err
	}
	alice := t.as(t.alice.token, t.others(leader)...)
	began := time.Now()
	if err := leader.Kill(); err != nil {
		return err
	}
	t.lost = leader
	t.report("%s was killed", leader.Name)
	updated, err := objects.Update.Call(ctx, alice, objects.UpdateInput{ID: t.note.ID, Data: op.JSON(`{"title":"final"}`), Version: t.note.Version})
	took := time.Since(began)
	if err != nil {
		return fmt.Errorf("alice writes: %w", err)
	}
	if took > failover {
		return fmt.Errorf("writes failed for %s after the kill, more than %s", seconds(took), failover)
	}
	t.note = updated
	t.report("Alice wrote version %d, %s after the kill", updated.Version, seconds(took))
	next, err := t.leader(ctx, t.others(leader)...)
	if err != nil {
		return err
	}
	t.report("%s is the new leader", next.Name)
	return nil
}

func nodeReturns(ctx context.Context, t *tour) error {
	if err := start(ctx, t.lost); err != nil {
		return err
	}
	reply, err := t.getNote(ctx, t.lost, t.alice.token, "")
	if err != nil {
		return fmt.Errorf("alice reads at %s: %w", t.lost.Name, err)
	}
	if reply.Version != t.note.Version {
		return fmt.Errorf("%s returned version %d, expected %d", t.lost.Name, reply.Version, t.note.Version)
	}
	t.report("%s is back and returned version %d", t.lost.Name, t.note.Version)
	return nil
}

func aliceRevokes(ctx context.Context, t *tour) error {
	if _, err := tenancy.Unproject.Call(ctx, t.as(t.alice.token), tenancy.UnprojectInput{ID: t.scope, ObjectID: t.note.ID}); err != nil {
		return err
	}
	t.report("the share is revoked")
	return bobGets404(ctx, t)
}

// bobGets404 checks that Bob cannot read the object on any node. It calls all nodes at the same
// time.
func bobGets404(ctx context.Context, t *tour) error {
	var asked errgroup.Group
	var names []string
	for _, n := range t.nodes {
		names = append(names, n.Name)
		asked.Go(func() error {
			_, err := t.getNote(ctx, n, t.bob.token, "")
			if err := expectStatus(err, 404); err != nil {
				return fmt.Errorf("bob reads at %s: %w", n.Name, err)
			}
			return nil
		})
	}
	if err := asked.Wait(); err != nil {
		return err
	}
	t.report("%s: Bob gets 404", strings.Join(names, ", "))
	return nil
}

func thePast(ctx context.Context, t *tour) error {
	at := strconv.FormatUint(t.shared, 10)
	then, err := t.bobMayRead(ctx, at)
	if err != nil {
		return err
	}
	now, err := t.bobMayRead(ctx, "")
	if err != nil {
		return err
	}
	if !then || now {
		return fmt.Errorf("the access check reports that Bob could read the object before the revocation: %t, and can read it now: %t", then, now)
	}
	t.report("administrator: Bob could read the object at revision %s, and cannot read it now", at)
	_, err = t.getNote(ctx, t.nodes[0], t.bob.token, at)
	if err := expectStatus(err, 404); err != nil {
		return fmt.Errorf("bob reads the past: %w", err)
	}
	t.report("Bob reads the object at revision %s: 404", at)
	reply, err := t.getNote(ctx, t.nodes[0], t.alice.token, at)
	if err != nil {
		return fmt.Errorf("alice reads the past: %w", err)
	}
	var old objects.Object
	if err := op.Unmarshal(reply.Output, &old); err != nil {
		return err
	}
	if old.Version >= t.note.Version {
		return errors.New("the version at the earlier revision is not older than the newest")
	}
	t.report("Alice reads the same revision and gets version %d: %s", old.Version, old.Data)
	return nil
}
