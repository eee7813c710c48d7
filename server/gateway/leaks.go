package gateway

import (
	"bytes"
	"context"
	"math/rand/v2"
	"slices"
	"sync/atomic"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets/fingerprint"
	"github.com/weir-store/weir/core/secrets/leak"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm/entry"
)

// An operation looks up between minLookups and twice as many fingerprints and tokens in the state, so that the secrets of other
// tenants cannot make it slow. The number is random: with a fixed one, a caller could use up all but one, and learn from whether
// the next secret is still refused that a guess was looked up.
const minLookups = 1024

// leakScanner keeps the values of secrets, reference tokens and API keys out of the log.
type leakScanner struct {
	scanner     fingerprint.Scanner
	environment *environment
	traces      *traceWriter
	denials     *authorizer
	loaded      atomic.Pointer[scanState]
}

// scanState describes a revision whose fingerprints the scanner has.
type scanState struct {
	revision uint64
	// next is the number of the next fingerprint; 0 below the feature level of secrets.
	next uint64
}

func newLeakScanner(s fingerprint.Scanner, n *environment, traces *traceWriter, denials *authorizer) *leakScanner {
	l := &leakScanner{scanner: s, environment: n, traces: traces, denials: denials}
	l.loaded.Store(&scanState{})
	return l
}

// load brings the scanner up to the published state, and returns the number of the next fingerprint. It opens that state once
// for all calls of a revision. The first load can take longer than its call may.
func (l *leakScanner) load(ctx context.Context) (next uint64, err error) {
	known := l.loaded.Load()
	if known.revision == l.environment.states.engine.Published() {
		return known.next, nil
	}
	next = known.next
	err = l.environment.forTask(context.WithoutCancel(ctx), func(v *op.View) error {
		if next != 0 || feature.Secrets.Enabled(v) {
			next = fingerprint.TotalsOf(v).Last + 1
		}
		if next > 1 {
			if err := l.scanner.Load(v); err != nil {
				return err
			}
		}
		l.loaded.Store(&scanState{v.Revision(), next})
		return nil
	})
	return next, err
}

// CheckScanned rejects a command, on the leader, if the node that scanned it did not know all secrets. So the scan covers every
// acknowledged secret without a read round for each write.
func (g *Gateway) CheckScanned(command []byte) error {
	c, err := entry.DecodeCommand(command)
	if err != nil {
		return fault.InternalOf(err)
	}
	if c.Unscanned == 0 {
		return nil
	}
	known := *g.validator.leaks.loaded.Load()
	if known.revision != g.Published() {
		err = g.Look(func(v state.View) error {
			known.next = fingerprint.TotalsOf(v).Last + 1
			return nil
		})
	}
	if err == nil && c.Unscanned < known.next {
		return keys.Outdated()
	}
	return err
}

// catchUp searches a command that CheckScanned has rejected, in a confirmed state. It returns keys.Outdated if the command may contain a
// secret. Otherwise the command can be proposed as it is: preparing it again could, for example, use a one-time code twice.
func (l *leakScanner) catchUp(ctx context.Context, c *command) error {
	if err := l.environment.log.Confirm(ctx); err != nil {
		return err
	}
	_, err := l.load(ctx)
	hits := func(text string) bool { return len(l.scanner.Search(text)) > 0 }
	if err != nil || hits(c.entry.RequestID) || slices.ContainsFunc(slices.Concat(c.inputs, c.logged), func(input canon.Value) bool {
		_, found := leak.Locate(input, hits)
		return found
	}) {
		return keys.Outdated()
	}
	c.entry.Unscanned = 0
	return nil
}

// begin returns the search for the operations of a call. repeats reports whether a state has the result of the call.
func (l *leakScanner) begin(ctx context.Context, call *op.Call, caller *op.Caller, repeats func(*op.View, *op.Call) bool) *leakSearch {
	s := &leakSearch{leakScanner: l, ctx: ctx, call: call, caller: caller, repeats: repeats}
	s.unscanned, s.unloaded = l.load(ctx)
	return s
}

// leakSearch checks the texts of one call.
type leakSearch struct {
	*leakScanner
	ctx     context.Context
	call    *op.Call
	caller  *op.Caller
	repeats func(*op.View, *op.Call) bool
	// unscanned and unloaded are the results of load.
	unscanned uint64
	unloaded  error
	// confirmed reports whether the call had its read round, and repeated whether the log had its result then.
	confirmed, repeated bool
	operationSearch
}

// operationSearch is the part of a search that begins anew with each operation.
type operationSearch struct {
	operation *op.Operation
	// object is the object whose content the operation replaces, if any.
	object urn.ID
	// before is that content as the caller can read it; nil until a token is found.
	before *op.JSON
	// harmless are the fingerprints that were looked up without a match; lookups is the number that remain.
	harmless map[lookup]bool
	lookups  int
	// match is the last match, and err the reason why the state could not be read.
	match *leak.Match
	err   error
}

// lookup is a fingerprint in a text that becomes the content of an object, or in another one.
type lookup struct {
	number uint64
	object urn.ID
}

