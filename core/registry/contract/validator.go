package contract

import (
	"crypto/sha256"
	"fmt"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// Validator is the service of the node that evaluates schemas. Handlers of commands must not use it, so that its
// verdicts can change without changing a replay.
type Validator interface {
	// Compile returns a fault that points to /schema unless the schema is valid and within the limits. turn may be nil.
	Compile(s Schema, turn op.Turn) *fault.Fault
	// Validate returns at most MaxErrors violations, with pointers that begin with /data and the keyword as their code.
	// It returns a fault if the schema does not compile, or evaluation-limit if the budget ends before the verdict.
	Validate(s Schema, data canon.Value, budget *Budget) ([]fault.Item, *fault.Fault)
	// Fill returns the data with the defaults of their absent fields. The default of an earlier schema takes precedence.
	// It returns TooLargeWithDefaults if the result exceeds a limit of data, and otherwise the faults of Validate.
	Fill(all []Schema, data canon.Value, budget *Budget) (canon.Value, *fault.Fault)
	// CheckDefaults returns the default keywords with a problem, whose code is DefaultUnused or DefaultInvalid. The
	// result is incomplete if the budget ends.
	CheckDefaults(s Schema, budget *Budget) []fault.Item
}

// Needs is the Spec.Needs of operations that use the Validator.
var Needs = []op.Service{op.ServiceOf[Validator]()}

// MaxErrors limits the violations that are reported for one object.
const MaxErrors = 50

// Schema is a JSON Schema in canonical form, with its SHA-256.
type Schema struct {
	Text          []byte
	Digest        [sha256.Size]byte
	AssertFormats bool
	Edition       uint64
}

// SchemaKey identifies the compiled form of a schema.
type SchemaKey struct {
	digest  [sha256.Size]byte
	edition uint64
}

// Key returns the key of the schema.
func (s Schema) Key() SchemaKey { return SchemaKey{s.Digest, s.Edition} }

// NewSchema returns the schema with a canonical text. Empty formats are asserted.
func NewSchema(text []byte, formats string, edition uint64) Schema {
	return Schema{Text: text, Digest: sha256.Sum256(text), AssertFormats: formats != FormatsAnnotate, Edition: edition}
}

func (c *Contract) schema() Schema {
	return Schema{Text: c.Schema, Digest: c.Digest, AssertFormats: c.Formats != FormatsAnnotate, Edition: c.edition()}
}

// Violations is Validator.Validate for the schema of the contract.
func (c *Contract) Violations(val Validator, data canon.Value, budget *Budget) ([]fault.Item, *fault.Fault) {
	return val.Validate(c.schema(), data, budget)
}

// Steps is the budget of one validation, and sharedSteps is shared by all validations of a call. A step takes at most 50 ns.
const (
	Steps       = 2_000_000
	sharedSteps = 5 * Steps
)

// Budget counts the steps of all validations of one call. The zero value is a full budget.
type Budget struct {
	// Turn, unless nil, is the turn of the call, at which long validations yield.
	Turn op.Turn

	spent    int
	compiled map[SchemaKey]bool
}

// Available returns the steps that the next validation may take.
func (b *Budget) Available() int { return min(Steps, sharedSteps-b.spent) }

// Spend counts steps.
func (b *Budget) Spend(steps int) { b.spent += steps }

// SpendOnce counts the steps of compiling a schema, unless the budget has counted them. They count also if the node has
// cached the schema, so that all nodes answer alike.
func (b *Budget) SpendOnce(s Schema, steps int) {
	if b.compiled[s.Key()] {
		return
	}
	if b.compiled == nil {
		b.compiled = map[SchemaKey]bool{}
	}
	b.compiled[s.Key()] = true
	b.Spend(steps)
}

// Enforce validates the data of an object. It returns the fault for the first contract in mode enforce that the data does not
// satisfy, or else a warning about the first one in mode warn.
func Enforce(val Validator, all []*Contract, data op.JSON, budget *Budget) (warning string, _ *fault.Fault) {
	if len(all) == 0 {
		return "", nil
	}
	parsed, f := canon.Parse(data)
	if f != nil {
		return "", f
	}
	for _, c := range all {
		errors, f := val.Validate(c.schema(), parsed, budget)
		if f == nil && len(errors) > 0 {
			f = c.violated(errors)
		}
		switch {
		case f == nil:
		case c.Mode == ModeEnforce:
			return "", f.With("contract_id", string(c.ID)).With("contract_version", c.Version)
		case warning == "":
			warning = f.Detail
		}
	}
	return warning, nil
}

func (c *Contract) violated(errors []fault.Item) *fault.Fault {
	more := ""
	if len(errors) > 1 {
		more = fmt.Sprintf(" (and %d more)", len(errors)-1)
	}
	f := fault.New(fault.ValidationFailed, "the data does not satisfy version %d of the contract of its type: %s %s%s", c.Version, errors[0].Pointer, errors[0].Detail, more)
	f.Items = errors
	return f
}
