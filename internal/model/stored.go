package model

import (
	"encoding/json"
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

// stored is the model of a store, as one application sees it. Its records have all fields, in their stored spelling,
// so equal models have equal records in each store.
type stored struct {
	app string
	// records has the scopes and the rules with a key of the application, and all records of the other kinds.
	records records
	// otherRules are the active rules of the cluster that the application does not own. Their names are their IDs.
	otherRules []*record
	// apps are all applications that have a record.
	apps []string
}

// storeReader reads the model of a store.
type storeReader struct {
	session
	*stored
	withFindings bool
}

// readStore reads the model of a store. Findings cost more than the records, since they examine objects.
func readStore(s session, app string, withFindings bool) (*stored, error) {
	r := storeReader{s, &stored{app: app, records: records{}}, withFindings}

	// Only cluster administrators can list the templates, so others fail before they get a part of the other lists.
	for _, read := range []func() error{
		r.readTemplates, r.readScopes, r.readContracts, r.readConstraints, r.readRules, r.readRoles, r.readSettings,
	} {
		if err := read(); err != nil {
			return nil, err
		}
	}

	slices.Sort(r.apps)

	return r.stored, nil
}

// recordOf returns the record in an output. Without a name, it takes the one in its key.
func (r storeReader) recordOf(k *kind, name string, output object) *record {
	app, key, _ := strings.Cut(asText(output["model_key"]), "/")
	if app != "" && !slices.Contains(r.apps, app) {
		r.apps = append(r.apps, app)
	}

	if name == "" {
		name = key
	}

	found := &record{identity: identity{k, name}, fields: k.complete(output), id: asText(output["id"]), app: app}
	found.version, _ = output["version"].(json.Number)
	found.status = asText(output["status"]) + asText(output["lifecycle"]) // each kind has at most one
	found.findings = findingsOf(output)

	return found
}

func findingsOf(output object) (all []op.GuardFinding) {
	for _, item := range asList(output["findings"]) {
		x := asObject(item)
		all = append(all, op.GuardFinding{
			Code: asText(x["code"]), Pointer: asText(x["pointer"]), Detail: asText(x["detail"]), Fix: asText(x["fix"]),
		})
	}

	return all
}

func (s *stored) add(r *record) { s.records[r.identity] = r }

// owns reports whether a record has a key of the application.
func (s *stored) owns(r *record) bool { return r != nil && r.app == s.app && r.app != "" }

// scopeIDs returns the IDs of the application's scopes by their names, without archived ones.
func (s *stored) scopeIDs() map[string]string {
	ids := map[string]string{}
	for _, scope := range s.records.sorted(scopeKind) {
		if scope.status != archived {
			ids[scope.name] = scope.id
		}
	}

	return ids
}

func inverse(m map[string]string) map[string]string {
	keys := map[string]string{}
	for key, value := range m {
		keys[value] = key
	}

	return keys
}

func (r storeReader) readScopes() error {
	all, err := r.list(tenancy.List.Operation, object{"model_key": "/", "include_archived": true})
	for _, output := range all {
		if scope := r.recordOf(scopeKind, "", output); r.owns(scope) {
			r.add(scope)
		}
	}

	return err
}

func (r storeReader) readContracts() error {
	for _, status := range []string{active, archived} {
		all, err := r.list(contract.List.Operation, object{"status": status, "findings": r.withFindings})
		if err != nil {
			return err
		}

		for _, output := range all {
			c := r.recordOf(contractKind, asText(output["type"]), output)
			c.fields["references"] = referencesByPath(output["references"])
			c.fields["grants"] = r.storedGrants(output["grants"])
			c.failedBuilds = failedBuildsIn(output["references"])
			if output["edition"] == nil {
				c.fields["edition"] = number(contract.FirstEdition)
			}

			r.add(c)
		}
	}

	return nil
}

// referenceFields returns the fields of a reference in an input.
func referenceFields() []*op.Field {
	list, _ := contract.Set.Input.Field("references")

	return slices.DeleteFunc(slices.Clone(list.Elem.Fields), func(f *op.Field) bool { return f.Name == "build" })
}

// referencesByPath returns a list of references as an object, so that their order makes no difference.
func referencesByPath(list any) object {
	byPath := object{}
	for _, item := range asList(list) {
		reference := completed(referenceFields(), nil, asObject(item))
		byPath[asText(reference["path"])] = except(reference, "path")
	}

	return byPath
}

// referenceList is the inverse of referencesByPath.
func referenceList(byPath object) []any {
	list := []any{}
	for _, path := range sortedNames(byPath) {
		list = append(list, merged(asObject(byPath[path]), object{"path": path}))
	}

	return list
}

func (r storeReader) readConstraints() error {
	all, err := r.list(unique.List.Operation, object{"type": "*", "all_types": true, "findings": r.withFindings})
	for _, output := range all {
		r.add(r.recordOf(uniqueKind, asText(output["type"])+"/"+asText(output["name"]), output))
	}

	return err
}

func (r storeReader) readRules() error {
	var all []object
	input := object{"active_only": false, "limit": op.MaxLimit}
	err := r.pages(rules.List.Operation, input, func(page object) {
		for _, item := range asList(page["items"]) {
			if output := asObject(item); output["scope_id"] == nil && output["object_id"] == nil {
				all = append(all, output)
			}
		}
	})
	if err != nil {
		return err
	}

	names := inverse(r.scopeIDs())
	for _, output := range all {
		if err := r.readRule(r.recordOf(ruleKind, "", output), names); err != nil {
			return err
		}
	}

	return nil
}

// readRule adds a rule with its targets. names has the names of the application's scopes by their IDs.
func (r storeReader) readRule(rule *record, names map[string]string) error {
	if rule.status != active {
		if r.owns(rule) {
			r.add(rule)
		}

		return nil
	}

	bindings, err := r.list(rules.Bindings.Operation, object{"id": rule.id})
	if err != nil {
		return err
	}

	rule.fields = merged(rule.fields, targetsOf(bindings, names))
	rule.fields["conditions"] = withScopes(asObject(rule.fields["conditions"]), names)
	if !r.owns(rule) {
		rule.name = rule.id
		r.otherRules = append(r.otherRules, rule)

		return nil
	}

	r.add(rule)
	if !r.withFindings {
		return nil
	}

	output, err := r.call(rules.Get.Operation, object{"id": rule.id, "findings": true})
	rule.findings = findingsOf(output)

	return err
}

// targetsOf returns the parts of a rule that has some bindings.
func targetsOf(bindings []object, names map[string]string) object {
	var types, scopes, others []string
	for _, b := range bindings {
		id := asText(b["target_id"])

		switch typ := asText(b["target_type"]); {
		case typ == rules.TargetObjectType:
			types = append(types, id)
		case typ == rules.TargetScope && names[id] != "":
			scopes = append(scopes, names[id])
		default:
			others = append(others, typ+" "+id)
		}
	}

	return object{"types": sortedList(types), "scopes": sortedList(scopes), otherTargets: sortedList(others)}
}

// bindingsOf is the inverse of targetsOf. ids has the IDs of the application's scopes by their names.
func bindingsOf(fields object, ids map[string]string) (bindings []object) {
	add := func(typ, id string) { bindings = append(bindings, object{"target_type": typ, "target_id": id}) }

	for _, typ := range asTexts(fields["types"]) {
		add(rules.TargetObjectType, typ)
	}

	for _, id := range replaced(asTexts(fields["scopes"]), ids) {
		add(rules.TargetScope, id)
	}

	for _, target := range asTexts(fields[otherTargets]) {
		typ, id, _ := strings.Cut(target, " ")
		add(typ, id)
	}

	return bindings
}

func (r storeReader) readRoles() error {
	all, err := r.list(role.List.Operation, object{"include": archived})
	for _, output := range all {
		if output["built_in"] != true {
			r.add(r.recordOf(roleKind, asText(output["name"]), output))
		}
	}

	return err
}

func (r storeReader) readTemplates() error {
	all, err := r.list(template.List.Operation, nil)
	for _, output := range all {
		if output["source"] == template.Cluster {
			r.add(r.recordOf(templateKind, asText(output["name"]), output))
		}
	}

	return err
}

func (r storeReader) readSettings() error {
	output, err := r.call(system.GetLimits.Operation, nil)
	r.add(r.recordOf(clusterKind, "", output))

	return err
}
