package propose

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/cluster/lane"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/tests/size"
)

func TestAnOrdinaryTenantWaitsForOneCostlyCommandAtMost(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name          string
		greedy        func(tenant string) caller
		tenants, each int
	}{
		{"one large write", largeWrites, 1, 1},
		{"64 large writes", largeWrites, 1, 64},
		{"large writes of 20 tenants", largeWrites, 20, 2},
		{"40 slow batches", func(tenant string) caller { return batches(tenant, 300*ms) }, 1, 40},
		{"40 batches without a budget", func(tenant string) caller { return batches(tenant, 2*time.Second) }, 1, 40},
		{"slow batches of 40 tenants", func(tenant string) caller { return batches(tenant, 300*ms) }, 40, 1},
		{"slow batches of revocations", func(tenant string) caller {
			c := batches(tenant, 300*ms)
			c.class.Lane = lane.RevocationBatch
			return c
		}, 1, 40},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := newLeader(t)
			victim := l.start(1, paced("victim"))
			l.run(100 * ms)
			var greedy []*caller
			for i := range c.tenants {
				greedy = append(greedy, l.start(c.each, c.greedy(fmt.Sprint("greedy", i)))...)
			}

			l.run(2 * time.Minute)
			got, own := resultOf(victim), syncTime+createTime
			if got.refused > 0 || got.median != own || got.slowest > greedy[0].took+2*own {
				t.Errorf("the ordinary tenant: %+v", got)
			}

			if share := time.Duration(resultOf(greedy).answered) * greedy[0].took * 100 / (2 * time.Minute); share < 12 || share > 35 {
				t.Errorf("the greedy tenants got %d%% of the time", share)
			}
		})
	}
}

func TestATenantThatIsAloneGetsTheWholeCluster(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]caller{"creates": creates("a"), "large writes": largeWrites("a"), "batches": batches("a", 10*ms), "imports": batches("a", 120*ms)} {
		t.Run(name, func(t *testing.T) {
			l := newLeader(t)
			l.start(1, caller{size: 400, took: createTime, think: 250 * ms}) // the cluster's own commands do not start pauses
			callers := l.start(64, c)
			l.run(10 * time.Second)
			busy := time.Duration(resultOf(callers).answered) * c.took
			if c.took == createTime {
				busy += time.Duration(len(l.entries)) * syncTime // all callers are in one entry, so nothing overlaps its sync
			}
			if got := resultOf(callers); got.refused > 0 || busy < 9700*ms {
				t.Errorf("busy for %s of 10s: %+v", busy, got)
			}
		})
	}
}

func TestATenantThatArrivesWaitsForLittle(t *testing.T) {
	t.Parallel()
	l := newLeader(t)
	greedy := l.start(40, batches("greedy", 300*ms))
	l.run(2 * time.Second)
	victim := l.start(1, paced("victim"))
	l.run(5 * time.Second)
	if got := resultOf(victim); got.slowest > greedy[0].took+10*ms {
		t.Errorf("%+v", got)
	}
}

// The time of a kind that was not measured yet can be far above its prediction.
func TestATenantThatArrivesWaitsForOneBatchOfANewKind(t *testing.T) {
	t.Parallel()
	l := newLeader(t)
	known, unknown := batches("greedy", 2*time.Second), batches("greedy", 2*time.Second)
	unknown.class.Kind++
	l.start(1, known)
	l.run(time.Second)
	l.start(1, unknown)
	l.run(1100 * ms)
	victim := l.start(1, paced("victim"))
	l.run(5 * time.Second)
	if got := resultOf(victim); got.slowest > unknown.took {
		t.Errorf("%+v", got)
	}
}

func TestANewTenantHasOneBatchInFlight(t *testing.T) {
	t.Parallel()
	l := newLeader(t)
	long, short := batches("greedy", 2*time.Second), batches("greedy", 2*time.Second)
	short.class.Kind, short.class.Items = long.class.Kind+1, 20 // not predicted to be costly
	l.start(1, long)
	l.start(1, short)
	l.run(time.Second)
	if len(l.flights) != 1 || len(l.flights[0].batch) != 1 {
		t.Errorf("in flight: %v", l.flights)
	}
}

func TestATenantStaysActiveWhileItsCommandFollowsASlowOne(t *testing.T) {
	t.Parallel()
	l := newLeader(t)
	l.start(2, batches("greedy", 2*time.Second))
	victim := l.start(1, paced("victim"))
	for _, c := range l.callers {
		l.send(c)
	}
	l.now = l.now.Add(ms) // the commands arrive before the first entry is filled
	l.run(3 * time.Second)
	if got := resultOf(victim); got.answered < 10 {
		t.Errorf("the next batch did not pause: %+v", got)
	}
}

