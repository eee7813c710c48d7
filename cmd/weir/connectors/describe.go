package connectors

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
)

// describe returns a connector as text, with the next step if it waits for a person.
func describe(c *connector.Connector) string {
	rows := append(partyRows(c), statusRows(&c.Status)...)
	if a := c.Agreement; a != nil && c.Ended == nil {
		rows = append(rows, agreementRows("agreement", a, cmp.Or(c.Terms, &a.ShownTerms))...)
		rows = append(rows,
			[]string{"expires", when(c.ExpiresAt)},
			[]string{"outgoing scope", string(c.OutgoingScopeID)},
			[]string{"incoming scope", string(c.IncomingScopeID)},
			[]string{"checks", textIf(c.Checks, "your schemas apply to new versions from the partner")},
		)

		if p := c.Proposal; p != nil {
			rows = append(rows, agreementRows("proposal", p, cmp.Or(p.Restriction.Local, &p.ShownTerms))...)
		}
	}
	return Table(rows) + nextStep(c)
}

func partyRows(c *connector.Connector) [][]string {
	rows := [][]string{{"connector", string(c.ID)}, {"name", c.Name}, {"organization", string(c.OrgID)}}
	if p := c.Partner; p != nil {
		rows = append(rows, [][]string{{"partner", p.Name}, {"endpoints", strings.Join(p.Endpoints, ", ")}, {"partner's key", p.LogKey}, {"partner's words", p.Words}}...)
	}
	return append(rows, []string{"your words", c.Words})
}

// agreementRows returns a version of the agreement with the terms that apply under it.
func agreementRows(label string, a *connector.ShownAgreement, t *connector.ShownTerms) [][]string {
	direction := func(types []string, l connector.Limits) string {
		if len(types) == 0 {
			return "nothing"
		}
		return fmt.Sprintf("%s (at most %s and %s a minute)", strings.Join(types, ", "), count(l.ObjectsPerMinute, "object", "objects"), size(l.BytesPerMinute))
	}

	// A side repeats its restriction to start a comparison, also if that restricts nothing.
	narrows := func(r *connector.ShownTerms) bool { return r != nil && !reflect.DeepEqual(*r, a.ShownTerms) }
	restricting := connector.Sides{Local: narrows(a.Restriction.Local), Remote: narrows(a.Restriction.Remote)}

	return [][]string{
		{label, fmt.Sprintf("version %d, %s", a.Version, a.Digest)},
		{"  approved by", cmp.Or(sides(a.Approved), "no side yet")},
		{"  restricted by", sides(restricting)},
		{"  you send", direction(t.Send, t.Limits)},
		{"  you receive", direction(t.Receive, t.ReceiveLimits)},
		{"  lease", fmt.Sprintf("%d s", t.LeaseSeconds)},
		{"  files", textIf(t.Files, "travel with their objects, in both directions")},
		{"  routing", textIf(t.Routing, "the partner may share your objects within its organization")},
		{"  routing", textIf(t.ReceiveRouting, "you may share the partner's objects within your organization")},
	}
}

// textIf returns a text, or nothing for a row that is left out.
func textIf(applies bool, text string) string {
	if !applies {
		return ""
	}

	return text
}

func nextStep(c *connector.Connector) string {
	var text string
	a, command := cmp.Or(c.Proposal, c.Agreement), "weir connector %s "+output.Clean(string(c.ID))
	switch {
	case a == nil || c.Ended != nil:
	case c.State == connector.Invited:
		text = "send the invitation to the partner, who runs: weir connector accept FILE\n      then compare the words by telephone, and run: " + fmt.Sprintf(command, "approve")
	case !a.Approved.Local && c.Proposal != nil:
		text = "to agree to the proposal, run: " + fmt.Sprintf(command, "approve")
	case !a.Approved.Local:
		text = "compare the words with the partner by telephone, and run: " + fmt.Sprintf(command, "approve")
	case !a.Approved.Remote:
		text = "the partner must approve too"
	case c.SuspendedBy != nil && c.SuspendedBy.Local:
		text = "to end your suspension, run: " + fmt.Sprintf(command, "resume")
	case c.Problem != nil || c.Status.Status == connector.Hidden || c.Status.Status == connector.Silent:
		text = "to find the cause, run: " + fmt.Sprintf(command, "doctor")
	}
	if text == "" {
		return ""
	}
	return "\nnext: " + text + "\n"
}

var meanings = map[string]string{
	connector.Hidden:  "the lease is over, so the partner's objects cannot be read",
	connector.Silent:  "the partner does not answer",
	connector.Behind:  "changes wait for the partner",
	connector.Flowing: "objects were exchanged in the last minute",
	connector.Idle:    "nothing was exchanged in the last minute",
}

