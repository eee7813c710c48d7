package gateway

import (
	"context"
	"sync/atomic"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/events/inbox"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/fingerprint"
	"github.com/weir-store/weir/core/secrets/leak"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// maxCandidates bounds the fingerprints and tokens that one operation looks up in the state, so that the secrets of other tenants
// cannot make it slow.
const maxCandidates = 1024

// leakScanner keeps the values of secrets, reference tokens and API keys out of the log.
type leakScanner struct {
	scanner     fingerprint.Scanner
	environment *environment
	traces      *traceWriter
	denials     *authorizer
	// loaded is a revision whose fingerprints the scanner has; enabled reports whether its feature level has secrets.
	loaded  atomic.Uint64
	enabled atomic.Bool
}

func newLeakScanner(s fingerprint.Scanner, n *environment, traces *traceWriter, denials *authorizer) *leakScanner {
	return &leakScanner{scanner: s, environment: n, traces: traces, denials: denials}
}

// load brings the scanner up to the published state. It opens that state once for all calls of a revision. The first load can
// take longer than its call may.
func (l *leakScanner) load(ctx context.Context) error {
	if l.loaded.Load() == l.environment.states.engine.Published() {
		return nil
	}
	return l.environment.forTask(context.WithoutCancel(ctx), func(v *op.View) error {
		if !l.enabled.Load() && system.LevelOf(v) >= secrets.Since {
			l.enabled.Store(true)
		}
		if l.enabled.Load() {
			if err := l.scanner.Load(v); err != nil {
				return err
			}
		}
		l.loaded.Store(v.Revision())
		return nil
	})
}

// checkInput returns the input of an operation as it may be used, or the refusal of the call. The first operation of a call also
// checks the request ID, which audit entries store.
func (l *leakScanner) checkInput(ctx context.Context, call *op.Call, caller *op.Caller, o *op.Operation, input canon.Value, first bool) (canon.Value, error) {
	if err := l.load(ctx); err != nil && !o.Relief {
		return input, err
	}
	if !l.enabled.Load() {
		return input, nil
	}
	s := &leakSearch{leakScanner: l, ctx: ctx, call: call, caller: caller, operation: o}
	if first && (s.leaks(call.RequestID, false) || s.leaks(call.Trace.Client, false)) {
		if call.RequestID, call.Trace.Client = "", ""; !o.Relief {
			return input, s.refuse(fault.Item{Header: "X-Request-Id"})
		}
	}
	if o == objects.Update.Operation || o == objects.Patch.Operation {
		id, _ := input.Get("id")
		s.object, _ = urn.Normalize(urn.PrefixObject, id.Text) // the decoder refuses an invalid ID
	}
	clean, pointer, found := leak.Check(o, input, s.leaks)
	if found {
		return input, s.refuse(fault.Item{Pointer: pointer})
	}
	if s.match != nil {
		s.record()
	}
	return clean, nil
}

// checkMessage returns the refusal of an inbound webhook. It is checked after its signature, like a text of the source's owner.
func (l *leakScanner) checkMessage(ctx context.Context, call *op.Call, prepared any) error {
	in, ok := prepared.(inbox.ReceiveInput)
	if !ok || !l.enabled.Load() {
		return nil
	}
	data, f := canon.Parse(in.Data)
	if f != nil {
		return f
	}
	s := &leakSearch{leakScanner: l, ctx: ctx, call: call, caller: &op.Caller{}, operation: inbox.Receive.Operation}
	err := l.environment.published(ctx, call, s.caller, func(v *op.View) { s.caller = &op.Caller{ID: inbox.OwnerOf(v, in.ID)} })
	if err != nil {
		return err
	}
	if pointer, found := leak.Locate(data, func(text string) bool { return s.leaks(text, false) }); found {
		if s.match != nil {
			s.match.SecretID, s.match.Name = "", "" // the sender is not the owner
		}
		return s.refuse(fault.Item{Pointer: pointer})
	}
	return nil
}

// leakSearch checks the texts of one operation.
type leakSearch struct {
	*leakScanner
	ctx       context.Context //nolint:containedctx // both live as long as the call
	call      *op.Call
	caller    *op.Caller
	operation *op.Operation
	// object is the object whose content the operation replaces, if any.
	object urn.ID
	// harmless are the fingerprints that the caller may write anywhere; candidates counts all lookups.
	harmless   map[uint64]bool
	candidates int
	// match is the last match, and err the reason why the state could not be read.
	match *leak.Match
	err   error
}

// leaks reports whether a text contains a secret, or could not be checked. Only callers with a credential are compared with
// values, so that others cannot test guesses.
func (s *leakSearch) leaks(text string, content bool) bool {
	var numbers []uint64
	if s.caller.ID != "" {
		numbers = s.scanner.Search(text)
	}
	tokens := leak.Tokens(text)
	if len(numbers)+len(tokens) == 0 || s.candidates >= maxCandidates {
		return false
	}
	var object urn.ID
	if content {
		object = s.object
	}
	var match *leak.Match
	err := s.environment.published(s.ctx, s.call, s.caller, func(v *op.View) { match = s.firstMatch(v, numbers, tokens, object) })
	if err != nil {
		s.err = err
	} else if match != nil {
		s.match = match
	}
	return err != nil || match != nil
}

func (s *leakSearch) firstMatch(v *op.View, numbers []uint64, tokens []string, object urn.ID) *leak.Match {
	for _, number := range numbers {
		if s.harmless[number] || s.candidates >= maxCandidates {
			continue
		}
		if m := leak.MatchValue(v, number, object); m != nil {
			return m
		}
		if s.harmless == nil {
			s.harmless = map[uint64]bool{}
		}
		s.candidates++
		s.harmless[number] = object == ""
	}
	for _, token := range tokens[:min(len(tokens), maxCandidates)] {
		s.candidates++
		if m := leak.MatchToken(v, token); m != nil {
			return m
		}
	}
	return nil
}

// refuse records the match and returns the error of the call.
func (s *leakSearch) refuse(at fault.Item) error {
	if s.err != nil {
		return s.err
	}
	s.record()
	return s.match.Fault(at)
}

// record commits the audit entry of the match. It counts as a denial of the caller: beyond their limit, entries are shared and
// written later. Callers without a credential leave no entry.
func (s *leakSearch) record() {
	if s.caller.ID == "" {
		return
	}
	r := s.match.Record
	r.Operation = s.operation.Name
	if s.denials.spendDenials(s.caller.Actor(), 1) > 0 && !s.operation.Relief {
		err := s.traces.commit(s.ctx, *s.caller, s.call, s.operation, []op.Record{r})
		if err == nil {
			return
		}
	}
	s.traces.add(*s.caller, s.call, r)
}
