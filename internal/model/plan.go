package model

import (
	"context"
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
)

// Options are the choices of an apply.
type Options struct {
	// Prune removes the records of the application that the model lacks.
	Prune bool
	// AllowMisfits sets a contract that stored objects break, or may break.
	AllowMisfits bool
}

// The values of Change.Action.
const (
	Create = "create"
	Update = "update"
	Remove = "remove"
	// Drift is a further guard that the application does not own.
	Drift = "drift"
	// Claim gives the key of the application to a contract, a unique constraint or a role that matches the model. It
	// is not a difference.
	Claim = "claim"
)

// Change is a difference between a model and a cluster.
type Change struct {
	Action string `json:"action"`
	Kind   string `json:"kind"`
	Name   string `json:"name,omitempty"`
	// ID is the ID of the stored record, if it has one.
	ID           string `json:"id,omitempty"`
	WidensAccess bool   `json:"widens_access"`
	// NeedsPrune marks a removal that an apply with these options leaves out.
	NeedsPrune bool          `json:"needs_prune,omitempty"`
	Fields     []FieldChange `json:"fields,omitempty"`
	Misfits    *Misfits      `json:"misfits,omitempty"`
	Note       string        `json:"note,omitempty"`

	identity identity
	// stored is the record in the cluster, which can be archived; nil if there is none.
	stored *record
	// from and to are the fields that are in force before and after the change; nil if the record is not.
	from, to object
	// early marks the removal of a unique constraint that makes room for another.
	early bool
}

// FieldChange is a value that a change adds, replaces or removes.
type FieldChange struct {
	Path string `json:"path"`
	From any    `json:"from,omitempty"`
	To   any    `json:"to,omitempty"`
}

// Plan lists the changes that an apply would make.
type Plan struct {
	App     string    `json:"app"`
	Differs bool      `json:"differs"`
	Changes []*Change `json:"changes"`
	// Errors are the reasons why an apply would refuse to start.
	Errors   Problems `json:"errors,omitempty"`
	Findings Problems `json:"findings,omitempty"`

	model   *Model
	store   *stored
	options Options
}

// Diff compares the model with a cluster. The runner needs the permission cluster.admin.
func (m *Model) Diff(ctx context.Context, runner op.Runner, options Options) (*Plan, error) {
	s := session{ctx: ctx, runner: runner}
	store, err := readStore(s, m.App, false)
	if err != nil {
		return nil, err
	}

	p := &Plan{App: m.App, Changes: []*Change{}, Findings: slices.Clone(m.Warnings)}
	p.model = m
	p.store = store
	p.options = options

	for _, wanted := range m.records.sorted() {
		p.compare(wanted, store.records[wanted.identity])
	}

	for _, r := range slices.Concat(store.records.sorted(), store.otherRules) {
		if m.records[r.identity] == nil && r.status != archived {
			p.compareFurther(r)
		}
	}

	p.checkSuccessors()
	p.findRoom()
	p.checkRenames()
	for _, c := range p.Changes {
		if c.identity.kind == contractKind && c.Action != Drift {
			c.noteOpenings()
		}
	}

	if err := p.checkOpenings(s); err != nil {
		return nil, err
	}

	p.Differs = slices.ContainsFunc(p.Changes, func(c *Change) bool { return c.Action != Claim })
	if err := p.countMisfits(s); err != nil {
		return nil, err
	}

	err = p.countDuplicates(s)

	return p, err
}

// Writes reports whether an apply would change the cluster.
func (p *Plan) Writes() bool { return slices.ContainsFunc(p.Changes, (*Change).IsApplied) }

// IsApplied reports whether an apply makes the change.
func (c *Change) IsApplied() bool { return c.Action != Drift && !c.NeedsPrune }

func (p *Plan) add(action string, id identity, r *record, from, to object) *Change {
	c := &Change{Action: action, Kind: id.kind.noun, Name: id.name, identity: id, stored: r, from: from, to: to}
	c.NeedsPrune = action == Remove && !p.options.Prune
	if r != nil {
		c.ID = r.id
	}

	if from != nil && to != nil {
		c.Fields = fieldChanges("", from, to)
	} else {
		c.Fields = fieldChanges("", briefOrNil(id, from), briefOrNil(id, to))
	}

	c.WidensAccess = action != Drift && p.widens(c)
	c.Note = c.consequence()
	p.Changes = append(p.Changes, c)

	return c
}

