// Package model reads the model of an application from a file, compares it with a cluster, and applies it. It is a
// client of the store, and uses only public operations.
package model

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/identity/role"
	"github.com/weir-store/weir/core/notifications/template"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
)

// kind describes the records of one section of a model.
type kind struct {
	noun string
	// operation has the fields of a record in its input, together with those in omitted.
	operation *op.Operation
	omitted   []string
	// defaults has the fields whose default is not an empty value.
	defaults object
	// parts are the lists and objects whose items only Options.Prune removes.
	parts []string
}

// The kinds of records.
var (
	scopeKind = &kind{noun: "scope", operation: tenancy.Update.Operation, parts: []string{"metadata"}}

	contractKind = &kind{
		noun: "contract", operation: contract.Set.Operation, omitted: []string{"type"},
		defaults: object{
			"mode": contract.ModeEnforce, "formats": contract.FormatsAssert, "edition": number(contract.SecondEdition),
			"references": object{},
		},
		parts: []string{"references", "renamed", "grants"},
	}

	uniqueKind = &kind{noun: "unique", operation: unique.Create.Operation, omitted: []string{"type", "name"}}

	ruleKind = &kind{
		noun: "rule", operation: rules.Create.Operation, omitted: []string{"scope_id", "object_id", "targets"},
		defaults: object{"effect": rules.Deny, "effects": true, "reach": "scope"},
		parts:    []string{"types", "scopes", otherTargets},
	}

	roleKind = &kind{noun: "role", operation: role.Create.Operation, omitted: []string{"name"}}

	templateKind = &kind{noun: "mail_template", operation: template.Set.Operation, omitted: []string{"name"}}

	clusterKind = &kind{
		noun: "cluster", operation: system.Configure.Operation, omitted: []string{"seal_content", "keyring_copied"},
		defaults: object{"secret_reveal": "on", "access_token_seconds": number(900)},
	}

	// kinds is the order of a diff, and of the records in an empty store.
	kinds = []*kind{scopeKind, contractKind, uniqueKind, ruleKind, roleKind, templateKind, clusterKind}
)

// otherTargets is the part of a stored rule with the targets that a file cannot name, each as a type and an ID.
const otherTargets = "other_targets"

// fieldsOfCalls are the fields of inputs that do not describe a record.
var fieldsOfCalls = []string{"id", "model_key", "version", "reason", "strict"}

// fields returns the fields of a record, in the order of its operation.
func (k *kind) fields() []*op.Field {
	return slices.DeleteFunc(slices.Clone(k.operation.Input.Fields), func(f *op.Field) bool {
		return f.Prepared || slices.Contains(fieldsOfCalls, f.Name) || slices.Contains(k.omitted, f.Name)
	})
}

func namesOf(fields []*op.Field) (names []string) {
	for _, f := range fields {
		names = append(names, f.Name)
	}

	return names
}

// complete returns the fields of a record that are in an output, with the defaults for the absent ones.
func (k *kind) complete(output object) object {
	return completed(k.fields(), k.defaults, output)
}

func completed(fields []*op.Field, defaults, output object) object {
	all := object{}
	for _, f := range fields {
		value := output[f.Name]
		if value == nil {
			value = defaults[f.Name]
		}

		if value == nil {
			value = emptyValue(f.Form)
		}

		all[f.Name] = value
	}

	return all
}

func emptyValue(form op.Form) any {
	switch form {
	case op.FormString:
		return ""
	case op.FormInteger:
		return json.Number("0")
	case op.FormBoolean:
		return false
	case op.FormArray:
		return []any{}
	case op.FormMap, op.FormJSON:
		return object{}
	default:
		return nil
	}
}

// brief returns the fields that differ from their defaults, and the required ones that have none.
func (k *kind) brief(fields object) object {
	defaults := k.complete(nil)
	some := maps.Clone(fields)
	maps.DeleteFunc(some, func(name string, value any) bool {
		if f, ok := k.operation.Input.Field(name); ok && f.Required && k.defaults[name] == nil {
			return false
		}

		return equal(value, defaults[name]) || (slices.Contains(k.parts, name) && equal(value, []any{}))
	})

	return some
}

// identity names a record in a model. The name of a unique constraint, and of a rule of a type, is TYPE/NAME.
type identity struct {
	kind *kind
	name string
}

func (i identity) String() string { return strings.TrimSpace(i.kind.noun + " " + i.name) }

// split returns the type that a record belongs to, if any, and its own name. Only the type can contain a slash.
func (i identity) split() (typ, name string) {
	at := strings.LastIndexByte(i.name, '/')

	return i.name[:max(at, 0)], i.name[at+1:]
}

func (i identity) compare(other identity) int {
	return cmp.Or(slices.Index(kinds, i.kind)-slices.Index(kinds, other.kind), strings.Compare(i.name, other.name))
}

// record is a record of a model, in a file or in a store.
type record struct {
	identity
	fields object

	// The other members are set only in a store. app is the first part of the model_key.
	id       string
	app      string
	version  json.Number
	status   string
	findings []op.GuardFinding
	// failedBuilds are the paths of the references of a contract whose build has failed.
	failedBuilds []string
}

// The values of record.status that all kinds share.
const (
	active   = "active"
	archived = "archived"
)

// records are records by their identities.
type records map[identity]*record

// sorted returns the records of some kinds, or of all.
func (all records) sorted(some ...*kind) []*record {
	var list []*record
	for _, r := range all {
		if some == nil || slices.Contains(some, r.kind) {
			list = append(list, r)
		}
	}

	slices.SortFunc(list, func(a, b *record) int { return a.compare(b.identity) })

	return list
}