// checkInput returns the input of an operation as it may be used, or the refusal of the call. The first operation of a call also
// checks the request ID, which audit entries store.
func (s *leakSearch) checkInput(o *op.Operation, input canon.Value, first bool) (canon.Value, error) {
	if s.unloaded != nil && !o.Relief {
		return input, s.unloaded
	}
	if s.unscanned == 0 {
		return input, nil
	}
	s.operationSearch = operationSearch{operation: o, lookups: minLookups + rand.IntN(minLookups)} // unpredictable: ChaCha8 with a seed from the system
	if first && (s.leaks(s.call.RequestID, false) || s.leaks(s.call.Trace.Client, false)) {
		s.call.RequestID, s.call.Trace.Client = "", ""
		if !o.Relief {
			return input, s.refuse(fault.Item{Header: "X-Request-Id"})
		}
	}
	if o.ReplacesContent {
		id, _ := input.Get("id")
		s.object, _ = urn.Normalize(urn.PrefixObject, id.Text) // the decoder refuses an invalid ID
	}
	clean, pointer, found := leak.Check(o, input, s.leaks)
	switch {
	case s.repeated:
		return input, nil // the log has this input already, and returns the first result
	case found:
		return input, s.refuse(fault.Item{Pointer: pointer})
	case s.match != nil:
		s.record()
	}
	return clean, nil
}

// checkItem returns the refusal of one of the separate items of the operation. alone is an input with only this item.
func (s *leakSearch) checkItem(alone, item canon.Value) error {
	if s.unscanned == 0 {
		return nil
	}
	s.object, s.before = "", nil
	if id, ok := item.Get("id"); ok {
		s.object, _ = urn.Normalize(urn.PrefixObject, id.Text)
	}
	if _, pointer, found := leak.Check(s.operation, alone, s.leaks); found {
		return s.refuse(fault.Item{Pointer: pointer})
	}
	return nil
}

// checkBody returns the refusal of the document in the body of a call; see op.Buffered.
func (s *leakSearch) checkBody(prepared any) error {
	document := op.ScannedIn(prepared)
	if document == nil || s.unscanned == 0 {
		return nil
	}
	data, f := canon.Parse(document)
	if f != nil {
		return f
	}
	if pointer, found := leak.Locate(data, func(text string) bool { return s.leaks(text, false) }); found && !s.repeated {
		return s.refuse(fault.Item{Pointer: pointer})
	}
	return nil
}

// checkInbound returns the refusal of the message of WithInbound. It is checked after its signature, like a text of its owner.
func (s *leakSearch) checkInbound(o *op.Operation, prepared any) error {
	if o.Inbound == nil || s.unscanned == 0 {
		return s.checkBody(prepared)
	}
	var owner urn.ID
	var message op.JSON
	if err := s.environment.published(s.ctx, s.call, s.caller, func(v *op.View) { owner, message = o.Inbound(v, prepared) }); err != nil {
		return err
	}
	data, f := canon.ParseLarge(message)
	if f != nil {
		return f
	}
	s.caller = &op.Caller{ID: owner}
	if pointer, found := leak.Locate(data, func(text string) bool { return s.leaks(text, false) }); found {
		if s.match != nil {
			s.match.SecretID, s.match.Name = "", "" // the sender is not the owner
		}
		return s.refuse(fault.Item{Pointer: pointer})
	}
	return nil
}

// leaks reports whether a text contains a secret, or could not be checked. Only callers with a credential are compared with
// values, so that others cannot test guesses.
func (s *leakSearch) leaks(text string, content bool) bool {
	var numbers []uint64
	if s.caller.ID != "" {
		numbers = s.scanner.Search(text)
	}
	tokens := leak.Tokens(text)
	if len(numbers)+len(tokens) == 0 || s.lookups <= 0 {
		return false
	}
	var object urn.ID
	if content {
		object = s.object
	}
	var match *leak.Match
	find := func(v *op.View) { match = s.firstMatch(v, numbers, tokens, object) }
	err := s.environment.published(s.ctx, s.call, s.caller, find)
	if err == nil && !s.confirmed && (match != nil || len(tokens) > 0) {
		// This node may not have applied a dismissal yet, or the creation of a token.
		s.confirmed, s.before = true, nil
		err = s.environment.confirmed(s.ctx, s.call, s.caller, func(v *op.View) {
			find(v)
			s.repeated = s.repeats(v, s.call)
		})
	}
	if err != nil {
		s.err = err
	} else if match != nil {
		s.match = match
	}
	return err != nil || match != nil
}

func (s *leakSearch) firstMatch(v *op.View, numbers []uint64, tokens []string, object urn.ID) *leak.Match {
	for _, number := range numbers {
		if s.harmless[lookup{number, object}] || s.lookups <= 0 {
			continue
		}
		if m := leak.MatchValue(v, number, object); m != nil {
			return m
		}
		if s.harmless == nil {
			s.harmless = map[lookup]bool{}
		}
		s.lookups--
		s.harmless[lookup{number, object}] = true
	}
	for _, token := range tokens[:min(len(tokens), minLookups)] {
		s.lookups--
		if m := leak.MatchToken(v, token, func(token string, ended bool) bool { return s.allows(v, token, ended, object) }); m != nil {
			return m
		}
	}
	return nil
}

// allows reports whether a text may contain a token: if it has ended, or if the object whose content the text becomes has it already.
func (s *leakSearch) allows(v *op.View, token string, ended bool, object urn.ID) bool {
	if ended {
		return !s.operation.Relief // the audit trail refuses all tokens, so a reason must still be redacted
	}
	if object == "" {
		return false
	}
	if s.before == nil {
		s.before = new(leak.Readable(v, object))
	}
	return bytes.Contains(*s.before, []byte(token))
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
	if s.caller.ID == "" || s.operation.Relief && !s.denials.recordsLeak(s.ctx, s.caller) {
		return
	}
	r := s.match.Record
	r.Operation = s.operation.Name
	if s.denials.spendDenials(limitedAs(s.caller), 1) > 0 && !s.operation.Relief {
		err := s.traces.Commit(s.ctx, *s.caller, s.call, s.operation, []op.Record{r})
		if err == nil {
			return
		}
	}
	s.traces.Add(*s.caller, s.call, r)
}