// briefOrNil returns the fields of a new or removed record that its name and its kind do not imply.
func briefOrNil(id identity, fields object) object {
	if fields == nil {
		return nil
	}

	return fileFields(id, fields)
}

// fieldChanges returns the values in which two objects differ.
func fieldChanges(prefix string, from, to object) (changes []FieldChange) {
	for _, name := range sortedNames(merged(from, to)) {
		was, isObject := from[name].(object)
		is, bothObjects := to[name].(object)

		switch {
		case isObject && bothObjects:
			changes = append(changes, fieldChanges(prefix+name+".", was, is)...)
		case !equal(memberOf(from, name), memberOf(to, name)):
			changes = append(changes, FieldChange{prefix + name, memberOf(from, name), memberOf(to, name)})
		}
	}

	return changes
}

// memberOf returns a member for a FieldChange, in which null differs from an absent member.
func memberOf(o object, name string) any {
	if value, ok := o[name]; ok && value == nil {
		return op.JSON("null")
	}

	return o[name]
}

// compare adds the changes for a record of the model. r is the stored one, if any.
func (p *Plan) compare(wanted, r *record) {
	id := wanted.identity
	p.checkOwner(id, r)

	if r == nil || r.status == archived || r.status == unique.Failed {
		p.addCreation(wanted, r)
		return
	}

	from := r.fields
	if id.kind == clusterKind {
		from = except(from, absent(clusterKind, wanted.fields)...)
	}

	to := wanted.fields
	if id.kind == contractKind {
		to = withBuiltReferences(to, from)
		r.failedBuilds = slices.DeleteFunc(r.failedBuilds, func(path string) bool { return !wanted.hasReference(path) })
	}

	kept := withParts(id.kind, to, from)
	if !equal(from, kept) || len(r.failedBuilds) > 0 {
		p.add(Update, id, r, from, kept).noteFailedBuilds()
	} else if r.needsKey() {
		p.add(Claim, id, r, from, from)
	}

	if !equal(kept, to) {
		p.add(Remove, id, r, kept, to)
		p.checkFurtherTargets(id, from, to)
	}
}

// needsKey reports whether a record is found by its name, and no application has marked it as its own.
func (r *record) needsKey() bool {
	return r.app == "" && (r.kind == contractKind || r.kind == uniqueKind || r.kind == roleKind)
}

// checkOwner refuses a record that another application has marked.
func (p *Plan) checkOwner(id identity, r *record) {
	if r != nil && r.app != "" && !p.store.owns(r) && r.status != archived {
		p.Errors = append(p.Errors, p.model.file.locate(id, "").problem("other-app",
			fmt.Sprintf("the %s belongs to the application %s", r.identity, r.app),
			"keep it in one model, or remove its model_key in the cluster to take it over"))
	}
}

// checkFurtherTargets refuses to change a retention rule that keeps targets which the file lacks, since it would remove
// their objects by a period that was written for others.
func (p *Plan) checkFurtherTargets(id identity, from, to object) {
	conditions := asObject(to["conditions"])
	if p.options.Prune || conditions["retention"] == nil || equal(from["conditions"], conditions) {
		return
	}

	p.Errors = append(p.Errors, p.model.file.locate(id, "").problem("further-targets",
		fmt.Sprintf("the new retention of the %s would also apply to targets that the file lacks", id),
		"pass --prune to unbind them, or give the rule another name"))
}

// addCreation adds the changes for a record that is not in force. r is one that was, if any.
func (p *Plan) addCreation(wanted, r *record) {
	id := wanted.identity
	kept := wanted.fields
	if r != nil && id.kind == contractKind { // the entries of an archived contract are in force
		kept = merged(kept, object{"renamed": keptRenames(kept, r.fields)})
	}

	c := p.add(Create, id, r, nil, kept)

	switch {
	case r == nil:
	case id.kind == scopeKind:
		c.Note = "the archived scope loses its key, and the new one has no members or objects; " +
			"to keep them, undo the archiving first"
	case id.kind == roleKind:
		c.Note = "the archived role is restored, also for the principals that had it"
	case id.kind == uniqueKind:
		c.Note = "its last build has failed"
	}

	if !equal(kept, wanted.fields) {
		p.add(Remove, id, r, kept, wanted.fields)
	}
}

