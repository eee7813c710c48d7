package workload

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
)

// revisions is the common part of workloads that check responses by their revision.
type revisions struct {
	Recorded[model.RevisionInput, model.RevisionOutput]
	values atomic.Uint64
}

// recordingRunner modifies calls and keeps their responses.
type recordingRunner struct {
	op.Runner
	change func(*op.Call)
	reply  *op.Reply
}

func (t *recordingRunner) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	c := *call
	t.change(&c)
	reply, err := t.Runner.Run(ctx, &c)
	if err == nil {
		t.reply = reply
	}
	return reply, err
}

func digest(b []byte) string {
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:12])
}

// write adds a version to an object.
func (w *revisions) write(ctx context.Context, runner op.Runner, id urn.ID) (model.RevisionOutput, error) {
	o, err := objects.Update.Call(ctx, runner, objects.UpdateInput{ID: id, Data: Encode(fmt.Sprintf("v%d", w.values.Add(1)))})
	return model.RevisionOutput{Version: o.Version}, err
}

// sessionLoad checks that clients read their own writes and monotonically newer states with stale
// reads on any node.
type sessionLoad struct{ revisions }

// session is an object with the newest revision that each client has seen.
type session struct {
	id   urn.ID
	seen [clientsToPart]atomic.Uint64
}

func (*sessionLoad) prepare(context.Context, *Cluster) error { return nil }

func (w *sessionLoad) begin(ctx context.Context, r *rand.Rand, _ int) (*session, error) {
	runner := &recordingRunner{Runner: w.Cluster.OnRandomNode(r, w.Cluster.Root), change: func(*op.Call) {}}
	o, err := objects.Create.Call(ctx, runner, objects.CreateInput{Type: "session", Data: Encode("first")})
	s := &session{id: o.ID}
	for i := range s.seen {
		if err == nil {
			s.seen[i].Store(runner.reply.Revision)
		}
	}
	return s, err
}

func (w *sessionLoad) turn(ctx context.Context, r *rand.Rand, client int, s *session) history.Outcome {
	seen := &s.seen[client%clientsToPart]
	in := model.RevisionInput{Object: string(s.id), Write: r.IntN(4) == 0, Least: seen.Load()}
	runner := &recordingRunner{Runner: w.Cluster.OnRandomNode(r, w.Cluster.Root), change: func(c *op.Call) {
		c.MinRevision, c.Stale = in.Least, !in.Write
	}}
	return w.Record(ctx, client, in, func(ctx context.Context) (out model.RevisionOutput, err error) {
		if in.Write {
			out, err = w.write(ctx, runner, s.id)
		} else {
			var o objects.Object
			o, err = objects.Get.Call(ctx, runner, objects.GetInput{ID: s.id})
			out.Version = o.Version
		}
		if err == nil {
			seen.Store(max(seen.Load(), runner.reply.Revision))
		}
		return out, err
	})
}

// Judge implements Workload.
func (w *sessionLoad) Judge(_ context.Context, end *End) (Result, error) {
	return JudgeExact(w.name, end, w.History.Operations(), model.Reached, model.Counted)
}

// pastLoad repeatedly queries earlier revisions on all nodes.
type pastLoad struct {
	revisions
	owner, reader string
	// asked contains queries to repeat at the end.
	mu    sync.Mutex // guards asked
	asked []question
}

type question struct {
	share *sharedObject
	in    model.RevisionInput
}

// maxAsked is the maximum number of repeated queries per node.
const maxAsked = 400

// sharedObject is an object whose share with a reader changes, with the revisions of all changes.
type sharedObject struct {
	object, scope urn.ID
	kind          string
	mu            sync.Mutex // guards at
	at            []uint64
}

const pastReader = urn.ID("past-reader")

func (w *pastLoad) prepare(ctx context.Context, c *Cluster) (err error) {
	if w.owner, err = c.User(ctx, "past-owner"); err != nil {
		return err
	}
	w.reader, err = c.User(ctx, pastReader)
	return err
}

func (w *pastLoad) begin(ctx context.Context, r *rand.Rand, _ int) (*sharedObject, error) {
	e := &sharedObject{kind: fmt.Sprintf("past-%d", w.values.Add(1))}
	runner := &recordingRunner{Runner: w.Cluster.OnRandomNode(r, w.owner), change: func(*op.Call) {}}
	scope, err := tenancy.Create.Call(ctx, runner, tenancy.CreateInput{Name: e.kind})
	if err != nil {
		return nil, err
	}
	object, err := objects.Create.Call(ctx, runner, objects.CreateInput{Type: e.kind, Data: Encode("first")})
	if err != nil {
		return nil, err
	}
	e.scope, e.object, e.at = scope.ID, object.ID, []uint64{runner.reply.Revision}
	return e, nil
}

