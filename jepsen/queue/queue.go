// Package queue is the workload for queues of jobs.
package queue

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
	"github.com/weir-store/weir/jepsen/workload"
)

const (
	queueName = "jepsen"
	// leaseTime is shorter than most faults.
	leaseTime = time.Second
	clients   = 8
	// drainLimit is the time limit after the faults until all jobs are completed.
	drainLimit = time.Minute
)

// Workload enqueues jobs and works on them. Its workers acknowledge, fail, release, extend and abandon leases, and use them after
// their end. After the faults it drains the queue.
type Workload struct {
	workload.Recorded[model.QueueInput, []model.Job]
	token string
	names atomic.Uint64
}

// Name implements workload.Workload.
func (*Workload) Name() string { return "queue" }

// Prepare implements workload.Workload.
func (w *Workload) Prepare(ctx context.Context, c *workload.Cluster) (err error) {
	w.Open(c, w.Name())
	if w.token, err = c.User(ctx, "queue-worker"); err != nil {
		return err
	}
	_, err = job.Enqueue.Call(ctx, c.First(w.token), job.EnqueueInput{Template: job.Template{Definition: job.Definition{Queue: "probe", Name: "probe"}}})
	return workload.Probe(err)
}

// Run implements workload.Workload.
func (w *Workload) Run(ctx context.Context, seed uint64) {
	var group sync.WaitGroup
	for n := range clients {
		r := rand.New(rand.NewPCG(seed, uint64(n)))
		c := &client{Workload: w, number: n, node: func() op.Runner {
			return w.Cluster.OnRandomNode(r, w.token)
		}}
		group.Go(func() {
			for ctx.Err() == nil {
				c.enqueue(ctx)
				for _, l := range c.reserve(ctx, 1+r.IntN(3)) {
					c.work(ctx, r, l, &group)
				}
				w.Cluster.Rest(ctx, r)
			}
		})
	}
	group.Wait()
}

// client makes and records the calls of one client.
type client struct {
	*Workload
	number int
	node   func() op.Runner
}

func (c *client) do(ctx context.Context, in model.QueueInput, call func(ctx context.Context) ([]model.Job, error)) history.Outcome {
	outcome := c.Record(ctx, c.number, in, func(ctx context.Context) ([]model.Job, error) {
		jobs, err := call(ctx)
		if err != nil {
			return nil, err
		}
		return jobs, nil
	})
	if outcome == history.Nothing {
		sleep.For(ctx, workload.Backoff)
	}
	return outcome
}

func (c *client) enqueue(ctx context.Context) {
	d := job.Definition{Queue: queueName, Name: fmt.Sprintf("j%d", c.names.Add(1)), MaxAttempts: 100, VisibilitySeconds: int(leaseTime / time.Second)}
	c.do(ctx, model.QueueInput{Call: model.Enqueue, Job: d.Name}, func(ctx context.Context) ([]model.Job, error) {
		j, err := job.Enqueue.Call(ctx, c.node(), job.EnqueueInput{Template: job.Template{Definition: d}})
		return []model.Job{observed(&j.Job)}, err
	})
}

func (c *client) reserve(ctx context.Context, most int) (leases []model.Job) {
	c.do(ctx, model.QueueInput{Call: model.Reserve}, func(ctx context.Context) ([]model.Job, error) {
		out, err := job.Reserve.Call(ctx, c.node(), job.ReserveInput{Queue: queueName, Max: most})
		for _, l := range out.Jobs {
			j := observed(&l.Job)
			j.At = l.StartedAt
			j.Token, _ = strconv.ParseUint(l.LeaseToken, 10, 64) // the model rejects 0
			leases = append(leases, j)
		}
		return leases, err
	})
	return leases
}

// work uses a lease like a good or a bad worker.
func (c *client) work(ctx context.Context, r *rand.Rand, l model.Job, group *sync.WaitGroup) {
	switch r.IntN(12) {
	case 0: // the worker dies
	case 1, 2: // the worker stalls until shortly before or after the end of the lease
		runner, stall := c.node(), time.Duration((0.8+r.Float64())*float64(leaseTime))
		late := &client{Workload: c.Workload, number: clients + c.number, node: func() op.Runner { return runner }}
		group.Go(func() {
			sleep.For(ctx, stall)
			late.finish(ctx, model.Ack, l)
		})
	case 3:
		c.finish(ctx, model.Fail, l)
	case 4:
		c.finish(ctx, model.Release, l)
		c.finish(ctx, model.Ack, l)
	case 5: // after an unknown outcome, the model would not know the end of the lease
		if c.finish(ctx, model.Extend, l) == history.OK && r.IntN(2) == 0 {
			c.finish(ctx, model.Ack, l)
		}
	case 6:
		c.finish(ctx, model.Ack, l)
		fallthrough
	default:
		c.finish(ctx, model.Ack, l)
	}
}

