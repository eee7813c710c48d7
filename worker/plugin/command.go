package plugin

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Two runs for an event make the same command if its operation, its targets, and its number among the commands with both are equal.
// The rest of the input can differ, since it may contain the time or random values. It must not differ if the run has read what the
// earlier command created, because the program may have skipped that command.

// remembered is a little less than the time for which the results of idempotency keys are stored.
const remembered = 23 * state.Hour

// command is a call of a command, with the names that it has in each run for its event.
type command struct {
	requestID, idempotencyKey string
	// anyInput is op.Call.AnyInput.
	anyInput bool
	// summary replaces the call if an earlier run has made it, and its result has expired.
	summary op.JSON
	// series counts the commands with the same operation and targets.
	series *series
}

// series is the commands of a run with the same operation and targets.
type series struct {
	count int
	// input and err belong to the last command. err is nil unless it has failed.
	input op.JSON
	err   error
}

// advance counts a request, unless it tries the last command again. After a temporary fault, another input could be that command with a later
// time or the next one. It then gets the same fault, and is left to the next run.
func (s *series) advance(r *Request) error {
	switch {
	case s.err == nil:
		s.count++
	case r.Key != "" || bytes.Equal(s.input, r.Input) || fault.Is(s.err, fault.VersionConflict):
	case isUndecided(s.err) && fault.InternalOf(s.err).Retryable():
		return s.err
	default:
		s.count++
	}
	return nil
}

// commandLog is the state of a run about its commands.
type commandLog struct {
	// position is the number of commands so far.
	position int
	// series has the commands by the digest of their operation and targets. It is nil before the first call.
	series map[string]*series
	// earlier has the audit entries of the commands of earlier runs, by request ID.
	earlier map[string][]*chain.Entry
	// read has the request IDs of the earlier commands that created something which this run has read.
	read map[string]bool
	// byPosition is set if the runs for the event began below feature.PluginRetries, where nodes number all commands
	// together.
	byPosition bool
	// changed lists the operations that an earlier run called with another input.
	changed []string
}

// loadEarlier reads the commands that earlier runs have made.
func (a *afterRun) loadEarlier(v *op.View) {
	l, prefix := &a.commands, string(a.event.ID)+"/"
	l.series, l.earlier, l.read = map[string]*series{}, map[string][]*chain.Entry{}, map[string]bool{}
	l.byPosition = !feature.PluginRetries.Enabled(v)
	for sequence := range audit.LaterChildren(v, a.event.Entry.Sequence, a.event.Entry.Sequence) {
		e, ok := audit.EntryAt(v, sequence)
		if !ok || e.CredentialID != a.plugin.ID || e.Outcome != chain.OK {
			continue
		}
		if name, ok := strings.CutPrefix(e.RequestID, prefix); ok {
			l.earlier[e.RequestID] = append(l.earlier[e.RequestID], e)
			l.byPosition = l.byPosition || !strings.Contains(name, "/")
		}
	}
}

// noteRead notes the earlier commands whose first creation is in the output of a query.
func (l *commandLog) noteRead(output []byte) {
	for requestID, entries := range l.earlier {
		i := slices.IndexFunc(entries, func(e *chain.Entry) bool { return e.Action == "create" })
		if i >= 0 && !l.read[requestID] {
			l.read[requestID] = bytes.Contains(output, []byte(entries[i].TargetID))
		}
	}
}