func statusRows(s *connector.Status) [][]string {
	rows := [][]string{{"state", s.State}}
	add := func(label string, shown bool, format string, args ...any) {
		if shown {
			rows = append(rows, []string{label, fmt.Sprintf(format, args...)})
		}
	}
	add("status", s.Status != s.State, "%s: %s", s.Status, meanings[s.Status])
	if by := s.SuspendedBy; by != nil {
		add("suspended by", by.Local, "this side (%s)", by.Reason)
		add("suspended by", by.Remote, "the partner (%s)", by.RemoteReason)
	}
	if e := s.Ended; e != nil {
		add("ended by", true, "%s (%s) at %s", sideName(e.Side), e.Reason, when(e.At))
	}
	add("purge", s.Purge != "", "%s by the partner", s.Purge)
	add("lease left", s.LeaseLeft > 0, "%d s", s.LeaseLeft)
	add("backlog", s.Backlog > 0, "%s, the oldest for %d s", count(s.Backlog, "change", "changes"), s.BacklogAge)
	add("files waiting", s.FilesWaiting > 0, "%d", s.FilesWaiting)
	add("unconfirmed purges", s.UnconfirmedPurges > 0, "%d", s.UnconfirmedPurges)

	add("comparing", s.Comparing, "yes")
	if p := s.Problem; p != nil {
		add("problem", true, "%s: %s; nothing is sent until weir connector retry", p.Code, p.Detail)
	}
	return append(rows, [][]string{
		{"last answer", when(s.AnsweredAt)},
		{"last error", s.LastError},
		{"sent", progress(s.Sent)},
		{"not sent", counts(s.Dropped)},
		{"received", progress(s.Received)},
		{"lost here", loss(s.Lost.Local)},
		{"lost at partner", loss(s.Lost.Remote)},
	}...)
}

func progress(d *connector.Direction) string {
	if d == nil || d.Number == 0 && len(d.Outcomes) == 0 {
		return ""
	}
	if d.Number == 0 {
		return fmt.Sprintf("%s; nothing yet in epoch %d", counts(d.Outcomes), d.Epoch)
	}
	return fmt.Sprintf("%s; at %s", cmp.Or(counts(d.Outcomes), "no receipt yet"), mark(d.Mark))
}

func mark(m wire.Mark) string { return fmt.Sprintf("item %d of epoch %d", m.Number, m.Epoch) }

func loss(l *wire.Loss) string {
	if l == nil {
		return ""
	}
	var parts []string
	if l.LastEntry != 0 {
		parts = append(parts, "audit entries "+span(l.FirstEntry, l.LastEntry))
	}
	for i, s := range []*wire.Span{l.Sent, l.Received} {
		if s != nil {
			parts = append(parts, fmt.Sprintf("%s after %s up to %s", []string{"sent", "received"}[i], mark(s.After), mark(s.Upto)))
		}
	}
	return cmp.Or(strings.Join(parts, "; "), "nothing of this connector, in the last restore")
}

func counts(c connector.Counts) string {
	parts := slicesx.Map(slices.Sorted(maps.Keys(c)), func(name string) string { return fmt.Sprintf("%d %s", c[name], name) })
	return strings.Join(parts, ", ")
}

func sides(s connector.Sides) string {
	switch {
	case s.Local && s.Remote:
		return "both sides"
	case s.Local:
		return sideName(connector.Local)
	case s.Remote:
		return sideName(connector.Remote)
	}
	return ""
}

func size(bytes uint64) string {
	if bytes%(1<<20) == 0 {
		return fmt.Sprintf("%d MiB", bytes>>20)
	}
	return count(bytes, "byte", "bytes")
}

func when(t state.Time) string {
	if t == 0 {
		return ""
	}
	return time.UnixMicro(int64(t)).UTC().Format(time.RFC3339)
}

func describeIdentity(i *connector.Identity) string {
	rows := [][]string{
		{"words", i.Words}, {"log key", i.LogKey}, {"endpoints", cmp.Or(strings.Join(i.Endpoints, ", "), "none; start the nodes with --federation-listen")},
	}
	for _, pin := range i.TLSKeys {
		rows = append(rows, []string{"TLS key", pin})
	}
	if i.Unconfirmed > 0 {
		rows = append(rows, []string{"rotation", "waits for " + count(i.Unconfirmed, "partner", "partners")})
	}
	return Table(append(rows, []string{"witness key", i.WitnessKey}))
}
