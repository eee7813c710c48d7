package mirror

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/sleep"
)

// Limits of the pause before the mirror connects again. It doubles while attempts fail quickly.
const (
	minRetryPause = 100 * time.Millisecond
	maxRetryPause = 5 * time.Second
)

// followUntilStopped follows the changes, and connects again after failures that can pass. It returns all errors of
// its first attempt to connect, since they are most likely mistakes in the flags.
func (m *mirror) followUntilStopped(ctx context.Context) error {
	hasRun := false
	for pause := minRetryPause; ; pause = min(2*pause, maxRetryPause) {
		started := time.Now()
		events, err := m.open(ctx)
		opened := err == nil
		if opened {
			hasRun = true
			m.report.resumed()
			err = m.follow(ctx, events)
			events.stop()
		}

		switch {
		case ctx.Err() != nil:
			return nil
		case !hasRun || !isTemporary(err, opened):
			m.stop(ctx, err)
			return err
		}

		if _, ofWeir := errors.AsType[*failure.CallError](err); !ofWeir {
			m.closeDatabase(ctx)
		}

		if time.Since(started) > maxRetryPause {
			pause = minRetryPause
		}

		m.report.interrupted(err)
		sleep.For(ctx, pause)
	}
}

// isTemporary reports whether to connect again after an error. A token that ended an open stream gets one more attempt,
// because its file may have a new one.
func isTemporary(err error, opened bool) bool {
	if f, ok := fault.Of(err); ok {
		return f.Retryable() || (opened && (f.Status() == http.StatusUnauthorized || f.Code == fault.InvalidCursor))
	}

	if _, ok := errors.AsType[*pgconn.PgError](err); ok {
		// Connections, deadlocks, resources, shutdowns, timeouts and a standby; then a table or a column that is gone.
		return hasCode(err, "08", "40", "53", "57", "25P03", lockNotAvailable, "25006") ||
			(opened && hasCode(err, "3F000", "42P01", "42703", "42704", "42804", "42883"))
	}

	_, isUsage := errors.AsType[*failure.UsageError](err)
	_, isFinal := errors.AsType[*failure.ExitError](err)

	// The lock can still belong to the session that this mirror has lost.
	return (!isUsage && !isFinal) || errors.Is(err, errLocked)
}

// open connects, and opens the stream at the position of the tables. It invalidates those that have another or none.
// Their comparisons start after the opening, so no change falls between the two.
func (m *mirror) open(ctx context.Context) (*stream, error) {
	if err := m.connect(ctx); err != nil {
		return nil, err
	}

	var position op.Cursor
	if at := slices.IndexFunc(m.tables, func(t *table) bool { return t.state.position != "" }); at >= 0 {
		position = m.tables[at].state.position
	}

	events, err := m.source.openStream(ctx, position)
	if position != "" && fault.Is(err, fault.InvalidCursor) { // the cluster has another key
		position = ""
		events, err = m.source.openStream(ctx, position)
	}

	if err != nil {
		return nil, err
	}

	for _, t := range m.tables {
		if position == "" || t.state.position != position {
			t.forgetPosition()
		}
	}

	return events, nil
}

// follow applies the events, and one page of a comparison between any two batches, until either fails.
func (m *mirror) follow(ctx context.Context, events *stream) error {
	for turn := 0; ; turn++ {
		messages, err := events.next(ctx, m.nextDue())
		if err != nil {
			return err
		}

		if len(messages) > 0 {
			if err := m.apply(ctx, changesOf(messages)); err != nil {
				return err
			}
		}

		if err := m.runDue(ctx, turn); err != nil {
			return err
		}

		if !m.report.printed && !slices.ContainsFunc(m.tables, func(t *table) bool { return t.state.outdated }) {
			if err := m.report.print(m.tables); err != nil {
				return &failure.ExitError{Status: fault.ExitFailure, Err: err}
			}
		}
	}
}

// nextDue returns the time at which runDue has work.
func (m *mirror) nextDue() time.Time {
	var times []time.Time
	for _, t := range m.tables {
		times = append(times, t.comparisonDue(m.interval))
		if !t.contractsDue.IsZero() {
			times = append(times, t.contractsDue)
		}
	}

	return slices.MinFunc(times, time.Time.Compare)
}

// runDue reads the contracts that are due, and compares one page. Tables take turns, so a large one delays no other.
func (m *mirror) runDue(ctx context.Context, turn int) error {
	var due []*table
	for _, t := range m.tables {
		if !t.contractsDue.IsZero() && time.Until(t.contractsDue) <= 0 {
			if err := m.readContracts(ctx, t); err != nil {
				return err
			}
		}

		if time.Until(t.comparisonDue(m.interval)) <= 0 {
			due = append(due, t)
		}
	}

	if len(due) == 0 {
		return nil
	}

	return m.comparePage(ctx, due[turn%len(due)])
}