// queries about an era
var asks = []string{"object", "versions", "objects", "members", "check"}

func (w *pastLoad) turn(ctx context.Context, r *rand.Rand, client int, e *sharedObject) history.Outcome {
	in := model.RevisionInput{Object: string(e.object)}
	switch r.IntN(8) {
	case 0:
		in.Write = true
	case 1:
		in.Ask = "share"
	default:
		in.Ask, in.At = asks[r.IntN(len(asks))], e.pick(r)
		w.note(r, question{e, in})
	}
	return w.ask(ctx, r.IntN(len(w.Cluster.Nodes)), client, e, in, r.IntN(4))
}

// pick returns an earlier revision, usually a recent one.
func (e *sharedObject) pick(r *rand.Rand) uint64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	n := len(e.at)
	if r.IntN(2) == 0 {
		return e.at[n-1-r.IntN(min(n, 4))]
	}
	return e.at[r.IntN(n)]
}

func (w *pastLoad) note(r *rand.Rand, q question) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.asked) < maxAsked {
		w.asked = append(w.asked, q)
	} else if r.IntN(8) == 0 {
		w.asked[r.IntN(maxAsked)] = q
	}
}

// newMembers matches the members that older nodes do not return during an upgrade: the IDs in reasons up to 84b146e, and the tier of a
// version up to 8e3c1824.
var newMembers = regexp.MustCompile(`"(membership|projection)_id":"\w+",|,"tier":"hot"`)

// ask makes one call on one node; how selects the change of the share.
func (w *pastLoad) ask(ctx context.Context, node, client int, e *sharedObject, in model.RevisionInput, how int) history.Outcome {
	runner := &recordingRunner{Runner: w.Cluster.at(node, w.owner), change: func(c *op.Call) {
		if in.At > 0 {
			c.At = strconv.FormatUint(in.At, 10)
		}
	}}
	if in.Ask == "check" {
		runner.Runner = w.Cluster.at(node, w.reader)
	}
	return w.Record(ctx, client, in, func(ctx context.Context) (out model.RevisionOutput, err error) {
		if in.Write {
			out, err = w.write(ctx, runner, e.object)
		} else {
			out.Version, err = e.call(ctx, runner, in.Ask, how)
		}
		switch {
		case err != nil:
		case in.At > 0:
			out.Digest = digest(newMembers.ReplaceAll(runner.reply.Output, nil))
		default:
			e.mu.Lock()
			defer e.mu.Unlock()
			e.at = append(e.at, runner.reply.Revision)
		}
		return out, err
	})
}

func (e *sharedObject) call(ctx context.Context, runner op.Runner, ask string, how int) (version uint64, err error) {
	switch ask {
	case "object":
		o, err := objects.Get.Call(ctx, runner, objects.GetInput{ID: e.object})
		return o.Version, err
	case "versions":
		_, err = objects.Versions.Call(ctx, runner, objects.VersionsInput{ID: e.object, Order: "-version", Paging: op.Paging{Limit: 20}})
	case "objects":
		_, err = objects.List.Call(ctx, runner, objects.ListInput{Type: e.kind})
	case "members":
		_, err = tenancy.Members.Call(ctx, runner, tenancy.MembersInput{ID: e.scope})
	case "check":
		_, err = access.Check.Call(ctx, runner, access.Question{Action: "read", ObjectID: e.object})
	default:
		step := []model.AccessStep{model.AddMember, model.RemoveMember, model.Project, model.Unproject}[how]
		err = change(ctx, nil, runner, accessCase{reader: pastReader, scope: e.scope, object: e.object}, step)
	}
	return 0, err
}

// Judge implements Workload. It repeats the queries on every node.
func (w *pastLoad) Judge(ctx context.Context, end *End) (Result, error) {
	for node := 0; node < len(w.Cluster.Nodes) && !end.Broken; node++ {
		for _, q := range w.asked {
			w.ask(ctx, node, 0, q.share, q.in, 0)
		}
	}
	return JudgeExact(w.name, end, w.History.Operations(), model.SamePast, model.Reached, model.Counted)
}
