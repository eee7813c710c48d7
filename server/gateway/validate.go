package gateway

import (
	"context"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm/entry"
)

const (
	// maxItems bounds the operations of one call.
	maxItems = 100
	// maxCommand bounds one encoded command without a basis, and the logged inputs of any command, in bytes. It is twice the
	// limit of a request, because sealed texts are a third longer and the node adds members.
	maxCommand = 2 << 20
)

// command is a validated command. Only entry leaves this node.
type command struct {
	// entry is the command as it is proposed.
	entry  entry.Command
	ops    []*op.Operation
	caller op.Caller
	// inputs are the inputs as the caller sent them, and logged those in entry.
	inputs, logged []canon.Value
	// prepared are the typed inputs, with placeholders for references.
	prepared []any
	// oneTime are the one-time secrets for the reply, one for each operation; "" if it
	// has none.
	oneTime []string
	// unscanned is the first fingerprint that the leak scan did not know; 0 if there was no scan.
	unscanned uint64
	// rejectedAt is the revision of the state that has rejected the last attempt; 0 if it was not proposed.
	rejectedAt uint64
	// texts are the content that entry lacks, and written the data that the last rehearsal has sealed, by their commitment.
	texts   [][]byte
	written map[[32]byte][]byte
	// forwarded is set on the leader for the command of a follower, which has no operations and inputs.
	forwarded bool
	// targets are the objects that the follower has named, or that the last rehearsal has updated, for example by their keys.
	targets []urn.ID
}

// waitsForItems reports whether the command is a long poll.
func (c *command) waitsForItems() bool { return c.ops[0].Waiting != nil && !c.entry.Batch }

// validator checks the inputs of commands, and builds log entries of them.
type validator struct {
	catalog     *op.Catalog
	available   *availability
	environment *environment
	leaks       *leakScanner
	serials     serials
}

// command validates the operations of a call and returns them as one command. retries reports that the log has
// rejected an earlier one.
func (v *validator) command(ctx context.Context, call *op.Call, caller op.Caller, retries bool) (*command, error) {
	if call.Trace.OrgID != "" {
		if err := v.available.checkLevel(ctx, "the header Weir-Org of a command", feature.OrgObjects.Level()); err != nil {
			return nil, err
		}
	}

	batch, n := len(call.Items) > 0, max(len(call.Items), 1)
	c := &command{
		entry: entry.Command{
			Actor: caller.Actor(), Impersonator: caller.Host, Credential: caller.Credential, Rotation: caller.Rotation,
			IfMatch: call.IfMatch, Batch: batch, Queue: call.Queue, Items: make([]entry.Item, n),
		},
		caller: caller, ops: make([]*op.Operation, n), inputs: make([]canon.Value, n), logged: make([]canon.Value, n), prepared: make([]any, n), oneTime: make([]string, n),
	}
	if caller.ID == "" && call.Queue == "" {
		c.entry.Queue = networkTenant + network(call.Address)
	}

	if caller.Impersonation != nil {
		c.entry.Impersonation = caller.Impersonation.ID
	}

	if views := call.Views(); views != nil && v.available.states.enabled(ctx, feature.ViewTags) {
		c.entry.Views = views
	}

	c.entry.ByFileLink = caller.ByFileLink && v.available.states.enabled(ctx, feature.PublicBudgets)
	search := v.leaks.begin(ctx, call, &caller, v.repeats)
	c.unscanned = search.unscanned
	size, sealing := 0, v.environment.sealing.Load()
	if err := v.chooseIDs(ctx, call, c, retries); err != nil { // after the flag: plain objects must have lower IDs
		return nil, err
	}

	turn, err := v.available.states.turnFor(ctx, call, &caller)
	if err != nil {
		return nil, err
	}

	defer turn.end()
	for i := range n {
		if err := turn.yield(ctx); err != nil {
			return nil, err
		}

		err := v.operation(ctx, call, &caller, search, turn, c, i)
		if err == nil {
			err = v.available.checkMaintenance(ctx, c.ops[i], &caller)
		}

		if err != nil {
			if f, ok := fault.Of(err); ok && batch {
				return nil, f.With("index", int64(i))
			}
			return nil, err
		}

		o := c.ops[i]
		if call.IfMatch != 0 && (batch || !o.Versioned) {
			return nil, fault.New(fault.MalformedRequest, "If-Match is not supported here; omit it").
				At(fault.Item{Header: "If-Match", Code: "not-versioned", Detail: "the operation has no version to compare"})
		}

		logged := c.logged[i]
		if sealing && o.TakesContent {
			logged, c.entry.Concealed = op.Conceal(o.Input, logged, &c.texts), true
		}

		input := logged.Append(make([]byte, 0, logged.MinSize()+spareBytes))
		size += len(input)
		item := &c.entry.Items[i]
		item.Op = o.Name
		item.Schema = op.SchemaOf(o, c.logged[i])
		item.Input = input
	}

	if size > maxCommand {
		return nil, fault.New(fault.PayloadTooLarge, "the operations of one call may have %d bytes in total after encryption; split it", maxCommand)
	}

	c.entry.RequestID, c.entry.Trace = call.RequestID, call.Trace // the leak scan may have cleared them
	if branch := caller.Confinement(); branch.IsBranch() && !call.Trace.EnvironmentID.IsBranch() {
		c.entry.Trace.EnvironmentID = branch // the leader classifies the entry without reading the agent
	}

	if err := v.setIdempotency(c, call, caller); err != nil {
		return nil, err
	}

	return c, v.adoptDigest(ctx, c, call)
}

// spareBytes is the room in a buffer for the escapes of an input, and for the short parts around it.
const spareBytes = 128

