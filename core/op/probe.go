package op

import (
	"reflect"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// A probe finds out whether an operation would be refused, without knowing its input. It authorizes a call with the ID of a record, and
// runs the handler until that writes a row, asks a question, uses a service of the node or calls EndProbe.

// EndProbe marks the place in a handler after its checks of the caller and the record. A probe that gets there has succeeded; for real
// calls it does nothing. A handler needs it if it would go on to refuse the input of a probe, or to do much work.
func EndProbe(v state.View) { state.EndProbe(v) }

// WithCheck replaces the handler in probes, if the order of its checks leaves no place for EndProbe. check must call the same functions.
func WithCheck(check func(tx *Tx, id urn.ID) error) Option {
	return func(o *Operation) { o.probing.check = check }
}

// OnRecords adds a check for records that the input names in another member than RecordField, such as the target of a rollback.
// Without prefixes, it is for records of all kinds.
func OnRecords(check func(tx *Tx, id urn.ID) error, prefixes ...string) Option {
	return func(o *Operation) { o.probing.otherCheck, o.probing.otherPrefixes = check, prefixes }
}

// probing contains RecordField, and the arguments of WithCheck and OnRecords.
type probing struct {
	field             *Field
	check, otherCheck func(tx *Tx, id urn.ID) error
	otherPrefixes     []string
}

// RecordField returns the member of the input that names the record on which an operation runs: the first ID in its path, else its
// first required ID, else the optional scope or organization of a command. It returns nil if there is none.
func RecordField(o *Operation) *Field {
	preferences := []func(f *Field) bool{
		func(f *Field) bool { return f.Path },
		func(f *Field) bool { return f.Required },
		func(f *Field) bool {
			return o.Kind == KindCommand && o.probing.otherCheck == nil && slices.Contains(f.Prefixes, urn.PrefixOrg)
		},
	}
	for _, preferred := range preferences {
		for _, f := range o.Input.Fields {
			if f.Form == FormString && len(f.Prefixes) > 0 && !f.Prepared && preferred(f) {
				return f
			}
		}
	}
	return nil
}

// Applies reports whether an operation can run on records with such an ID, or for an empty ID without a record.
func Applies(o *Operation, id urn.ID) bool {
	p := &o.probing
	switch {
	case o.Internal || o.Open:
		return false
	case id == "":
		return p.field == nil || !isNeeded(p.field)
	default:
		return p.fitsField(id) || p.otherCheck != nil && (p.otherPrefixes == nil || urn.IsValid(id, p.otherPrefixes...))
	}
}

func (p *probing) fitsField(id urn.ID) bool {
	if p.field == nil {
		return false
	}
	parsed, invalid := parseID(string(id), p.field.Prefixes)
	return invalid == nil && parsed == id
}

func isNeeded(f *Field) bool { return f.Path || f.Required }

// Prober decides which operations the caller of a query could run, in the newest state.
type Prober struct {
	view  *View
	probe *state.Probe
}

// NewProber returns a prober for a query. Close must be called.
func NewProber(v *View) *Prober { return &Prober{v, state.NewProbe(v.Now, v.Time, v.Revisions)} }

// Close releases the state.
func (p *Prober) Close() { p.probe.Close() }

// Allows reports whether the caller could run an operation that Applies to an ID. The error is for a used-up budget.
func (p *Prober) Allows(o *Operation, id urn.ID) (bool, error) {
	allowed := false
	result := p.probe.Run(func(rows *state.Tx) {
		tx := NewTx(rows, p.view.Caller, p.view.Trace, 0)
		tx.Catalog = p.view.Catalog.At(rows.Head().Format)
		tx.SetOperation(o.Name)
		allowed = p.try(tx, o, id)
	})
	if result == state.Exhausted {
		return false, fault.New(fault.LimitExceeded, "checking these records is too much work for one call; ask for fewer IDs or operations")
	}
	return allowed || result == state.Ended, nil
}

func (p *Prober) try(tx *Tx, o *Operation, id urn.ID) bool {
	if isRefusedToAgent(tx, o, id) {
		return false
	}

	if id != "" && !o.probing.fitsField(id) {
		if isRefusedAsFrozen(tx, o, probeInput(o, ""), id) {
			return false
		}

		return isAuthorizedForSome(tx, o) && o.probing.otherCheck(tx, id) == nil
	}

	in := probeInput(o, id)
	v := p.queryView(tx)
	if p.view.PublicIn != "" {
		v.PublicIn = PublicReadOf(o, &Call{}, in).In
	}

	switch {
	case !Authorize(o, *v, in).Allowed, isRefusedAsFrozen(tx, o, in, id):
		return false
	case id == "":
		return !isDeniedWithoutRecord(tx, o, in)
	case o.probing.check != nil:
		return o.probing.check(tx, id) == nil
	case o.Kind == KindCommand:
		return tryCommand(tx, o, in)
	case o.Kind == KindQuery && (o.rule.kind == ruleAnyone || !needsMore(o)):
		_, err := o.Answer(v, in)
		return !refuses(err)
	}
	return true
}

// isRefusedAsFrozen reports whether the stage for frozen organizations would refuse a command on a record. A probe ends
// before the handler has added an audit record.
func isRefusedAsFrozen(tx *Tx, o *Operation, in any, id urn.ID) bool {
	if o.Kind != KindCommand || tx.isExempt(o, in) {
		return false
	}

	if o.changes != nil {
		return tx.isFrozen(tx.placeOfInput(o, in))
	}

	return tx.isFrozen(tx.placeOfID(id))
}

// isAuthorizedForSome is Authorize for a call whose target is not known.
func isAuthorizedForSome(tx *Tx, o *Operation) bool {
	if o.rule.target == nil {
		return Authorize(o, *tx.View(), probeInput(o, "")).Allowed
	}
	return Available(o, &tx.Caller) && (tx.Branch() == "" || RunsInBranches(o))
}

// isDeniedWithoutRecord reports whether the handler of a command denies the caller. Its other faults are about the example.
func isDeniedWithoutRecord(tx *Tx, o *Operation, in any) bool {
	namesRecord := slices.ContainsFunc(o.Input.Fields, func(f *Field) bool { return f.Required && strings.HasSuffix(f.Name, "_id") })
	if o.Kind != KindCommand || o.rule.kind != ruleAnyone || o.probing.otherCheck != nil || namesRecord {
		return false
	}
	_, err := Execute(o, tx, in)
	f, isFault := fault.Of(err)
	return isFault && f.Code == fault.PermissionDenied
}

func tryCommand(tx *Tx, o *Operation, in any) bool {
	_, err := Execute(o, tx, in)
	if err != nil || tx.Outdated {
		return tx.Outdated || !refuses(err)
	}
	return len(tx.records) > 0 || hasChoices(o)
}

// queryView returns the view for the handler of a query. It reads the transaction, which counts the rows, and records no reads.
func (p *Prober) queryView(tx *Tx) *View {
	v := tx.View()
	v.Sealer, v.AuditIndex = p.view.Sealer, p.view.AuditIndex
	v.AtRevision = func(revision uint64, fn func(past state.View)) { tx.AtRevision(min(revision, tx.Revision()-1), fn) }
	return v
}

// refusals are the HTTP statuses of the faults about the caller or the state of a record.
var refusals = []int{403, 404, 409, 410}

// refuses reports whether the error of a handler would also occur with another input.
func refuses(err error) bool {
	f, isFault := fault.Of(err)
	return isFault && slices.Contains(refusals, f.Status()) && f.Code != fault.AlreadyExists && f.Code != fault.VersionConflict
}

// needsMore reports whether a call needs more input than the ID of its record.
func needsMore(o *Operation) bool {
	return slices.ContainsFunc(o.Input.Fields, func(f *Field) bool { return f != o.probing.field && isNeeded(f) })
}

// hasChoices reports whether a command that has changed nothing could change its record with another input. Otherwise it has nothing to
// do, like the pause of a paused webhook.
func hasChoices(o *Operation) bool {
	return isNeeded(o.probing.field) && slices.ContainsFunc(o.Input.Fields, func(f *Field) bool {
		return f != o.probing.field && !f.Prepared && f.Name != "reason" && f.Name != "version"
	})
}

// probeInput returns an input with the ID of a record and the smallest page. Other required members have the values of the example,
// but they name no record that could exist.
func probeInput(o *Operation, id urn.ID) any {
	in, example := reflect.New(o.Input.typ).Elem(), reflect.ValueOf(o.Example)
	for _, f := range o.Input.Fields {
		member := in.FieldByIndex(f.index)
		switch isText := member.Kind() == reflect.String; {
		case isText && f == o.probing.field:
			member.SetString(string(id))
		case isText && isNeeded(f) && len(f.Prefixes) > 0:
			member.SetString(string(absentID(f.Prefixes[0])))
		case isText && f.Path && f.Enum == nil && id != "":
			member.SetString("absent")
		case isNeeded(f):
			member.Set(example.FieldByIndex(f.index))
		case o.Paged && f.Name == "limit":
			member.SetInt(1)
		}
	}
	return in.Interface()
}

// absentID returns an ID with the time 1970, which the store does not issue.
func absentID(prefix string) urn.ID {
	if prefix == "principal" {
		prefix = urn.PrefixUser
	}
	return urn.Make(prefix, 0, 0, [8]byte{})
}
