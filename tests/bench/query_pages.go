package main

import (
	"bufio"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/tests/bench/fatal"
	"github.com/weir-store/weir/tests/bench/postgres"
)

// listing is the result of reading all pages of a list.
type listing struct {
	rows []string
	// milliseconds is the sum of the times of the calls, without the time for decoding the answers.
	milliseconds float64
}

// allPages reads all tickets by a field and in the order of their IDs, in pages of the largest size.
func (b *queryBench) allPages(ctx context.Context) error {
	b.warm(ctx, firstByField())
	byField, plain := b.readPages(ctx, "&order=-data.due"), b.readPages(ctx, "")
	if !slices.Equal(plain.rows, slicesx.Map(b.Order, strconv.Itoa)) || len(byField.rows) != b.Tickets {
		return fmt.Errorf("the plain pages have %d tickets, which must be in the order of their IDs, and those by a field %d", len(plain.rows), len(byField.rows))
	}
	reportListings("Weir", byField, plain)
	if b.postgresURL == "" {
		return nil
	}
	b.loadPostgres(ctx)
	session := postgres.Session{URL: b.postgresURL, Options: "-c role=by_subquery -c app.caller=all -c enable_sort=off"}
	theirsByField, theirsPlain := b.fetchPages(ctx, session, "due DESC, id"), b.fetchPages(ctx, session, "id")
	if !slices.Equal(byField.rows, theirsByField.rows) || !slices.Equal(plain.rows, theirsPlain.rows) {
		return fmt.Errorf("the pages of PostgreSQL have other tickets, or another order; those by a field have %d", len(theirsByField.rows))
	}
	reportListings("PostgreSQL, with a cursor", theirsByField, theirsPlain)
	return nil
}

func reportListings(store string, byField, plain listing) {
	report(store, "ratio %.2f; %d tickets by a field in %.0f ms, plain in %.0f ms", byField.milliseconds/plain.milliseconds, len(plain.rows), byField.milliseconds, plain.milliseconds)
}

// readPages follows the cursors of a list of the caller all, which has further parameters.
func (s *ticketStore) readPages(ctx context.Context, parameters string) (all listing) {
	c := s.as("all").connect(s.measured)
	defer c.Close()
	first := fmt.Sprintf("GET /v1/objects?type=%s&limit=%d%s", ticketType, op.MaxLimit, parameters)
	for route := first; ; {
		var page reply
		all.milliseconds += timed(func() { page = fatal.Must(c.call(ctx, route, "")) })
		all.rows = append(all.rows, rowsOf(page)...)
		cursor := page.text("next_cursor")
		if cursor == "" {
			return all
		}
		route = first + "&cursor=" + cursor
	}
}

// fetchPages reads all tickets from a cursor in psql, which prints the time of each statement after its rows.
func (s *ticketStore) fetchPages(ctx context.Context, session postgres.Session, order string) (all listing) {
	script := "\\timing on\nBEGIN;\nDECLARE pages CURSOR FOR " + selectTickets + "ORDER BY " + order + ";\n" +
		strings.Repeat(fmt.Sprintf("FETCH %d FROM pages;\n", op.MaxLimit), s.Tickets/op.MaxLimit+1)
	psql := session.Command(ctx, strings.NewReader(script), "psql", "-XwqAt", "-v", "ON_ERROR_STOP=1")
	psql.Env = append(psql.Env, "LC_ALL=C")
	lines := bufio.NewScanner(fatal.Must(psql.StdoutPipe()))
	fatal.Check(psql.Start())
	for lines.Scan() {
		if number, _, isRow := strings.Cut(lines.Text(), "|"); isRow {
			all.rows = append(all.rows, strings.Clone(number))
			continue
		}
		var took float64
		fatal.Must(fmt.Sscanf(lines.Text(), "Time: %f ms", &took))
		all.milliseconds += took
	}
	fatal.Check(lines.Err())
	fatal.Check(psql.Wait())
	return all
}
