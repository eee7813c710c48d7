package gateway

import (
	"context"
	"regexp"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// contentTest is an operation of a command, with the objects on which its answer depends although it has not changed
// them. They have the form of op.WithTested.
type contentTest struct {
	operation *op.Operation
	input     any
	objects   []op.Target
	// failure is nil if the command has succeeded.
	failure *fault.Fault
}

// recordFailure records the strict reads of a command that has failed. Such a call leaves no other audit entry,
// although its error can depend on content. It returns the error of the call, unless the records cannot be committed.
func (w *write) recordFailure(ctx context.Context, failure error) error {
	if w.command == nil || !isAnswer(failure) || isShortage(failure) {
		return failure
	}

	f, _ := fault.Of(failure)
	tests := w.command.testedByFailure(f)
	if len(tests) == 0 {
		return failure
	}

	err := w.awaitRefusingState(ctx)
	if err == nil {
		err = w.recordTests(ctx, tests)
	}

	switch {
	case err == nil:
		return failure
	case w.command.rejectedAt != 0: // another code would claim that the command is not in the log
		return fault.New(fault.OutcomeUnknown, "the command is in the log, but the audit record of its reads could "+
			"not be committed; repeat the request with the same idempotency key").Wrap(err)
	}

	return err
}

// awaitRefusingState waits for a state that has the read policies under which the command was refused. A rejection by
// the log names its revision, so it needs no read round.
func (w *write) awaitRefusingState(ctx context.Context) error {
	if revision := w.command.rejectedAt; revision != 0 {
		return w.gateway.config.Log.WaitRevision(ctx, revision)
	}

	return w.gateway.config.Log.Confirm(ctx)
}

// recordSuccess records the strict reads of a command that has succeeded. After an error the caller must not get
// the reply.
func (w *write) recordSuccess(ctx context.Context) error {
	if w.outcome == nil { // a long poll
		return nil
	}

	tests, err := w.testedBySuccess()
	if err != nil || len(tests) == 0 {
		return err
	}

	err = w.gateway.config.Log.WaitRevision(ctx, w.outcome.Revision)
	if err == nil {
		err = w.recordTests(ctx, tests)
	}

	if err != nil { // another code would claim that nothing has changed
		return fault.New(fault.OutcomeUnknown, "the command was applied, but the audit record of its reads could "+
			"not be committed; repeat the request with the same idempotency key").Wrap(err)
	}

	return nil
}

// precedeContent are the codes of the checks that commands make before they look at content.
var precedeContent = []fault.Code{fault.VersionConflict, fault.PreconditionRequired, fault.InsufficientScope}

// namedInFault matches the objects and the audit entries in a fault, such as the referrers that restrict a deletion.
var namedInFault = regexp.MustCompile(`\b(` + urn.PrefixObject + `|` + urn.PrefixAudit + `)_[0-9a-f]{32}\b`)

// testedByFailure returns the tests of a command that has failed. In a batch, any error shows that the earlier
// operations have passed.
func (c *command) testedByFailure(f *fault.Fault) (tests []contentTest) {
	if !c.entry.Batch && slices.Contains(precedeContent, f.Code) {
		return nil
	}

	for i, o := range c.ops {
		// A new object meets stored content only in its unique values.
		creates := o == objects.Create.Operation || o == objects.CreateMany.Operation
		if o.TestsContent && (!creates || c.entry.Batch || f.Code == fault.AlreadyExists) {
			tests = append(tests, contentTest{o, c.prepared[i], op.NamedObjects(o.Input, c.inputs[i]), f})
		}
	}

	if len(tests) == 0 {
		return nil
	}

	encoded, _ := f.MarshalJSON() // the input names the objects that matter most
	for _, id := range namedInFault.FindAll(encoded, -1) {
		tests[0].objects = append(tests[0].objects, op.Object(urn.ID(id)))
	}

	return tests
}

// testedBySuccess returns the tests of a command that has succeeded. A repeated call changes nothing, but gets the
// content again.
func (w *write) testedBySuccess() (tests []contentTest, _ error) {
	for i, output := range w.outcome.Outputs {
		o := w.command.ops[i]
		in := w.command.prepared[i]
		tested, err := op.TestedBy(o, in, output)
		if err != nil {
			return nil, err
		}

		if w.outcome.Replayed && o.ShowsContent && !o.EchoesContent {
			id, _ := canon.Parse(canon.Peek(output, "id")) // each such output is one object
			tested = append(tested, op.Object(urn.ID(id.Text)))
		}

		if len(tested) > 0 {
			tests = append(tests, contentTest{o, in, tested, nil})
		}
	}

	return tests, nil
}

// recordTests commits the reads of some tests, where the policies in the published state are strict.
func (w *write) recordTests(ctx context.Context, tests []contentTest) error {
	var result queryResult
	err := w.gateway.rehearser.environment.published(ctx, w.call, &w.caller, func(v *op.View) {
		result.addAllDataTests(*v, tests)
		if w.caller.ID == op.System || !reads.HasPolicies(v.Now) {
			return
		}

		v.AllReasons = true // the policies of all scopes that give access apply
		seen := map[op.Target]bool{}
		for _, test := range tests {
			if op.AsksAllData(test.operation, test.input) || test.wasDenied(v) {
				continue
			}

			before := len(result.strict)
			result.addRecords(v, test.records(v, seen), &op.Decision{})
			for i := before; i < len(result.strict); i++ {
				result.strict[i].Operation = test.operation.Name
			}
		}
	})
	if err != nil {
		return err
	}

	return w.gateway.queries.record(ctx, &query{call: w.call, operation: tests[0].operation, caller: w.caller}, &result)
}

// addAllDataTests adds the reads of the tests with all_data, which no policy can turn off.
func (r *queryResult) addAllDataTests(v op.View, tests []contentTest) {
	v.Caller.AllData = true
	seen := map[op.Target]bool{}

	var records []op.Record
	for _, test := range tests {
		if !v.Caller.UsesAllData(test.operation, test.input) || test.wasDenied(&v) {
			continue
		}

		for _, read := range test.records(&v, seen) {
			read.Operation = test.operation.Name
			records = append(records, read)
		}
	}

	if len(records) > 0 {
		r.addRecords(&v, records, nil)
	}
}

// wasDenied reports whether the operation has failed by its access rule, before it looked at content.
func (t *contentTest) wasDenied(v *op.View) bool {
	return t.failure != nil && fault.Is(op.Require(t.operation, v, t.input), t.failure.Code)
}

// records returns the reads of the test, without the objects that were seen already. The caller can read the records,
// so they name only objects that it reads, and types that it has named.
func (t *contentTest) records(v *op.View, seen map[op.Target]bool) (records []op.Record) {
	var entries audit.Finder
	for _, target := range t.objects {
		target.ID = objectOf(v, &entries, target.ID)
		if seen[target] {
			continue
		}

		seen[target] = true
		read := op.Record{Action: "read", Entity: op.EntityObject, TargetType: target.Type}
		if h, ok := objects.Find(v, target.ID); ok && v.Decide("read", op.Read, target).Allowed {
			read = h.ReadRecord()
			read.Related = len(t.objects) > 1 // these share an entry
		}

		if read.TargetType != "" {
			read.Ordinary = true
			read.Tested = true
			records = append(records, read)
		}
	}

	return records
}

// objectOf returns the target of an audit entry that the caller sees, or else the ID itself.
func objectOf(v *op.View, entries *audit.Finder, id urn.ID) urn.ID {
	if !urn.IsValid(id, urn.PrefixAudit) {
		return id
	}

	if e, ok := entries.Find(v, id); ok && audit.Visible(v)(e) {
		return e.TargetID
	}

	return id
}

// isAnswer reports whether err is a fault about the request, and not about the cluster.
func isAnswer(err error) bool {
	f, ok := fault.Of(err)
	if !ok {
		return false
	}
	info, known := fault.Lookup(f.Code)
	return known && info.Status < 500
}