// identify returns the next command of the run.
func (a *afterRun) identify(v *op.View, o *op.Operation, r *Request) (c *command, err error) {
	l := &a.commands
	l.position++
	input, f := canon.ParseLarge(r.Input)
	if f != nil {
		return nil, f
	}
	targets := targetsOf(v, o, input, a.plugin)
	switch {
	case r.Key != "":
		c, err = a.nextInSeries(v, r, []string{"", r.Key, string(op.PathValues(o, input).Append(nil))})
	case l.byPosition:
		c = a.nextByPosition(o, targets)
	default:
		c, err = a.nextInSeries(v, r, targets.texts())
	}
	if err != nil {
		return nil, err
	}
	if r.Key == "" && l.read[c.requestID] {
		c.anyInput = false
	}
	entries := l.entriesOf(c, o)
	if len(entries) == 0 {
		return c, nil
	}
	if at, f := state.ParseLoggedTime(entries[0].Timestamp); f == nil && v.Time < at+remembered {
		return c, nil
	}
	if !c.anyInput {
		return nil, fault.New(fault.AlreadyExists, "a run for this event has made this command a day ago or earlier, and its result is not stored any more")
	}
	c.summary, err = summarize(o, entries)
	return c, err
}

func (l *commandLog) entriesOf(c *command, o *op.Operation) []*chain.Entry {
	return slices.DeleteFunc(slices.Clone(l.earlier[c.requestID]), func(e *chain.Entry) bool { return e.Operation != o.Name })
}

// nextInSeries numbers a command among those with its operation and targets.
func (a *afterRun) nextInSeries(v *op.View, r *Request, targets []string) (*command, error) {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %q", a.plugin.ID, a.event.ID, r.Call, targets))
	name := hex.EncodeToString(sum[:])
	shown, err := v.Sealer.Login("after-hook " + name) // readers of the audit trail must not test guesses about the targets
	if err != nil {
		return nil, err
	}
	s := a.commands.series[name]
	if s == nil {
		s = &series{}
		a.commands.series[name] = s
	}
	if err := s.advance(r); err != nil {
		return nil, err
	}
	s.err = nil
	number := "/" + strconv.Itoa(s.count)
	return &command{requestID: string(a.event.ID) + "/" + hex.EncodeToString(shown[:8]) + number, idempotencyKey: name + number, anyInput: true, series: s}, nil
}

// nextByPosition names a command as the nodes of earlier releases do. Its input can differ only if the audit trail shows the same targets.
func (a *afterRun) nextByPosition(o *op.Operation, targets targetList) *command {
	c := &command{requestID: string(a.event.ID) + "/" + strconv.Itoa(a.commands.position), series: &series{}}
	c.idempotencyKey = string(a.plugin.ID) + "/" + c.requestID
	c.anyInput = slices.ContainsFunc(a.commands.entriesOf(c, o), targets.areIn)
	return c
}

// finish notes the outcome of a command.
func (l *commandLog) finish(c *command, call *op.Call, err error) {
	if err != nil {
		c.series.input, c.series.err = call.Input, err
	} else if call.OtherInput && !slices.Contains(l.changed, call.Op) {
		l.changed = append(l.changed, call.Op)
	}
}

// note returns the line that the node adds to the log of a run whose inputs were ignored.
func (l *commandLog) note() string {
	if len(l.changed) == 0 {
		return ""
	}
	return "\nweir: an earlier run has made " + strings.Join(l.changed, ", ") + " with another input, so this run got the first result; " +
		"if these are different commands, give each a key\n"
}

// summarize returns what the audit entries of a command show of its result.
func summarize(o *op.Operation, entries []*chain.Entry) (op.JSON, error) {
	summary := struct {
		ID      urn.ID          `json:"id,omitempty"`
		Version json.RawMessage `json:"version,omitempty"`
		Expired bool            `json:"result_expired"`
	}{Expired: true}
	example, err := op.Marshal(o.Result)
	if err != nil {
		return nil, err
	}
	prefix, _, _ := strings.Cut(string(op.OutputID(example)), "_")
	if i := slices.IndexFunc(entries, func(e *chain.Entry) bool { return strings.HasPrefix(string(e.TargetID), prefix+"_") }); i >= 0 {
		summary.ID, summary.Version = entries[i].TargetID, canon.Peek(entries[i].Metadata, "after_version")
	}
	return op.Marshal(summary)
}
