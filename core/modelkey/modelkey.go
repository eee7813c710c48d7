// Package modelkey contains what the records with a model_key have in common. Such a key, for example crm/staff, ties a
// record to the model of an application. Any user can choose a display name, so only cluster administrators set keys.
package modelkey

import (
	"strings"
	"unicode"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/key"
)

// MaxLength is the number of characters that a key can have.
const MaxLength = 400

const (
	separator = "/"
	pointer   = "/model_key"
)

// IsManager reports whether the caller is a cluster administrator that acts for itself and for the whole cluster.
func IsManager(v *op.View) bool {
	c := &v.Caller
	return c.Holds(op.Administer) && c.OrgID == "" && c.OnBehalfOf() == "" && feature.ModelKeys.Enabled(v.Now)
}

var needsManager = fault.Reason("model-key-denied", "only a cluster administrator can set, change or remove a "+
	"model_key, with an API key that is not restricted to an organization; omit the field")

// CheckChange returns an error unless the caller may replace the key of a record by another, which can be empty.
func CheckChange(tx *op.Tx, action string, target op.Target, from, to string) error {
	if from == to {
		return nil
	}

	if !IsManager(tx.View()) {
		f := fault.New(fault.PermissionDenied, "%s", needsManager)
		return &op.AccessDenied{Fault: f, Action: action, Target: target, Decision: op.Decision{Visible: true}}
	}

	// unicode.IsPrint depends on the release of Go, so replicas could disagree.
	if strings.ContainsFunc(to, unicode.IsControl) {
		return Invalid("must not contain control characters")
	}

	return nil
}

// Invalid returns the fault for a key that a record cannot have.
func Invalid(why string) *fault.Fault { return fault.Invalid(pointer, why) }

var taken = fault.Reason("model-key-taken",
	"another record of this kind has the model_key, and may be archived; remove the key there, or choose another one")

// Taken returns the fault for a key that another record has. member is the name of that record's ID in the fault.
func Taken(member, holder string) *fault.Fault {
	item := fault.Item{Pointer: pointer, Code: string(fault.AlreadyExists), Detail: "is taken"}
	return fault.New(fault.AlreadyExists, "%s", taken).With(member, holder).At(item)
}

// Range returns the part of an index by key that the filter of a list selects: one key, all keys with a prefix that
// ends in a slash, or all keys for a slash alone.
func Range(index key.Space, filter string) state.Range {
	if filter == separator {
		return state.Range{Prefix: state.Key(index)}
	}

	prefix := state.Key(index, filter)
	if strings.HasSuffix(filter, separator) {
		terminator := len(state.Key(index, "")) - len(state.Key(index))
		prefix = prefix[:len(prefix)-terminator]
	}

	return state.Range{Prefix: prefix}
}
