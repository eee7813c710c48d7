package integrations

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// A grant is a permission of the manifest, or names a hook: before:POINT or after:EVENT for all types, with :TYPE for one.
const (
	beforePrefix = "before:"
	afterPrefix  = "after:"
	httpPrefix   = "http:"
	secretPrefix = "secret:"
)

// normalPermission returns a permission without spaces around it, and in lower case except for the name and the place of a secret.
func normalPermission(text string) string {
	text = strings.TrimSpace(text)
	host, _, _ := strings.Cut(text, placeSeparator)
	name := strings.LastIndexByte(host, '@') + 1
	return text[:name] + strings.ToLower(host[name:]) + text[len(host):]
}

func isPermission(text string, c *op.Catalog) bool {
	isHost := func(host string) bool { // with a port, or an IPv6 address in brackets
		return host != "" && len(host) <= 260 && strings.Trim(host, letters+".-_:[]") == ""
	}
	if host, ok := strings.CutPrefix(text, httpPrefix); ok {
		return isHost(host)
	}
	if rest, ok := strings.CutPrefix(text, secretPrefix); ok {
		rest, place, placed := strings.Cut(rest, placeSeparator)
		if kind, at, _ := strings.Cut(place, ":"); placed && (Place{kind, at}).Problem() != "" {
			return false
		}
		name, host, _ := strings.Cut(rest, "@")
		return name != "" && len(name) <= 64 && strings.Trim(name, letters+"._-") == "" && isHost(host)
	}
	var scope keyscope.Scope
	return scope.UnmarshalText([]byte(text)) == nil && slices.ContainsFunc(c.Operations(), func(o *op.Operation) bool {
		return !o.Internal && scope.Admits(o.Noun, o.Verb, o.Kind == op.KindQuery)
	})
}

// Binding is a hook for one type, or for all if Type is empty.
type Binding struct {
	// After is false for a before-hook. Name is its point, or the pattern of its events.
	After bool   `cbor:"1,keyasint,omitempty"`
	Name  string `cbor:"2,keyasint"`
	Type  string `cbor:"3,keyasint,omitempty"`
	// Optional is on_error: allow.
	Optional bool `cbor:"4,keyasint,omitempty"`
	// Rollbacks is Hook.Rollbacks.
	Rollbacks bool `cbor:"5,keyasint,omitempty"`
}

// Covers reports whether the hook runs for a type.
func (b Binding) Covers(typ string) bool { return b.Type == "" || b.Type == typ }

// Grant returns the grant of the hook.
func (b Binding) Grant() string {
	name := beforePrefix + b.Name
	if b.After {
		name = afterPrefix + b.Name
	}
	if b.Type != "" {
		name += ":" + b.Type
	}
	return name
}

func (m *Manifest) bindings() (all []Binding) {
	for _, h := range m.Hooks {
		b := Binding{After: h.After != "", Name: h.Before + h.After, Optional: h.OnError == "allow", Rollbacks: h.Rollbacks}
		if len(h.Types) == 0 {
			all = append(all, b)
		}
		for _, b.Type = range h.Types {
			all = append(all, b)
		}
	}
	return all
}

// Requested returns the grants that a manifest asks for, sorted.
func (m *Manifest) Requested() []string {
	return sorted(append(slicesx.Map(m.bindings(), Binding.Grant), m.Permissions...))
}

func sorted(grants []string) []string { return slices.Compact(slices.Sorted(slices.Values(grants))) }

// includes reports whether a grant equals another one, or is its hook for all types.
func includes(grant, other string) bool {
	rest, ok := strings.CutPrefix(other, grant)
	return ok && (rest == "" || rest[0] == ':' && isHook(grant) && strings.Count(grant, ":") == 1)
}

func isHook(grant string) bool {
	return strings.HasPrefix(grant, beforePrefix) || strings.HasPrefix(grant, afterPrefix)
}

// requests are the grants that a manifest asks for.
type requests []string

// lacks reports whether a grant has no effect under the manifest.
func (all requests) lacks(grant string) bool { return len(all.narrow([]string{grant})) == 0 }

// narrow returns the parts of grants that the manifest asks for, sorted. A later version therefore gains no type.
func (all requests) narrow(grants []string) (kept []string) {
	for _, grant := range grants {
		for _, r := range all {
			if includes(r, grant) {
				kept = append(kept, grant)
			} else if includes(grant, r) {
				kept = append(kept, r)
			}
		}
	}
	return sorted(kept)
}

func (p *Row) has(grant string) bool {
	return slices.ContainsFunc(p.Grants, func(g string) bool { return includes(g, grant) })
}

// Bindings returns the before-hooks or the after-hooks that the manifest has and that were granted.
func (p *Row) Bindings(after bool) (granted []Binding) {
	for _, b := range p.Manifest.bindings() {
		name := b.Grant()
		switch {
		case b.After != after:
		case p.has(name):
			granted = append(granted, b)
		case b.Type == "":
			for _, g := range p.Grants {
				if typ, ok := strings.CutPrefix(g, name+":"); ok && typ != "" {
					b.Type = typ
					granted = append(granted, b)
				}
			}
		}
	}
	return granted
}

// MayCall reports whether the plugin can send requests to a host, which has no port, at a port.
func (p *Row) MayCall(host, port string) bool { return p.hasFor(httpPrefix, host, port, "") }

// MaySend reports whether the plugin has the grant to send a secret to a host in a place.
func (p *Row) MaySend(name, host, port string, place Place) bool {
	return p.hasFor(secretPrefix+name+"@", host, port, place.suffix())
}

func (p *Row) hasFor(prefix, host, port, suffix string) bool {
	return p.Status == Active && (p.has(prefix+host+suffix) || p.has(prefix+host+":"+port+suffix))
}

// UnsetSecrets returns the names of the secrets that the plugin may send, and that its settings lack.
func (p *Row) UnsetSecrets() (names []string) {
	for _, grant := range p.Grants {
		rest, isSecret := strings.CutPrefix(grant, secretPrefix)
		if name, _, _ := strings.Cut(rest, "@"); isSecret && p.Secrets[name] == "" {
			names = append(names, name)
		}
	}
	return sorted(names)
}

// Ungranted returns the permissions and hooks that the manifest asks for, and that were not granted in full.
func (p *Row) Ungranted() []string { return slices.DeleteFunc(p.Manifest.Requested(), p.has) }

func (m *Manifest) hasSecret(name string) bool {
	return slices.ContainsFunc(m.Permissions, func(p string) bool { return strings.HasPrefix(p, secretPrefix+name+"@") })
}

// Scopes returns the operations that a plugin was granted, or false unless it is active.
func Scopes(v state.View, id urn.ID) (scopes []keyscope.Scope, active bool) {
	p, ok := Find(v, id)
	if !ok || p.Status != Active {
		return nil, false
	}
	for _, g := range p.Grants {
		if !strings.Contains(g, ":") {
			scopes = append(scopes, keyscope.Scope(g))
		}
	}
	return scopes, true
}