func TestPausesEndWhenTheOthersStop(t *testing.T) {
	t.Parallel()
	l := newLeader(t)
	victim, greedy := l.start(1, paced("victim")), l.start(2, batches("greedy", 2*time.Second))
	l.run(5 * time.Second)
	if got := resultOf(greedy).answered; got != 1 {
		t.Fatalf("%d batches were applied beside the other tenant", got)
	}
	victim[0].think = time.Hour
	l.run(activeFor + 4100*ms)
	if got := resultOf(greedy).answered - 1; got != 2 {
		t.Errorf("%d batches were applied after the other tenant stopped", got)
	}
}

// A tenant can teach the leader that its batches are fast. The state machine then ends the entry.
func TestBatchesThatBecomeSlowArePostponed(t *testing.T) {
	t.Parallel()
	l := newLeader(t)
	l.entryBudget = 150 * ms
	victim, greedy := l.start(1, paced("victim")), l.start(40, batches("greedy", createTime))
	l.run(time.Second)
	for _, c := range greedy {
		c.took = 300 * ms
	}
	l.run(20 * time.Second)
	if got := resultOf(victim); got.slowest > 2*300*ms+10*ms {
		t.Errorf("%+v", got)
	}
}

func TestAnUnknownKindHasOneCommandInFlight(t *testing.T) {
	t.Parallel()
	l := newLeader(t)
	l.start(8, creates("a"))
	l.run(100 * ms)
	l.callers = nil
	l.run(100 * ms)
	slow := batches("a", time.Second)
	slow.class.Items = 2
	l.start(40, slow)
	l.run(900 * ms)
	if len(l.flights) != 1 || len(l.flights[0].batch) != 1 {
		t.Errorf("in flight: %v", l.flights)
	}
}

