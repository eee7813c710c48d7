package jepsen

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/jepsen/exchange"
	"github.com/weir-store/weir/jepsen/lan"
	"github.com/weir-store/weir/jepsen/nemesis"
)

// LinkFault is a fault that concerns the connector between two clusters.
type LinkFault struct {
	Name        nemesis.Fault
	Description string
	// Optional faults are not part of the group default.
	Optional bool
	// Failpoints reports whether the fault requires a program with failpoints.
	Failpoints bool
	// length is the shortest duration; up to linkFaultSpread is added.
	length time.Duration
	inject func(ctx context.Context, l *linkRound) error
}

const (
	linkFaultSpread = 3 * time.Second
	restoreTimeout  = 3 * time.Minute
	// beyondLease leaves clients time to read after the lease has ended.
	beyondLease = exchange.Lease + 2*time.Second
)

// LinkFaults returns all faults of a connector.
func LinkFaults() []LinkFault {
	return []LinkFault{
		{Name: "noise", Description: "packets are lost, delayed, duplicated and reordered", length: 2 * time.Second, inject: noise},
		{Name: "truncate", Description: "connections break in the middle of requests and answers", length: 2 * time.Second, inject: truncate},
		{Name: "cut", Description: "the link is cut for less than the lease", length: time.Second, inject: cutLink},
		{Name: "lost-answers", Description: "requests of one cluster arrive, but the answers do not", length: time.Second, inject: loseAnswers},
		{Name: "outage", Description: "the link is cut for longer than the lease", length: beyondLease, inject: cutLink},
		{Name: "one-way-outage", Description: "one cluster cannot call the other for longer than the lease", length: beyondLease, inject: cutOneWay},
		{Name: "suspension", Description: "one side suspends the connector for longer than the lease", length: beyondLease, inject: suspend},
		{
			Name: "slow-clock", Description: "an outage, while the clock of one node of each cluster is an hour behind",
			Optional: true, Failpoints: true, length: beyondLease, inject: slowClock,
		},
		{Name: "restore", Description: "one cluster is restored from a backup that is some seconds old", Optional: true, length: time.Second, inject: restoreSide},
	}
}

// ChooseLinkFaults returns the faults with the given names, and the faults in the groups default and all.
func ChooseLinkFaults(names []string) (chosen []LinkFault, err error) {
	known := []string{"default", "all"}
	for _, f := range LinkFaults() {
		known = append(known, string(f.Name))
		if slices.ContainsFunc(names, func(n string) bool { return n == string(f.Name) || n == "all" || n == "default" && !f.Optional }) {
			chosen = append(chosen, f)
		}
	}
	for _, name := range names {
		if !slices.Contains(known, name) {
			return nil, fmt.Errorf("jepsen: %s is not a link fault; choose from %s", name, strings.Join(known, ", "))
		}
	}
	return chosen, nil
}

// linkRound is one injection of a link fault.
type linkRound struct {
	*federation
	random *rand.Rand
	// side is the affected cluster, for faults that have one.
	side   int
	length time.Duration
}

// disturbLink injects link faults until the context ends. Each occurs once before any is repeated.
func (f *federation) disturbLink(ctx context.Context) error {
	random := rand.New(rand.NewPCG(f.config.Seed, 0xFE))
	faults := f.config.LinkFaults
	order := random.Perm(len(faults))
	for n := 0; len(faults) > 0 && sleep.For(ctx, f.config.Every/2+time.Duration(random.Int64N(int64(f.config.Every)))); n++ {
		fault := faults[order[n%len(order)]]
		l := &linkRound{federation: f, random: random, side: random.IntN(2), length: fault.length + time.Duration(random.Int64N(int64(linkFaultSpread)))}
		e := nemesis.Event{Fault: fault.Name, Node: nemesis.ClusterName(l.side), At: time.Since(f.begin)}
		err := fault.inject(ctx, l)
		f.nodes.Heal()
		e.Lasted = time.Since(f.begin) - e.At
		f.record(e)
		if err != nil {
			return fmt.Errorf("jepsen: %s: %w", fault.Name, err)
		}
	}
	return nil
}

// disturb applies a path to the link for the duration of the fault.
func (l *linkRound) disturb(ctx context.Context, p lan.Path) error {
	l.nodes.Disturb(0, 1, p)
	sleep.For(ctx, l.length)
	return nil
}

func noise(ctx context.Context, l *linkRound) error {
	delay := time.Duration(1+l.random.IntN(100)) * time.Millisecond
	return l.disturb(ctx, lan.Path{Loss: l.random.Float64() * 0.2, Duplicate: 0.2, Delay: delay, Jitter: 2 * delay})
}

func truncate(ctx context.Context, l *linkRound) error {
	return l.disturb(ctx, lan.Path{Truncate: 0.02 + l.random.Float64()*0.1})
}

func cutLink(ctx context.Context, l *linkRound) error { return l.disturb(ctx, lan.Path{Cut: true}) }

func loseAnswers(ctx context.Context, l *linkRound) error {
	l.nodes.SetLink(l.side, 1-l.side, lan.Link{Answers: lan.Path{Cut: true}})
	sleep.For(ctx, l.length)
	return nil
}

func cutOneWay(ctx context.Context, l *linkRound) error {
	l.nodes.CutOneWay(l.side, 1-l.side)
	sleep.For(ctx, l.length)
	return nil
}

func suspend(ctx context.Context, l *linkRound) error { return l.load.Suspend(ctx, l.side, l.length) }

func slowClock(ctx context.Context, l *linkRound) error {
	l.faulty[0].Lock()
	defer l.faulty[0].Unlock()
	l.faulty[1].Lock()
	defer l.faulty[1].Unlock()
	a, b, i := l.nodes.Clusters[0].Means(), l.nodes.Clusters[1].Means(), l.random.IntN(l.config.Nodes)
	set := func(rules string) error { return errors.Join(a.Rules(i, rules), b.Rules(i, rules)) }
	return errors.Join(set("clock=-1h"), cutLink(ctx, l), set(""))
}

// restoreSide completes the restore even if the context ends.
func restoreSide(ctx context.Context, l *linkRound) error {
	l.faulty[l.side].Lock()
	defer l.faulty[l.side].Unlock()
	whole, cancel := context.WithTimeout(context.WithoutCancel(ctx), restoreTimeout)
	defer cancel()
	p, place := l.nodes.Clusters[l.side], filepath.Join(l.config.Dir, fmt.Sprintf("backup-%x", l.random.Uint32()))
	if err := l.load.Backup(whole, l.side, l.random, func() error { return p.Backup(whole, place) }); err != nil {
		return err
	}
	sleep.For(ctx, l.length)
	if err := l.load.Restore(whole, l.side, func() error { return p.Restore(whole, place) }); err != nil {
		return err
	}
	// Other faults assume that the cluster can lose a node.
	for c := l.clusters[l.side]; sleep.For(ctx, time.Second/4); {
		status, err := system.StatusQuery.Call(ctx, c.First(c.Root), system.StatusInput{})
		if err == nil && !slices.ContainsFunc(status.Nodes, func(n system.Node) bool { return n.Role == "learner" }) {
			break
		}
	}
	return nil
}