// operation validates one operation and stores it in the command at index i.
func (v *validator) operation(ctx context.Context, call *op.Call, caller *op.Caller, search *leakSearch, turn inputTurn, c *command, i int) error {
	name := call.Op
	if c.entry.Batch {
		name = call.Items[i].Op
	}
	o, ok := v.catalog.Lookup(name)
	if !ok || o.Kind != op.KindCommand || o.Internal {
		return fault.New(fault.ValidationFailed, "the command does not exist").
			At(fault.Item{Pointer: "/op", Code: "unknown-operation", Detail: "not the name of a command"})
	}
	if c.entry.Batch && o.Alone {
		return fault.New(fault.ValidationFailed, "%s can't be part of a batch; call it alone", o.Name)
	}
	if err := v.available.checkLevel(ctx, o.Name, o.Since); err != nil {
		return err
	}

	sent, input, f := c.parseInput(call, o, i)
	if f != nil {
		return f
	}

	var refused []op.RefusedItem
	var err error
	if o.SeparateItems {
		input, refused, err = v.separate(ctx, search, o, input, i == 0)
	} else {
		input, err = search.checkInput(o, input, i == 0)
	}
	if err != nil {
		return err
	}

	hasIDs := c.entry.Batch && len(call.Items[i].IDs) > 0
	if !o.SeparateItems && !hasIDs { // the digest of a repeat must not depend on its chosen IDs
		sent = input
	}

	checked := input
	if c.entry.Batch {
		if checked, err = v.checkReferences(ctx, o, input, i); err != nil {
			return err
		}
	}

	in, err := v.decode(ctx, call, caller, o, checked)
	if err != nil {
		return err
	}
	if o.Intake != nil {
		in = op.WithStored(o, in, call.Stored)
	}
	if o.Prepares {
		turn.pause()
	}
	prepared, oneTime, err := v.environment.prepare(ctx, call, caller, o, in)
	if err == nil && o.Prepares {
		err = turn.yield(ctx)
	}
	if err != nil {
		return err
	}
	if err := search.checkInbound(o, prepared); err != nil {
		return err
	}
	logged, err := op.Logged(o, input, prepared)
	if err == nil && len(refused) > 0 {
		logged, err = withRefused(logged, refused)
	}
	if err != nil {
		return err
	}
	if err := v.checkPermissions(ctx, o, logged); err != nil {
		return err
	}
	c.ops[i], c.inputs[i], c.logged[i], c.prepared[i], c.oneTime[i] = o, sent, logged, prepared, oneTime
	if newest := o.Input.Newest(logged); newest != nil {
		return v.available.checkLevel(ctx, newest.Name+" of "+o.Name, newest.Since)
	}
	return nil
}

// parseInput returns the input of the operation at an index as the caller has sent it, and with the IDs that it names.
func (c *command) parseInput(call *op.Call, o *op.Operation, i int) (sent, filled canon.Value, f *fault.Fault) {
	if !c.entry.Batch {
		sent, f = call.ParseInput()
		return sent, sent, f
	}

	item := &call.Items[i]
	sent, f = item.ParseInput()
	if f != nil || len(item.IDs) == 0 {
		return sent, sent, f
	}

	filled, f = withIDs(o, sent, item.IDs, c.entry.Items[:i])

	return sent, filled, f
}

// checkPermissions keeps the name of a permission out of the log while a node may lack it. That node would refuse
// the input, while the others record a denial or store a result. Released permissions are left to the handlers.
func (v *validator) checkPermissions(ctx context.Context, o *op.Operation, logged canon.Value) error {
	for _, f := range o.Input.Fields {
		if !slices.Contains(f.Enum, string(op.ReadData)) {
			continue
		}

		value, _ := logged.Get(f.Name)
		for _, name := range append([]canon.Value{value}, value.Elems...) {
			p := op.Permission(name.Text)
			if !slices.Contains(f.Enum, name.Text) || !feature.AllData.EnabledAt(p.Since()) {
				continue
			}

			if err := v.available.checkLevel(ctx, "the permission "+name.Text, p.Since()); err != nil {
				return err
			}
		}
	}

	return nil
}

// checkReferences returns the input of the operation at an index of a batch, with placeholders for its references.
func (v *validator) checkReferences(ctx context.Context, o *op.Operation, in canon.Value, i int) (canon.Value, error) {
	checked, f := op.CheckReferences(o, in, i)
	if f != nil {
		return in, f
	}

	if op.HasNestedReference(o, in) {
		return checked, v.available.checkLevel(ctx, "$result in this field of "+o.Name, feature.NestedResults.Level())
	}

	return checked, nil
}

// decode returns the typed input of one operation. It reads the state only if the
// input has names that may exist in another form, or if a later feature level may allow it.
func (v *validator) decode(ctx context.Context, call *op.Call, caller *op.Caller, o *op.Operation, input canon.Value) (any, error) {
	needsState := false
	in, f := op.DecodeAt(o, input, 1, func(string, string) bool { needsState = true; return false })
	if needsState || f != nil && o.Input.DependsOnLevel() {
		err := v.environment.confirmed(ctx, call, caller, func(view *op.View) {
			in, f = op.DecodeAt(o, input, view.FeatureLevel(), v.catalog.Exists(view))
		})
		if err != nil {
			return nil, err
		}
	}
	if f != nil {
		return nil, f
	}
	return in, nil
}

// decodeInput returns the typed input of a call.
func decodeInput(o *op.Operation, call *op.Call) (any, *fault.Fault) {
	v, f := call.ParseInput()
	if f != nil {
		return nil, f
	}
	return op.Decode(o, v)
}