func TestRevocationsGoFirstAndAreNeverRefused(t *testing.T) {
	t.Parallel()
	l := newLeader(t)
	victim, greedy := l.start(1, paced("victim")), l.start(2*maxQueued, batches("greedy", 300*ms))
	l.run(time.Second)
	revoke := paced("greedy")
	revoke.class.Lane = lane.Revocation
	revocations := l.start(1, revoke)
	l.run(3 * time.Second)
	if got := resultOf(greedy); got.refused < maxQueued {
		t.Errorf("the batches: %+v", got)
	}
	for name, callers := range map[string][]*caller{"revocations": revocations, "another tenant": victim} {
		if got := resultOf(callers); got.refused > 0 || got.answered < 100 || got.slowest > 310*ms {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestARevocationPassesTheWaitingCommandsOfItsTenant(t *testing.T) {
	t.Parallel()
	l := newLeader(t)
	l.start(2000, creates("a"))
	l.run(100 * ms)
	revoke := creates("a")
	revoke.class.Lane = lane.Revocation
	revocation, before := l.start(1, revoke)[0], len(l.entries)
	l.run(100 * ms)
	if first := l.entries[before][0]; first != revocation {
		t.Errorf("the next entry begins with %+v", first.class)
	}
}

func TestARevocationPassesTheCostlyOnesOfItsTenant(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]caller{
		"large": {size: 900_000, took: 30 * ms},
		"slow":  {size: 400, took: 100 * ms}, // they are queued before their time is known
	} {
		l := newLeader(t)
		other := l.start(1, paced("other"))
		c.class = lane.Class{Tenant: "a", Lane: lane.Revocation, Kind: 7, Items: 1}
		results := l.start(200, c)
		l.run(time.Second)
		revoke := paced("a")
		revoke.class.Lane = lane.Revocation
		revocations := l.start(1, revoke)
		l.run(time.Minute)
		for _, callers := range [][]*caller{revocations, other} {
			if got := resultOf(callers); got.answered < 1000 || got.slowest > 2*c.took {
				t.Errorf("beside %s results of jobs, tenant %s has %+v", name, callers[0].class.Tenant, got)
			}
		}

		if got := resultOf(results); got.answered < 100 || got.refused > 0 {
			t.Errorf("the %s results of jobs: %+v", name, got)
		}
	}
}

func TestOnlyTenantsWithManyWaitingCommandsAreRefused(t *testing.T) {
	t.Parallel()
	l := newLeader(t)
	var greedy []*caller
	for i := range 5 {
		greedy = append(greedy, l.start(maxQueued+1, creates(fmt.Sprint("greedy", i)))...)
	}
	few := l.start(1000, creates("few"))
	l.run(1)
	if got, want := resultOf(greedy).refused, 5*(maxQueued+1)-maxWaiting-maxWaiting/5; got != want {
		t.Errorf("%d commands were refused, want %d", got, want)
	}
	if got := resultOf(few); got.refused > 0 {
		t.Errorf("a tenant with few commands: %+v", got)
	}
}

func TestOnlyLargeRevocationsAreBounded(t *testing.T) {
	t.Parallel()
	s, now := newScheduler(), time.Unix(1e9, 0)
	add := func(size int) error {
		return s.add(&proposal{command: zeros[:size], class: lane.Class{Tenant: "a", Lane: lane.Revocation}}, now)
	}
	for range maxQueuedBytes / len(zeros) {
		if err := add(len(zeros)); err != nil {
			t.Fatal(err)
		}
	}
	if large, small := add(len(zeros)), add(smallRevocation); !fault.Is(large, fault.HandlerTimeout) || small != nil {
		t.Errorf("a large one: %v; a small one: %v", large, small)
	}
}

func TestOneSlowCommandRefusesNoFastOnes(t *testing.T) {
	t.Parallel()
	l := newLeader(t)
	l.start(1, paced("other"))
	callers := l.start(1000, creates("a"))
	callers[0].took, callers[0].think = time.Second, time.Hour
	l.run(10 * time.Second)
	if got := resultOf(callers); got.refused > 0 || got.answered < 1000 {
		t.Errorf("%+v", got)
	}
}

func TestWaitingRevocationsCostOthersNoRoom(t *testing.T) {
	t.Parallel()
	l := newLeader(t)
	revoke := creates("greedy")
	revoke.class.Lane = lane.Revocation
	all := slices.Concat(l.start(maxWaiting+1, revoke), l.start(100, creates("other")))
	l.run(1)
	if got := resultOf(all); got.refused > 0 {
		t.Errorf("%+v", got)
	}
}

func TestStepsOfTasksDoNotPause(t *testing.T) {
	t.Parallel()
	l := newLeader(t)
	l.start(1, paced("victim"))
	l.start(4, batches("greedy", 100*ms))
	step := batches("greedy", 20*ms)
	step.class.Lane = lane.Step
	steps := l.start(1, step)
	l.run(10 * time.Second)
	if got := resultOf(steps); got.answered < 200 || got.slowest > 130*ms {
		t.Errorf("%+v", got)
	}
}

func TestTheClusterGetsEverySecondTurn(t *testing.T) {
	t.Parallel()
	l := newLeader(t)
	var tenants []*caller
	for i := range 10 {
		c := creates(fmt.Sprint("tenant", i))
		c.took = 2 * ms
		tenants = append(tenants, l.start(20, c)...)
	}
	cluster := l.start(200, caller{size: 400, took: 2 * ms})
	l.run(20 * time.Second)
	if own, others := resultOf(cluster).answered, resultOf(tenants).answered; 10*own < 9*others || 10*others < 9*own {
		t.Errorf("%d commands of the cluster, %d of the tenants", own, others)
	}
}

func TestCostlyStepsOfTheClusterAlternateWithCostlyCommands(t *testing.T) {
	t.Parallel()
	l := newLeader(t)
	step := batches("", 100*ms)
	step.class.Lane = lane.Cluster
	steps, imports := l.start(1, step), l.start(2, batches("importer", 100*ms))
	l.start(1, caller{size: 400, took: ms}) // the turns for its commands repay the debt of the cluster
	l.run(time.Minute)
	if cluster, tenant := resultOf(steps).answered, resultOf(imports).answered; cluster < 250 || tenant < 250 {
		t.Errorf("%d steps of the cluster, and %d batches of the tenant", cluster, tenant)
	}
}

func TestTenantsShareTheTimeEqually(t *testing.T) {
	t.Parallel()
	l := newLeader(t)
	a, b := l.start(40, batches("a", 10*ms)), l.start(20, batches("b", 70*ms))
	l.run(time.Minute)
	if ofA, ofB := 10*resultOf(a).answered, 70*resultOf(b).answered; 10*ofA < 9*ofB || 10*ofB < 9*ofA {
		t.Errorf("%d ms and %d ms", ofA, ofB)
	}
}

// The ordinary commands of a tenant make the others pause, so its costly ones must pause too.
func TestOrdinaryCommandsGiveACostlyTenantNoAdvantage(t *testing.T) {
	t.Parallel()
	beside := func(c caller, took time.Duration, ordinary int) result {
		l := newLeader(t)
		l.start(1, batches("greedy", took))
		for i, c := range l.start(ordinary, paced("greedy")) {
			c.think = time.Duration(i) * 100 * ms
		}
		other := l.start(64, c)
		l.run(3 * time.Minute)
		return resultOf(other)
	}
	for _, took := range []time.Duration{480 * ms, 2 * time.Second} {
		for name, c := range map[string]caller{"batches": batches("other", 8*ms), "large writes": largeWrites("other")} {
			if without, with := beside(c, took, 0), beside(c, took, 20); with.refused > 0 || 3*with.answered < without.answered {
				t.Errorf("%s beside batches of %s: %+v; without the ordinary commands: %+v", name, took, with, without)
			}
		}
	}
}

func TestOrdinaryCommandsPassTheCostlyOnesOfTheirTenant(t *testing.T) {
	t.Parallel()
	for _, took := range []time.Duration{80 * ms, 300 * ms, 2 * time.Second} {
		l := newLeader(t)
		victim, own := l.start(1, paced("victim")), l.start(1, batches("victim", 100*ms))
		own[0].think = time.Second
		l.start(40, batches("greedy", took))
		l.run(time.Minute)
		if got := resultOf(victim); got.answered < 2000 || got.slowest > max(took, 100*ms)+10*ms || resultOf(own).answered < 10 {
			t.Errorf("beside batches of %s: %+v; its own batches: %+v", took, got, resultOf(own))
		}
	}
}

// Entries that overlap must not keep a tenant active that has stopped.
func TestATenantIsAloneAgainAfterAnotherHasStopped(t *testing.T) {
	t.Parallel()
	l := newLeader(t)
	l.start(512, creates("a"))
	l.run(time.Second)
	l.start(1, paced("b"))[0].think = time.Hour
	l.run(2 * activeFor)
	if end := l.active.endBeside("a"); end.After(l.now) {
		t.Errorf("the other tenant is active for another %s", end.Sub(l.now))
	}
}

func TestCostlyTenantsDoNotPauseForEachOther(t *testing.T) {
	t.Parallel()
	l := newLeader(t)
	once := l.start(1, paced("ordinary"))
	once[0].think = time.Hour
	callers := slices.Concat(l.start(4, batches("a", 100*ms)), l.start(4, batches("b", 100*ms)))
	l.run(time.Minute)
	if got := resultOf(callers); got.answered < 570 {
		t.Errorf("%+v", got)
	}
}

// With any mix of callers, each one is answered, entries keep their limits, and nothing is left in the end.
func TestRandomCallersAreAllAnswered(t *testing.T) {
	t.Parallel()
	for seed := range uint64(size.Of(10, 200)) {
		r, l := rand.New(rand.NewPCG(seed, 1)), newLeader(t)
		l.entryBudget = time.Duration(r.IntN(2)) * 100 * ms
		for range 1 + r.IntN(8) {
			l.start(1+r.IntN(6), caller{
				class: lane.Class{Tenant: fmt.Sprint(r.IntN(4)), Lane: lane.Lane(r.IntN(5)), Kind: r.Uint64N(3), Items: 1 + r.IntN(2)*99},
				size:  []int{300, 30_000, 300_000}[r.IntN(3)], took: []time.Duration{ms, 8 * ms, 200 * ms}[r.IntN(3)], think: time.Duration(r.IntN(3)) * 20 * ms,
			})
		}

		for minutes := 1; ; minutes++ { // some seeds ask for many times the leader's capacity
			l.run(time.Minute)
			i := slices.IndexFunc(l.callers, func(c *caller) bool { return len(c.latencies)+c.refused == 0 })
			if i < 0 {
				break
			}
			if minutes == 2 {
				t.Fatalf("seed %d: no answer for %+v", seed, l.callers[i].class)
			}
		}

		l.callers = nil
		l.run(time.Hour)
		if l.waiting != 0 || l.ordinary != 0 || l.grouped != 0 || l.groupedBytes != 0 || l.flyingCost != 0 || l.flyingCostly != 0 || len(l.sentBy) != 0 {
			t.Errorf("seed %d: left over: %+v", seed, l.scheduler)
		}

		for _, callers := range l.entries {
			bytes := 0
			for _, c := range callers {
				bytes += c.size
			}
			if len(callers) > 1 && bytes > maxBatchBytes {
				t.Fatalf("seed %d: an entry has %d commands and %d bytes", seed, len(callers), bytes)
			}
		}

		l.start(1, creates("late"))
		l.run(ms)
		if len(l.queues) != 1 {
			t.Errorf("seed %d: %d queues are kept", seed, len(l.queues))
		}
	}
}
