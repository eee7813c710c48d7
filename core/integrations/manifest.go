package integrations

import (
	"bytes"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
)

// The members of a package, and their limits in bytes.
const (
	ManifestFile  = "plugin.json"
	ModuleFile    = "plugin.wasm"
	StatementFile = "statement.json"

	MaxManifest  = 64 << 10
	MaxModule    = 16 << 20
	MaxStatement = 64 << 10
	// MaxPackage leaves room for the headers of the archive.
	MaxPackage = MaxModule + 1<<20
)

// Files are the members of a package. An absent one is nil.
type Files struct{ Manifest, Module, Statement []byte }

// Archives is the service of the node that reads and writes packages.
type Archives interface {
	// Unpack returns the members of a tar archive, which has a manifest and may lack its end marker.
	Unpack(archive []byte) (Files, *fault.Fault)
	// Pack returns the members as a part of a tar archive, and the marker that ends an archive.
	Pack(f Files) (members, end []byte)
}

// Manifest is the content of plugin.json.
type Manifest struct {
	Name            string   `cbor:"1,keyasint" json:"name" op:"required,compared,min=1,max=64" doc:"the name of the package"`
	Version         string   `cbor:"2,keyasint" json:"version" op:"required,min=1,max=64" doc:"its version, such as 1.0.0"`
	Description     string   `cbor:"3,keyasint,omitempty" json:"description,omitempty" op:"max=1024" doc:"its purpose"`
	IntegrationType string   `cbor:"4,keyasint,omitempty" json:"integration_type,omitempty" op:"max=64" doc:"the kind of external system that it connects to, such as chat"`
	Hooks           []Hook   `cbor:"5,keyasint,omitempty" json:"hooks,omitempty" op:"max=20" doc:"when the program runs"`
	Permissions     []string `cbor:"6,keyasint,omitempty" json:"permissions,omitempty" op:"max=100" doc:"what its after-hooks need: operations, http:HOST, secret:NAME@HOST for headers, and secret:NAME@HOST#PLACE"`
	ConfigSchema    op.JSON  `cbor:"7,keyasint,omitempty" json:"config_schema,omitempty" doc:"the JSON Schema of its configuration"`
	Config          op.JSON  `cbor:"8,keyasint,omitempty" json:"config,omitempty" doc:"the default configuration"`
	Terms           op.JSON  `cbor:"9,keyasint,omitempty" json:"terms,omitempty" doc:"instead of a module, the terms of a connector"`
}

// Hook is a point at which the program of a plugin runs.
type Hook struct {
	Before    string   `cbor:"1,keyasint,omitempty" json:"before,omitempty" op:"enum=object.write|object.delete|scope.project|deployment.create" doc:"the change that it checks"`
	After     string   `cbor:"2,keyasint,omitempty" json:"after,omitempty" op:"max=128" doc:"the events that it receives, such as object.created or object.*"`
	Types     []string `cbor:"3,keyasint,omitempty" json:"types,omitempty" op:"compared,max=100" doc:"only these object types or target types; all if absent"`
	OnError   string   `cbor:"4,keyasint,omitempty" json:"on_error,omitempty" op:"enum=deny|allow" doc:"whether a failure of a before-hook denies the change (default) or allows it"`
	Rollbacks bool     `cbor:"5,keyasint,omitempty" json:"rollbacks,omitempty" doc:"whether a before-hook also checks rollbacks and restores"`
}

// maxRequested limits the permissions of a manifest together with its hooks, which count once for each type.
const maxRequested = 100

// ChecksRollbacks reports whether a hook has the member rollbacks, which nodes of earlier releases cannot read.
func (m *Manifest) ChecksRollbacks() bool {
	return slices.ContainsFunc(m.Hooks, func(h Hook) bool { return h.Rollbacks })
}

// ManifestJSON returns the text of plugin.json without a byte order mark.
func ManifestJSON(text []byte) op.JSON { return bytes.TrimPrefix(text, []byte("\uFEFF")) }

// ParseManifest returns the manifest in the text of plugin.json. It does not check the schema of the configuration.
func ParseManifest(text []byte, c *op.Catalog) (m Manifest, _ *fault.Fault) {
	f := op.ParseInto(ManifestJSON(text), &m)
	if f == nil {
		f = m.check(c)
	}
	if f != nil {
		return Manifest{}, InManifest(f)
	}
	return m, nil
}

// InManifest returns validation-failed for a problem with plugin.json.
func InManifest(f *fault.Fault) *fault.Fault {
	invalid := fault.New(fault.ValidationFailed, "%s: %s", ManifestFile, f.Detail)
	invalid.Items = f.Items
	return invalid
}

func (m *Manifest) check(c *op.Catalog) *fault.Fault {
	if f := CheckName(m.Name); f != nil {
		return f
	}
	for i, h := range m.Hooks {
		at := "/hooks/" + strconv.Itoa(i)
		switch {
		case (h.Before == "") == (h.After == ""):
			return fault.Invalid(at, "must have either before or after")
		case h.After != "" && !state.LayerOf[Wiring](c.Wiring()).IsEventType(h.After):
			return fault.Invalid(at+"/after", "is not an event type; GET /v1/events/types lists them")
		case h.After != "" && h.OnError != "":
			return fault.Invalid(at+"/on_error", "applies only to before-hooks; a failed after-hook is repeated")
		case h.After != "" && h.Rollbacks:
			return fault.Invalid(at+"/rollbacks", "applies only to before-hooks; an after-hook gets the events of rollbacks by their types")
		case slices.ContainsFunc(h.Types, func(t string) bool { return t == "" || t == "*" || utf8.RuneCountInString(t) > 128 }):
			return fault.Invalid(at+"/types", "must list names of 1 to 128 characters; omit it for all types")
		}
	}
	for i, p := range m.Permissions {
		if m.Permissions[i] = normalPermission(p); !isPermission(m.Permissions[i], c) {
			return fault.Invalid("/permissions/"+strconv.Itoa(i), "must be an operation such as object.get, or http:HOST, or secret:NAME@HOST, "+
				"which can end in #path:/PREFIX, #query:NAME, #form:NAME or #json:/POINTER")
		}
	}
	switch hooks := slicesx.Map(m.bindings(), Binding.Grant); {
	case len(hooks)+len(m.Permissions) > maxRequested:
		return fault.Invalid("/hooks", "and permissions can be at most 100 together, where a hook counts once for each of its types")
	case len(sorted(hooks)) < len(hooks):
		return fault.Invalid("/hooks", "must not name a point or an event twice for the same type")
	}
	return nil
}

// CheckName returns a fault unless the member name is the name of a package or a plugin.
func CheckName(name string) *fault.Fault {
	if name == "" || name[0] == '.' || name[0] == '-' || strings.Trim(name, letters+"._- ") != "" {
		return fault.Invalid("/name", "must consist of ASCII letters, digits, spaces, dots, underscores and hyphens, and begin with neither a dot nor a hyphen")
	}
	return nil
}

const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
