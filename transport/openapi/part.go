package openapi

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
)

// parts maps each part to the tags of its operations.
var parts = map[string][]string{
	"auth":    {"auth", "session", "key", "principal", "user", "identifier", "mail", "mail_template", "mfa"},
	"tenancy": {"org", "membership", "invitation", "scope", "setting", "flag", "share", "tuple", "tuple_rule", "relationship", "resolve"},
	"objects": {"object", "object_type", "contract", "unique", "registry", "id", "temporal", "rollback", "batch"},
	"rules":   {"rule", "access"},
	"audit":   {"audit", "read", "witness", "hold", "compliance"},
	"usage":   {"limit", "quota", "usage", "plan", "subscription", "invoice"},
	"ops":     {"cluster", "service", "outbox"},
}

// defaultPart contains all operations with other tags.
const defaultPart = "admin"

// PartOf returns the name of the part with the operations of a tag, which is their noun.
func PartOf(tag string) string {
	for name, tags := range parts {
		if slices.Contains(tags, tag) {
			return name
		}
	}
	return defaultPart
}

// components are the shared components of a document, by kind and name.
type components map[string]map[string]json.RawMessage

// part is a document with its operations unparsed.
type part struct {
	head
	Tags       []tag                                 `json:"tags"`
	Paths      map[string]map[string]json.RawMessage `json:"paths"`
	Components components                            `json:"components"`
}

// head contains the members that all parts have in common.
type head struct {
	OpenAPI string          `json:"openapi"`
	Info    json.RawMessage `json:"info"`
	Servers json.RawMessage `json:"servers"`
}

type tag struct {
	Name        string `json:"name"`
	Description string `json:"description"`
}

// Parts splits a document into smaller ones, by name. Each operation is in one of them, with
// everything that it references.
func Parts(document []byte) (map[string][]byte, error) {
	var whole part
	if err := json.Unmarshal(document, &whole); err != nil {
		return nil, fmt.Errorf("openapi: %w", err)
	}
	split := map[string]*part{}
	for _, t := range whole.Tags {
		name := PartOf(t.Name)
		if split[name] == nil {
			split[name] = &part{
				head: whole.head, Paths: map[string]map[string]json.RawMessage{},
				Components: components{"securitySchemes": whole.Components["securitySchemes"]},
			}
		}
		split[name].Tags = append(split[name].Tags, t)
	}
	for path, item := range whole.Paths {
		for method, operation := range item {
			var o struct{ Tags []string }
			if err := json.Unmarshal(operation, &o); err != nil {
				return nil, fmt.Errorf("openapi: %s %s: %w", method, path, err)
			}
			split[PartOf(o.Tags[0])].add(path, method, operation, whole.Components)
		}
	}
	all := map[string][]byte{}
	for name, p := range split {
		text, err := json.Marshal(p)
		if err != nil {
			return nil, fmt.Errorf("openapi: %w", err)
		}
		all[name] = text
	}
	return all, nil
}

func (p *part) add(path, method string, operation json.RawMessage, whole components) {
	if p.Paths[path] == nil {
		p.Paths[path] = map[string]json.RawMessage{}
	}
	p.Paths[path][method] = operation
	p.Components.addReferenced(whole, operation)
}

var referred = regexp.MustCompile(`"#/components/([^/"]+)/([^/"]+)"`)

// addReferenced adds the components that a text references, recursively.
func (c components) addReferenced(whole components, text []byte) {
	for _, m := range referred.FindAllSubmatch(text, -1) {
		kind, name := string(m[1]), string(m[2])
		if _, known := c[kind][name]; known {
			continue
		}
		if c[kind] == nil {
			c[kind] = map[string]json.RawMessage{}
		}
		c[kind][name] = whole[kind][name]
		c.addReferenced(whole, whole[kind][name])
	}
}