// movesPaths reports whether the new conditions of a rule have other paths in place of old ones.
func movesPaths(from, to object) bool {
	paths := func(conditions object) []any {
		return sortedList(append(asTexts(conditions["paths"]), sortedNames(asObject(conditions["redactions"]))...))
	}

	return len(without(paths(from), paths(to))) > 0 && len(without(paths(to), paths(from))) > 0
}

// consequence returns an effect of a change that its fields do not show.
func (c *Change) consequence() string {
	from := c.from
	to := c.to
	retention := asObject(asObject(to["conditions"])["retention"])
	for path, reference := range asObject(to["references"]) {
		was := referenceAt(from, path, renamesIn(to))
		if asObject(reference)["on_delete"] == contract.Cascade && was["on_delete"] != contract.Cascade {
			return "from now on, the deletion of a target deletes its referrers"
		}
	}

	switch {
	case c.identity.kind == scopeKind && from == nil:
		return "you become its only member"
	case movesPaths(asObject(from["conditions"]), asObject(to["conditions"])) && c.WidensAccess:
		return "if you have renamed a field, add it to renamed of its type, or its stored values lose this guard"
	case retention != nil && retention["action"] != "cool":
		return "the rule removes old objects"
	default:
		return ""
	}
}

// withParts returns the fields of a record together with the items of its parts that only the stored one has.
func withParts(k *kind, wanted, from object) object {
	kept := merged(wanted)
	for _, part := range k.parts {
		switch items, isObject := from[part].(object); {
		case part == "renamed":
			kept[part] = keptRenames(wanted, from)
		case part == "references":
			kept[part] = keptReferences(wanted, from)
		case isObject:
			kept[part] = merged(items, asObject(wanted[part]))
		default:
			kept[part] = sortedList(slices.Concat(asTexts(from[part]), asTexts(wanted[part])))
		}
	}

	return kept
}

// withBuiltReferences returns the fields of a contract in which each reference that has been built keeps existing.
func withBuiltReferences(wanted, from object) object {
	references := merged(asObject(wanted["references"]))
	for path, item := range references {
		is := asObject(item)
		was := referenceAt(from, path, keptRenames(wanted, from))
		if was["existing"] == true && was["type"] == is["type"] && was["on_delete"] == is["on_delete"] {
			references[path] = merged(is, object{"existing": true})
		}
	}

	return merged(wanted, object{"references": references})
}

// compareFurther adds the change for a stored record that the model lacks, if it concerns the application.
func (p *Plan) compareFurther(r *record) {
	switch {
	case r.kind == scopeKind:
		p.Findings = append(p.Findings, Problem{
			Code:   "scope-left",
			Detail: fmt.Sprintf("the model lacks the %s, which keeps its members and its public access", r.identity),
			Fix:    fmt.Sprintf(`declare it, or release it with weir scope update %s --model-key ""`, r.id),
		})
	case r.kind == uniqueKind:
		p.compareFurtherConstraint(r)
	case p.store.owns(r):
		p.add(Remove, r.identity, r, r.fields, nil)
	case r.kind == contractKind && r.app == "" && slices.Contains(p.model.file.types, r.name):
		p.add(Drift, r.identity, r, r.fields, nil).Note = "give the type its schema, or archive the contract"
	case r.kind == ruleKind && p.guardsModel(r):
		c := p.add(Drift, r.identity, r, r.fields, nil)
		c.Name = asText(r.fields["name"])
		c.Note = "it belongs to the application " + r.app
		if r.app == "" {
			c.Note = fmt.Sprintf("archive it, or adopt it with weir model pull --app %s --adopt %s", p.App, r.id)
		}
	}
}

// guardsModel reports whether a rule is bound to a scope of the application, or applies to one of its types by name.
func (p *Plan) guardsModel(rule *record) bool {
	named := slices.Concat(asTexts(rule.fields["types"]), asTexts(asObject(rule.fields["conditions"])["object_type"]))
	isBound := len(bindingsOf(rule.fields, nil)) > 0
	inModel := func(typ string) bool { return slices.Contains(p.model.file.types, typ) }

	return isBound && (len(asList(rule.fields["scopes"])) > 0 || slices.ContainsFunc(named, inModel))
}
