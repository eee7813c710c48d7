package workload

import (
	"context"
	"math/rand/v2"

	"github.com/weir-store/weir/jepsen/history"
)

// Basic returns the workloads of this package.
func Basic() []Workload {
	return []Workload{
		schedule("register", orgSchedule, &registerLoad{}),
		schedule("access", accessSchedule, &accessLoad{}),
		schedule("owners", orgSchedule, owners()),
		schedule("pairs", orgSchedule, pairs()),
		schedule("grants", orgSchedule, &grantLoad{}),
		schedule("policies", policySchedule, &policyLoad{}),
		schedule("shares", onceSchedule, &shareLoad{}),
		schedule("slugs", onceSchedule, &slugLoad{}),
		schedule("invitations", onceSchedule, &invitationLoad{}),
		schedule("lists", listSchedule, &listLoad{}),
		schedule("past", orgSchedule, &pastLoad{}),
		schedule("sessions", orgSchedule, &sessionLoad{}),
		schedule("retries", orgSchedule, &retryLoad{}),
		schedule("traces", traceSchedule, &traceLoad{}),
		&Contracts{},
		&Bank{},
	}
}

// itemLoad is a workload whose calls concern items of the type T. See Begin and Turn.
type itemLoad[T any] interface {
	Open(c *Cluster, name string)
	prepare(ctx context.Context, c *Cluster) error
	begin(ctx context.Context, r *rand.Rand, place int) (T, error)
	turn(ctx context.Context, r *rand.Rand, client int, item T) history.Outcome
	Judge(ctx context.Context, end *End) (Result, error)
}

// scheduled is the Workload that runs an itemLoad on a schedule.
type scheduled[T any] struct {
	itemLoad[T]
	name     string
	schedule Schedule
	cluster  *Cluster
}

func schedule[T any](name string, s Schedule, load itemLoad[T]) Workload {
	return &scheduled[T]{itemLoad: load, name: name, schedule: s}
}

func (w *scheduled[T]) Name() string { return w.name }

func (w *scheduled[T]) Prepare(ctx context.Context, c *Cluster) error {
	w.cluster = c
	w.Open(c, w.name)
	return w.prepare(ctx, c)
}

func (w *scheduled[T]) Run(ctx context.Context, seed uint64) {
	Play(ctx, w.cluster, w.schedule, seed, w.begin, w.turn)
}
