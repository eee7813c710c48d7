package setting

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// flagPrefix begins the keys of feature flags.
const flagPrefix = "flag."

// The values of FlagState.Reason. They are reasons of OpenFeature.
const (
	Static         = "STATIC"
	TargetingMatch = "TARGETING_MATCH"
	Split          = "SPLIT"
	Unknown        = "UNKNOWN"
)

// TargetingKeyMissing is the value of FlagState.Reason for a flag that was not evaluated. It is an error code of OpenFeature.
const TargetingKeyMissing = "TARGETING_KEY_MISSING"

// flag is the value of a feature flag. true and false are static, with the percentages 100 and 0.
type flag struct {
	static     bool
	percentage uint32
	include    []string
}

// parseFlag decodes the value of a flag.
func parseFlag(value op.Value) (flag, *fault.Fault) {
	v, bad := canon.Parse(value)
	switch {
	case bad == nil && v.Kind == canon.Bool && v.Bool:
		return flag{static: true, percentage: 100}, nil
	case bad == nil && v.Kind == canon.Bool:
		return flag{static: true}, nil
	case bad != nil || v.Kind != canon.Object:
		return flag{}, fault.Invalid("/value", "is not a flag; use true, false, or an object with rollout_percentage and include")
	}
	var f flag
	for _, m := range v.Members {
		switch m.Name {
		case "rollout_percentage":
			n, err := strconv.ParseUint(strings.TrimSuffix(m.Value.Text, ".0"), 10, 32) // as Python writes a float
			if m.Value.Kind != canon.Number || err != nil || n > 100 {
				return flag{}, fault.Invalid("/value/rollout_percentage", "must be a whole number from 0 to 100")
			}
			f.percentage = uint32(n)
		case "include":
			if m.Value.Kind != canon.Array {
				return flag{}, fault.Invalid("/value/include", "must be an array of targeting keys")
			}
			for i, e := range m.Value.Elems {
				if e.Kind != canon.String {
					return flag{}, fault.Invalid("/value/include/"+strconv.Itoa(i), "must be a string")
				}
				f.include = append(f.include, e.Text)
			}
		default:
			return flag{}, fault.InvalidAs("/value/"+canon.Pointer(m.Name), "unknown-field", "is unknown; a flag has only rollout_percentage and include")
		}
	}
	return f, nil
}

// evaluate reports whether the flag with a name is on for a targeting key, and why. A shared key stands for many users, so a partial
// rollout has no result for it.
func (f *flag) evaluate(name, targetingKey string, shared bool) (enabled bool, reason string) {
	switch {
	case f.static:
		return f.percentage > 0, Static
	case slices.Contains(f.include, targetingKey):
		return true, TargetingMatch
	case shared && f.percentage > 0 && f.percentage < 100:
		return false, TargetingKeyMissing
	}
	sum := sha256.Sum256(append(append(append(make([]byte, 0, 256), targetingKey...), ':'), name...))
	return binary.BigEndian.Uint32(sum[:])%100 < f.percentage, Split
}
