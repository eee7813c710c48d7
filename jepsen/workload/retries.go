package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
)

// retryLoad repeats commands with the same idempotency key on other nodes. It discards 30% of the
// responses as if they were lost, sends some requests twice at the same time, and repeats some with
// another body.
type retryLoad struct {
	revisions
	token   string
	objects pool[urn.ID]
}

// maxTries is the maximum number of attempts per request.
const maxTries = 6

func (w *retryLoad) prepare(ctx context.Context, c *Cluster) (err error) {
	w.token, err = c.User(ctx, "retries-writer")
	return err
}

func (w *retryLoad) begin(ctx context.Context, r *rand.Rand, _ int) (urn.ID, error) {
	o, err := objects.Create.Call(ctx, w.Cluster.OnRandomNode(r, w.token), objects.CreateInput{Type: "retried", Data: Encode("first")})
	if err != nil {
		return "", err
	}
	w.objects.push(o.ID)
	return o.ID, nil
}

// request is a change that must take effect exactly once.
type request struct {
	retries *retryLoad
	id      urn.ID
	key     string
	value   string
	// nodes are the targets of the attempts, and lost selects the responses to discard.
	nodes []int
	lost  []bool
	twice bool

	mu     sync.Mutex // guards what follows
	first  *op.Reply
	fresh  int
	differ string
}

func (w *retryLoad) turn(ctx context.Context, r *rand.Rand, client int, id urn.ID) history.Outcome {
	n := w.values.Add(1)
	q := &request{retries: w, id: id, key: fmt.Sprintf("retries-%d-%d", r.Uint64(), n), value: fmt.Sprintf("v%d", n), twice: r.IntN(10) == 0}
	for range maxTries {
		q.nodes, q.lost = append(q.nodes, r.IntN(len(w.Cluster.Nodes))), append(q.lost, r.IntN(10) < 3)
	}
	other := r.IntN(20) == 0
	return w.Record(ctx, client, model.RevisionInput{Object: string(id), Write: true}, func(ctx context.Context) (model.RevisionOutput, error) {
		version, err := q.send(ctx)
		if err == nil && other {
			q.reuse(ctx)
		}
		return model.RevisionOutput{Version: version, Differ: q.differ}, err
	})
}

// send retries until it receives a response or a rejection. The error applies to the whole request:
// unknown if any attempt is.
func (q *request) send(ctx context.Context) (version uint64, err error) {
	open := false
	for i, node := range q.nodes {
		if q.twice && i == 0 {
			var other sync.WaitGroup
			var beside error
			other.Go(func() { _, beside = q.try(ctx, q.nodes[1], q.value) }) // try compares its response with the others
			version, err = q.try(ctx, node, q.value)
			other.Wait()
			left := history.Classify(beside)
			open = left == history.OK || left == history.Unknown
		} else {
			version, err = q.try(ctx, node, q.value)
		}
		outcome := history.Classify(err)
		switch {
		case outcome == history.OK && (!q.lost[i] || i == len(q.nodes)-1):
			return version, nil
		case outcome == history.OK || outcome == history.Unknown:
			open = true
		case outcome == history.Refused:
			return 0, err
		default:
			sleep.For(ctx, 50*time.Millisecond) // the cluster currently has no leader
		}
	}
	if open {
		err = fault.New(fault.OutcomeUnknown, "no reply was kept")
	}
	return 0, err
}

// try makes one attempt, and compares the response with the responses of other attempts. At most one may
// not be marked as a replay.
func (q *request) try(ctx context.Context, node int, value string) (version uint64, err error) {
	runner := &recordingRunner{Runner: q.retries.Cluster.at(node, q.retries.token), change: func(c *op.Call) { c.IdempotencyKey = q.key }}
	o, err := objects.Update.Call(ctx, runner, objects.UpdateInput{ID: q.id, Data: Encode(value)})
	if err != nil {
		return 0, err
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	reply := runner.reply
	if !reply.Replayed {
		q.fresh++
	}
	switch {
	case q.fresh > 1:
		q.differ = "two responses claim to be the original"
	case q.first == nil:
		q.first = reply
	case q.first.Revision != reply.Revision || string(q.first.Output) != string(reply.Output):
		q.differ = fmt.Sprintf("one response has revision %d, another %d", q.first.Revision, reply.Revision)
	}
	return o.Version, nil
}

// reuse sends another body with the same key, which must be rejected.
func (q *request) reuse(ctx context.Context) {
	_, err := q.try(context.WithoutCancel(ctx), q.nodes[1], q.value+"-other")
	if outcome := history.Classify(err); outcome == history.OK || outcome == history.Refused && !fault.Is(err, fault.IdempotencyKeyReused) {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.differ = fmt.Sprintf("another body with the same key: %v", err)
	}
}

// Judge implements Workload. At the end the version of each object must equal the number of
// requests that took effect.
func (w *retryLoad) Judge(ctx context.Context, end *End) (Result, error) {
	for i, id := range w.objects.all {
		if end.Broken {
			break
		}
		w.Record(ctx, 0, model.RevisionInput{Object: string(id)}, func(ctx context.Context) (model.RevisionOutput, error) {
			o, err := objects.Get.Call(ctx, w.Cluster.at(i%len(w.Cluster.Nodes), w.token), objects.GetInput{ID: id})
			return model.RevisionOutput{Version: o.Version}, err
		})
	}
	return JudgeExact(w.name, end, w.History.Operations(), model.Agree, model.Counted)
}
