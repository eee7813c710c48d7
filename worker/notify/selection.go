package notify

import (
	"log/slog"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

const (
	// maxEntries and maxCandidates limit the work on one state, also if it finds no recipient.
	maxEntries    = 256
	maxCandidates = 2000

	// A command may write 5,000 keys. These are the most that one recipient takes, for its row and for each further channel.
	maxWrites     = 4900
	rowWrites     = 7
	channelWrites = 8
)

// selection finds the notifications of one command, on one confirmed state.
type selection struct {
	view  *op.View
	rules *ruleCache
	quiet *quietHours
	log   *slog.Logger

	position notifications.Position
	matches  []notifications.Match
	// matched reports whether an event passed the filters of a rule, with or without recipients.
	matched                        bool
	candidates, recipients, writes int
}

func newSelection(v *op.View, rules *ruleCache, from notifications.Position, log *slog.Logger) *selection {
	rules.refresh(v)
	return &selection{view: v, rules: rules, quiet: newQuietHours(v, log), log: log, position: from}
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
	at := &s.position
	for _, src := range s.rules.sources(s.view, e) {
		switch {
		case e.Number > at.Event || src.name > at.Source:
			at.Event, at.Source, at.Recipient = e.Number, src.name, ""
		case src.name < at.Source:
			continue
		}
		if s.matched = true; !s.source(src, e) {
			return false
		}
	}
	return true
}

// source is event for one source.
func (s *selection) source(src source, e *events.Event) (complete bool) {
	m, writes := src.match, rowWrites
	for _, channel := range src.channels {
		if channel != rule.InApp {
			writes += channelWrites
		}
	}
	complete = true
	for cursor, id := range src.candidates(s.position.Recipient) {
		if s.candidates == maxCandidates || s.recipients == notifications.MaxCreate || s.writes+writes > maxWrites {
			complete = false
			break
		}
		s.position.Recipient = cursor
		if s.candidates++; id == "" {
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
