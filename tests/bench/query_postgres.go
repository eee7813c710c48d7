package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math"
	"runtime"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"

	"github.com/weir-store/weir/tests/bench/fatal"
	"github.com/weir-store/weir/tests/bench/postgres"
	"github.com/weir-store/weir/tests/bench/sample"
)

// ticketIndexes are built after the load, in two sessions.
var ticketIndexes = []string{
	`CREATE INDEX by_words ON tickets USING gin (words);
	CREATE INDEX by_number ON tickets (number);`,
	`CREATE UNIQUE INDEX by_id ON tickets (id);
	CREATE INDEX by_scope_and_id ON tickets (scope_id, id);
	CREATE INDEX by_assignee ON tickets (assignee, id);
	CREATE INDEX by_due ON tickets (due DESC, id);
	CREATE INDEX by_scope_and_due ON tickets (scope_id, due DESC, id);
	CREATE INDEX open_by_due ON tickets (project, status, due DESC, id) INCLUDE (scope_id);
	CREATE INDEX open_by_scope_and_due ON tickets (scope_id, project, status, due DESC, id);
	CREATE INDEX by_scope_and_status ON tickets (scope_id, status);
	CREATE INDEX estimates ON tickets (scope_id, status) INCLUDE (estimate);`,
}

// plan is a policy with settings of the planner. The planner has no statistics about the scopes of a caller, so each question gets the
// fastest plan of a trial.
type plan struct{ name, options string }

var plans = []plan{
	{"array policy", "-c role=by_array"},
	{"array policy, bitmap scans", "-c role=by_array -c enable_indexscan=off -c enable_seqscan=off"},
	{"subquery policy", "-c role=by_subquery"},
	{"lookup policy", "-c role=by_lookup"},
}

// loadPostgres copies the tickets unless an earlier run did so with the same schema, and reads them into the server's memory.
func (b *queryBench) loadPostgres(ctx context.Context) {
	admin := postgres.Session{URL: b.postgresURL}
	schema := strconv.FormatUint(uint64(crc32.ChecksumIEEE(fmt.Append(nil, embedded("query.sql"), ticketIndexes))), 10)
	if fatal.Must(admin.SQL(ctx, "SELECT obj_description(to_regclass('loaded'))")) != schema {
		report("load of PostgreSQL", "%.0f ms", timed(func() { b.copyToPostgres(ctx, admin) }))
		fatal.Must(admin.SQL(ctx, "CREATE TABLE loaded (); COMMENT ON TABLE loaded IS '"+schema+"'; CHECKPOINT;"))
	}
	report("PostgreSQL", "%s", fatal.Must(admin.SQL(ctx, `SET client_min_messages = warning; CREATE EXTENSION IF NOT EXISTS pg_prewarm;
		SELECT current_setting('server_version') || ', tickets and indexes ' || pg_size_pretty(8192 * sum(pg_prewarm(oid)))
		FROM pg_class WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'i')`)))
}

func (b *queryBench) comparePostgres(ctx context.Context) (err error) {
	b.loadPostgres(ctx)
	fmt.Println("One server with prepared statements and a connection for each caller, without snippets. A ratio above 1 means that Weir is slower.")
	for _, q := range b.questions {
		got, session := b.warm(ctx, q), b.fastestPlan(ctx, q)
		want := firstColumn(fatal.Must(session.SQL(ctx, q.sql)))
		if !slices.Equal(got, want) {
			err = errors.Join(err, fmt.Errorf("%s: Weir returns %v, and PostgreSQL %v", q.name, got, want))
			continue
		}
		b.compareLatencies(fmt.Sprintf("%s, the same %d rows", q.name, len(got)), [2]string{"Weir", "PostgreSQL"},
			func() sample.Sample { return b.repeat(ctx, q, b.duration) },
			func() sample.Sample { return repeatSQL(ctx, session, q.sql, b.duration) })
	}
	return err
}

// firstColumn returns the first value of each row in the output of psql.
func firstColumn(rows string) (values []string) {
	for line := range strings.Lines(rows) {
		first, _, _ := strings.Cut(strings.TrimSpace(line), "|")
		values = append(values, first)
	}
	return values
}

// fastestPlan tries each plan for a second. The session belongs to one caller, which saves the statement that a pool would need.
func (b *queryBench) fastestPlan(ctx context.Context, q question) (best postgres.Session) {
	var trials []string
	lowest := math.Inf(1)
	for _, p := range plans {
		session := postgres.Session{URL: b.postgresURL, Options: p.options + " -c app.caller=" + q.caller}
		median := repeatSQL(ctx, session, q.sql, time.Second).At(50)
		if median < lowest {
			best, lowest = session, median
		}
		trials = append(trials, fmt.Sprintf("%s %.2f ms", p.name, median))
	}
	report(q.name+", trials", "%s", strings.Join(trials, "; "))
	return best
}

// repeatSQL runs a prepared statement in a loop on one connection, for whole seconds, and returns the latencies.
func repeatSQL(ctx context.Context, session postgres.Session, statement string, d time.Duration) (latencies sample.Sample) {
	logs := newFolder()
	output(session.Bench(ctx, statement, logs, "-T", strconv.Itoa(int(math.Ceil(d.Seconds())))))
	fatal.Check(postgres.Transactions(logs, func(_ int64, began, ended time.Time) {
		latencies = append(latencies, sample.Milliseconds(ended.Sub(began)))
	}))
	if len(latencies) == 0 { // the first statement, which also prepares and plans, has taken all the time
		return repeatSQL(ctx, session, statement, 2*d)
	}
	return latencies
}

// copyToPostgres copies the memberships and the tickets. The IDs have the same order in both stores.
func (s *ticketStore) copyToPostgres(ctx context.Context, admin postgres.Session) {
	fatal.Must(admin.SQL(ctx, embedded("query.sql")))
	for _, caller := range ticketCallers {
		from, to := s.scopesOf(caller)
		fatal.Must(admin.SQL(ctx, fmt.Sprintf("INSERT INTO memberships SELECT '%s', generate_series(%d, %d)", caller, from, to-1)))
	}
	parts := runtime.GOMAXPROCS(0)
	parallel(parts, parts, func(part int) {
		in, out := io.Pipe()
		go func() {
			w := bufio.NewWriterSize(out, 1<<16)
			for id := s.Tickets * part / parts; id < s.Tickets*(part+1)/parts; id++ {
				scope := sort.Search(s.Scopes, func(scope int) bool { return s.first(scope+1) > s.Order[id] })
				_, _ = fmt.Fprintf(w, "%d\t%d\t%s\n", id, scope, ticket(s.Order[id])) // Flush returns the error
			}
			out.CloseWithError(w.Flush())
		}()
		output(admin.Command(ctx, in, "psql", "-Xwq", "-c", "COPY tickets (id, scope_id, data) FROM STDIN"))
	})
	parallel(len(ticketIndexes), len(ticketIndexes), func(i int) { fatal.Must(admin.SQL(ctx, ticketIndexes[i])) })
	fatal.Must(admin.SQL(ctx, "VACUUM ANALYZE"))
}
