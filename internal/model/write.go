package model

import (
	"errors"

	"github.com/weir-store/weir/core/identity/role"
	"github.com/weir-store/weir/core/notifications/template"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
)

// writer turns the fields of records into calls.
type writer struct {
	session
	app string
	// scopeIDs has the IDs of the application's scopes by their names, including those that the writer has created.
	scopeIDs map[string]string
}

func (w *writer) key(id identity) object { return object{"model_key": w.app + "/" + id.name} }

// create creates a record. A scope is private at first.
func (w *writer) create(id identity, fields object) (err error) {
	switch id.kind {
	case scopeKind:
		var scope object
		if scope, err = w.call(tenancy.Create.Operation, merged(except(fields, "public"), w.key(id))); err == nil {
			w.scopeIDs[id.name] = asText(scope["id"])
		}
	case contractKind:
		err = w.setContract(&record{identity: id}, fields)
	case uniqueKind:
		_, err = w.call(unique.Create.Operation, merged(fields, constraintName(id), w.key(id)))
	case ruleKind:
		_, err = w.call(rules.Create.Operation, w.newRule(id, fields))
	case roleKind:
		_, err = w.call(role.Create.Operation, merged(fields, w.key(id), object{"name": id.name}))
	case templateKind:
		_, err = w.call(template.Set.Operation, merged(fields, object{"name": id.name}))
	default:
		_, err = w.call(system.Configure.Operation, fields)
	}

	return err
}

func constraintName(id identity) object {
	typ, name := id.split()

	return object{"type": typ, "name": name}
}

// newRule returns the input that creates and binds a rule.
func (w *writer) newRule(id identity, fields object) object {
	return merged(except(fields, ruleKind.parts...), w.key(id), object{
		"conditions": withScopes(asObject(fields["conditions"]), w.scopeIDs),
		"targets":    append([]object{}, bindingsOf(fields, w.scopeIDs)...),
	})
}

// setContract replaces a contract, and updates its record. It fails if the contract has changed since it was read.
func (w *writer) setContract(c *record, fields object) error {
	input := merged(fields, w.key(c.identity), object{"type": c.name})
	input["grants"] = withGrantScopes(fields["grants"], w.scopeIDs)

	call := &op.Call{Op: contract.Set.Name, Operation: contract.Set.Operation, IfMatch: op.MustNotExist}
	if c.version != "" {
		call.IfMatch = uint64(asInteger(c.version))
	}

	output, err := w.run(call, input)
	c.wrote(output)
	c.findings = findingsOf(output)

	return err
}

// update changes a scope, a role or a rule by its ID or name. It fails if the record has changed since it was read.
func (w *writer) update(o *op.Operation, r *record, changes object) error {
	input := merged(changes, object{"version": r.version})
	if r.id != "" {
		input["id"] = r.id
	} else {
		input["name"] = r.name
	}

	output, err := w.call(o, input)
	r.wrote(output)

	return err
}

// wrote notes the version in the output of a change, if it has succeeded.
func (r *record) wrote(output object) {
	if output != nil {
		r.version = number(int(asInteger(output["version"])))
	}
}

// restoreRole undoes the archiving of a role, whose name cannot be used again. It sets the fields in the same batch, so
// the holders never get its earlier permissions.
func (w *writer) restoreRole(name string, fields object) error {
	newest := object{"entity": role.Entity, "id": name, "order": "-sequence", "limit": 1}
	history, err := w.call(temporal.History.Operation, newest)
	if err != nil {
		return err
	}

	changes := asList(history["items"])
	if len(changes) == 0 {
		return errors.New("the role is archived, and its history was pruned; choose another name")
	}

	before := number(int(asInteger(asObject(changes[0])["revision"]) - 1)).String()
	_, err = w.batch([]step{
		{temporal.Create.Operation, object{"entity": role.Entity, "target": name, "at": before}},
		{role.Update.Operation, merged(fields, object{"name": name})},
	})

	return err
}