// finish makes a call with a lease token.
func (c *client) finish(ctx context.Context, call string, l model.Job) history.Outcome {
	lease := job.LeaseInput{ID: urn.ID(l.ID), LeaseToken: strconv.FormatUint(l.Token, 10)}
	return c.do(ctx, model.QueueInput{Call: call, Job: l.Name, Token: l.Token}, func(ctx context.Context) (_ []model.Job, err error) {
		var j job.Job
		switch call {
		case model.Ack:
			j, err = job.Ack.Call(ctx, c.node(), job.AckInput{LeaseInput: lease})
		case model.Fail:
			j, err = job.Fail.Call(ctx, c.node(), job.FailInput{LeaseInput: lease, DelaySeconds: new(0)})
		case model.Release:
			j, err = job.Release.Call(ctx, c.node(), job.ReleaseInput{LeaseInput: lease})
		default:
			j, err = job.Extend.Call(ctx, c.node(), job.ExtendInput{LeaseInput: lease, VisibilitySeconds: 2})
		}
		return []model.Job{observed(&j)}, err
	})
}

func observed(j *job.Job) model.Job {
	return model.Job{Name: j.Name, ID: string(j.ID), Completed: j.Status == job.Completed, Until: j.LeaseUntil, At: j.FinishedAt}
}

// Judge implements workload.Workload.
func (w *Workload) Judge(ctx context.Context, end *workload.End) (workload.Result, error) {
	rules := []func([]model.QueueOperation) []string{model.EarlyRejections}
	if !end.Broken {
		// These calls have no request IDs, since the audit trail was read before them.
		runner := w.Cluster.First(w.token)
		c := &client{Workload: w, node: func() op.Runner { return runner }}
		c.drain(ctx)
		if err := c.listAll(ctx); err != nil {
			return workload.Result{}, err
		}
		rules = append(rules, model.LostJobs)
	}
	ops := w.History.Operations()
	check := func(limit time.Duration) model.Verdict { return model.Check(model.Queue(), model.PerJob(ops), limit) }
	r, err := workload.JudgeBy(w.Name(), end, check, ops, rules...)
	for _, o := range ops {
		if o.Input.Call == model.Reserve {
			r.Leases += len(o.Output)
		}
	}
	return r, err
}

// drain completes all jobs, including those that died because three of their leases expired. model.LostJobs reports the jobs
// that it fails to complete in time.
func (c *client) drain(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, drainLimit)
	defer cancel()
	for ctx.Err() == nil {
		leases := c.reserve(ctx, 10)
		for _, l := range leases {
			c.finish(ctx, model.Ack, l)
		}
		if len(leases) > 0 {
			continue
		}
		// In this order, a job whose lease expires meanwhile is not missed.
		if c.none(ctx, job.Running) && c.none(ctx, job.Dead) && c.none(ctx, job.Queued) {
			return
		}
	}
}

// none reports whether no job has a status. It redrives dead jobs, and pauses for others.
func (c *client) none(ctx context.Context, status string) bool {
	page, err := job.List.Call(ctx, c.node(), job.ListInput{Queue: queueName, Status: status})
	for _, j := range page.Items {
		if err == nil && status == job.Dead && j.Error.Code == job.CodeWorkerLost {
			_, err = job.Redrive.Call(ctx, c.node(), job.Input{ID: j.ID})
		}
	}
	if err != nil || status != job.Dead && len(page.Items) > 0 {
		sleep.For(ctx, workload.Backoff)
	}
	return err == nil && len(page.Items) == 0
}

// listAll records the final state of all jobs.
func (c *client) listAll(ctx context.Context) error {
	in := job.ListInput{Queue: queueName, Filter: job.Filter{Paging: op.Paging{Limit: 200}}}
	for {
		var page op.Page[job.Job]
		var err error
		c.do(ctx, model.QueueInput{Call: model.Final}, func(ctx context.Context) (jobs []model.Job, _ error) {
			page, err = job.List.Call(ctx, c.node(), in)
			for i := range page.Items {
				jobs = append(jobs, observed(&page.Items[i]))
			}
			return jobs, err
		})
		if err != nil {
			return fmt.Errorf("queue: list the jobs: %w", err)
		}
		if in.Cursor = string(page.NextCursor); in.Cursor == "" {
			return nil
		}
	}
}
