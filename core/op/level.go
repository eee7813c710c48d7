package op

import "github.com/weir-store/weir/core/fault"

// Level is the degree of access that a principal has to a target. Levels are ordered.
type Level uint8

// Levels of access. No grant gives Own: only the owner of an object and members of a scope with the
// role owner have it.
const (
	None Level = iota
	Read
	Write
	Admin
	Own
)

var levelNames = [...]string{"none", "read", "write", "admin", "owner"}

func (l Level) String() string { return levelNames[l] }

// MarshalText implements encoding.TextMarshaler.
func (l Level) MarshalText() ([]byte, error) { return []byte(l.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (l *Level) UnmarshalText(b []byte) error {
	for i, name := range levelNames {
		if string(b) == name {
			*l = Level(i)
			return nil
		}
	}
	return fault.New(fault.ValidationFailed, "unknown level; use read, write or admin")
}
