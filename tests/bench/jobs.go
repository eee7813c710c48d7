package main

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/weir-store/weir/internal/load"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/tests/bench/fatal"
	"github.com/weir-store/weir/tests/bench/sample"
)

const (
	jobClients = 8
	// settlePerJob is the time for the compactions that follow a fill. The workload runs meanwhile, but is not measured.
	settlePerJob = 40 * time.Microsecond
)

// jobLoad describes the calls that each client repeats.
type jobLoad struct {
	name, queue string
	// waiting is the number of jobs that are enqueued before the run, and size the number of jobs in a call.
	waiting, size int
	// finishes makes a client reserve and acknowledge as many jobs as it has enqueued.
	finishes bool
	rate     float64
}

func jobs(context.Context) {
	d := secondsFlag("seconds", 10*time.Second, "length of each run")
	waiting := countFlag("waiting", 1_000_000, jobClients, "number of waiting jobs in the last run")
	parseFlags()
	c := startCluster()
	owner, worker := c.newUser(), c.newPrincipal("service", "job.work")
	idleWorkers(worker)
	for _, l := range []jobLoad{
		{name: "one by one, 100 waiting", queue: "few", waiting: 100, size: 1, finishes: true, rate: 100},
		{name: "enqueue in batches of 50", queue: "enqueue", size: 50},
		{name: "whole cycle in batches of 50", queue: "cycle", size: 50, finishes: true},
		{name: "whole cycle, one by one", queue: "single", size: 1, finishes: true},
		// Each client adds a job, and a group holds at most 1,000,000.
		{name: fmt.Sprintf("one by one, %d waiting", *waiting), queue: "many", waiting: *waiting - jobClients, size: 1, finishes: true, rate: 100},
	} {
		l.measure(owner, worker, *d)
	}
}

// idleWorkers reports the cost of workers that wait for jobs. Their calls are spread evenly over the time of one wait.
func idleWorkers(worker principal) {
	const workers, wait = 1000, 20 * time.Second
	c := worker.cluster
	observe := func(label string) {
		time.Sleep(wait)
		before := c.logEntries()
		percent := c.cpuUse(wait)
		report(label, "%.1f %% of a core, %.0f log entries", percent, c.logEntries()-before)
	}
	observe("idle nodes")
	reserve := request("POST /v1/queues/idle/reserve", fmt.Sprintf(`{"wait_seconds":%.0f}`, wait.Seconds()))
	stop := worker.keepCalling(workers, withKeys(func(ctx context.Context, c *conn, n int) error {
		if n < workers {
			sleep.For(ctx, wait*time.Duration(n)/workers)
		}
		return reserve(ctx, c, n)
	}))
	observe("with 1,000 waiting workers")
	stop()
}

// items returns the body that enqueues n jobs.
func (l jobLoad) items(n int) string {
	job := `{"queue":"` + l.queue + `","name":"report.render","payload":{"report":1042,"format":"pdf","title":"Revenue by region, first quarter"}}`
	return `{"items":[` + join(n, same(job)) + `]}`
}

func (l jobLoad) measure(owner, worker principal, d time.Duration) {
	const enqueue, most = "POST /v1/jobs/bulk", 100
	parallel((l.waiting+most-1)/most, jobClients, func(i int) {
		owner.on(i).call(enqueue, "%s", l.items(min(most, l.waiting-i*most)))
	})
	config := load.Config{Clients: jobClients, Warmup: time.Duration(l.waiting) * settlePerJob, Duration: d, Rate: l.rate}
	items, counts := l.items(l.size), time.Now().Add(config.Warmup)
	var mu sync.Mutex // guards reserves
	var reserves sample.Sample
	r := owner.drive(config, withKeys(func(ctx context.Context, c *conn, _ int) error {
		c.headers = owner.headers()
		if _, err := c.call(ctx, enqueue, items); err != nil || !l.finishes {
			return err
		}
		c.headers = worker.headers()
		began := time.Now()
		reserved, err := c.call(ctx, "POST /v1/queues/"+l.queue+"/reserve", fmt.Sprintf(`{"max":%d}`, l.size))
		if err != nil {
			return err
		}
		if began.After(counts) {
			mu.Lock()
			reserves = append(reserves, sample.Milliseconds(time.Since(began)))
			mu.Unlock()
		}
		return l.finish(ctx, c, reserved)
	}))
	fatal.Check(r.First)
	size := float64(l.size)
	report(l.name, "%.0f jobs/s, %.0f µs of CPU each, heap %d MiB", r.PerSecond()*size, r.ServersEach()/size, slices.Max(owner.cluster.memory()))
	if l.finishes {
		report("  reserve", "%s", reserves.Latency())
	}
}

func (l jobLoad) finish(ctx context.Context, c *conn, reserved reply) error {
	ids, leases := reserved.texts("id"), reserved.texts("lease_token")
	items := join(len(ids), func(i int) string { return `{"id":"` + ids[i] + `","lease_token":"` + leases[i] + `","outcome":"ack"}` })
	finished, err := c.call(ctx, "POST /v1/jobs/finish", `{"items":[`+items+`]}`)
	if n := bytes.Count(finished, []byte(`"completed"`)); err == nil && n != l.size {
		return fmt.Errorf("%d of %d jobs were completed", n, l.size)
	}
	return err
}

func schedules(context.Context) {
	count := countFlag("schedules", 10_000, 1, "number of schedules")
	parseFlags()
	user := startCluster().newUser()
	due := time.Now().Add(20 * time.Second).Truncate(time.Minute).Add(time.Minute)
	const schedule = `{"cron":"* * * * *","start_at":%q,"job":{"queue":"minutes","name":"tick","payload":{"n":1}}}`
	user.batch("schedule.create", *count, same(fmt.Sprintf(schedule, due.Format(time.RFC3339))))
	time.Sleep(time.Until(due) + 5*time.Second) // polling would compete with the measured work
	var late sample.Sample
	_, pages := user.pages("/v1/jobs?limit=200")
	for _, page := range pages {
		created := page.texts("created_at")
		for i, planned := range page.texts("scheduled_for") {
			if fatal.Must(time.Parse(time.RFC3339, planned)).Equal(due) {
				late = append(late, sample.Milliseconds(fatal.Must(time.Parse(time.RFC3339, created[i])).Sub(due)))
			}
		}
	}
	fatal.Require(len(late) == *count, "%d jobs for %d schedules", len(late), *count)
	report(fmt.Sprint("lateness of ", *count, " schedules"), "%s", late.Latency())
}
