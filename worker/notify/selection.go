package notify

import (
	"log/slog"
	"math"
	"slices"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/notifications/backlog"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
)

const (
	// maxEntries and maxCandidates limit the work on one state, also if it finds no recipient.
	maxEntries    = 256
	maxCandidates = 2000
	// maxDuration ends a selection whose decisions are slow, since the command repeats them while all others wait.
	maxDuration = 100 * time.Millisecond

	// A command may write 5,000 keys. These are the most that one recipient takes, for its row and for each further channel.
	maxWrites     = 4900
	rowWrites     = 7
	channelWrites = 8
	// accountWrites are the keys of an account's limits and of one event in its backlog.
	accountWrites = 6
)

// selection finds the notifications of one command, on one confirmed state.
type selection struct {
	view  *op.View
	rules *ruleCache
	quiet *quietHours
	log   *slog.Logger
	// limit is the time that the selection may take since began; zero if it has none.
	began time.Time
	limit time.Duration

	position notifications.Position
	matches  []notifications.Match
	deferred []notifications.Deferred
	// used counts the candidates of each owner since the reader last reached the end of the trail.
	used map[urn.ID]int
	// rooms and queued cache the limits and the queues, including the effects of this command.
	rooms  map[growth.Account]int64
	queued map[backlog.QueueID]bool
	// matched reports whether an event passed the filters of a rule, with or without recipients.
	matched                        bool
	candidates, recipients, writes int
}

func newSelection(v *op.View, rules *ruleCache, from notifications.Position, log *slog.Logger) *selection {
	rules.refresh(v)
	return &selection{
		view: v, rules: rules, quiet: newQuietHours(v, log), log: log, began: time.Now(), position: from,
		used: map[urn.ID]int{}, rooms: map[growth.Account]int64{}, queued: map[backlog.QueueID]bool{},
	}
}

// fill moves the position until the command is full. It reports whether the trail has more.
func (s *selection) fill() (more bool) {
	span := audit.After(s.view, s.position.Position, maxEntries)
	if span.Gap == audit.GapPruned {
		s.log.Warn("audit entries were pruned before notifications were created for them", "entries", span.Next.Sequence-s.position.Sequence)
	}
	if span.Gap != "" {
		if span.Next.Sequence != s.position.Sequence {
			s.position = notifications.Position{}
		}
		s.position.Position = span.Next
		return true
	}
	for _, entry := range span.Entries {
		for _, e := range events.All(s.view, entry) {
			if e.Number >= s.position.Event && !s.event(e) {
				return true
			}
		}
		s.position = notifications.Position{Position: audit.Position{Incarnation: s.position.Incarnation, Sequence: entry.Sequence}}
	}
	return s.position.Sequence < audit.Size(s.view)
}

// event selects the recipients of an event that follow the position. It returns false if the command is full.
func (s *selection) event(e *events.Event) bool {
	sources, at := s.rules.sources(s.view, e), &s.position
	if len(sources) == 0 {
		return true
	}

	s.matched = true
	if e.Number > at.Event {
		at.Event, at.Source, at.Recipient = e.Number, "", ""
	}

	if feature.NotificationBacklog.Enabled(s.view) && (at.Source == "" || isAccountKey(at.Source)) {
		return s.byAccount(sources, e)
	}

	// An event that was begun below that level is completed in the same order, and without limits.
	for _, src := range sources {
		s.rooms[src.account] = math.MaxInt64
	}

	done := backlog.Progress{Source: at.Source, Recipient: at.Recipient}
	complete := s.continueAt(&done, sources, e, maxCandidates)
	at.Source, at.Recipient = done.Source, done.Recipient
	return complete
}

// continueAt selects the recipients that follow done, and moves it. It returns false if the command is full or has until candidates,
// or if the account of a source has no room. A source that is begun needs no room, so an event of any size completes.
func (s *selection) continueAt(done *backlog.Progress, sources []source, e *events.Event, until int) (complete bool) {
	for _, src := range sources {
		if src.name < done.Source {
			continue
		}
		if src.name > done.Source {
			*done = backlog.Progress{Source: src.name}
		}
		room, before := s.room(src.account), s.recipients
		if room <= 0 && done.Recipient == "" {
			return false
		}
		complete = s.source(src, e, &done.Recipient, min(until, maxCandidates))
		s.rooms[src.account] = room - int64(s.recipients-before)
		if !complete {
			return false
		}
	}
	return true
}

// room returns the number of recipients that are left for an account.
func (s *selection) room(a growth.Account) int64 {
	if _, known := s.rooms[a]; !known {
		s.rooms[a] = growth.Recipients.Room(s.view, s.view.Time, a)
	}
	return s.rooms[a]
}

// source is continueAt for one source.
func (s *selection) source(src source, e *events.Event, after *string, until int) (complete bool) {
	m, writes := src.match, rowWrites
	for _, channel := range src.channels {
		if channel != rule.InApp {
			writes += channelWrites
		}
	}
	complete = true
	for cursor, id := range src.candidates(*after) {
		if s.candidates >= until || s.recipients == notifications.MaxCreate || s.writes+writes > maxWrites || s.slowerThan(s.limit) {
			complete = false
			break
		}
		*after = cursor
		s.candidates++
		if id == "" {
			continue
		}
		if v, active := rule.ViewOf(s.view, id); active && src.admits(v, e, cursor) {
			m.Recipients = append(m.Recipients, s.recipient(id, src))
			s.recipients, s.writes = s.recipients+1, s.writes+writes
		}
	}
	if len(m.Recipients) > 0 {
		m.EventID, m.Sequence = e.ID, e.Sequence
		s.matches = append(s.matches, m)
	}
	return complete
}

// slowerThan reports whether the selection has lasted for d, and has made progress.
func (s *selection) slowerThan(d time.Duration) bool {
	return d > 0 && s.candidates > 0 && time.Since(s.began) >= d
}

// recipient returns a principal with the facts that the channels of a source need.
func (s *selection) recipient(id urn.ID, src source) notifications.Recipient {
	r := notifications.Recipient{ID: id}
	if slices.Contains(src.channels, rule.Email) {
		_, status := mail.AddressOf(s.view, s.view.Sealer, id)
		r.HasAddress = status == mail.AddressOK || status == mail.AddressSuppressed && src.match.Topic == rule.Security
	}
	if (r.HasAddress || slices.Contains(src.channels, rule.Webhook)) && src.match.Topic != rule.Security {
		r.QuietUntil = s.quiet.until(notifications.PreferencesOf(s.view, id))
	}
	return r
}
