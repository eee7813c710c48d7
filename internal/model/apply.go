package model

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/identity/role"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/system"
)

// Run is one apply.
type Run struct {
	Runner op.Runner
	// RequestID is the ID of all its changes.
	RequestID string
	// Waiting is called once for each build that takes a while. It may be nil.
	Waiting func(what string)
}

// StepError is the error of a change. The changes before it are in effect.
type StepError struct {
	// Place has the line of the record, and its name as the detail.
	Place Problem
	Err   error
}

func (e *StepError) Error() string { return e.Place.String() + ": " + e.Err.Error() }

// Unwrap returns the cause.
func (e *StepError) Unwrap() error { return e.Err }

// Apply makes a cluster match the model, without removals.
func (m *Model) Apply(ctx context.Context, run Run) (*Plan, error) {
	p, err := m.Diff(ctx, run.Runner, Options{})
	if err != nil {
		return nil, err
	}

	err = p.Apply(ctx, run)

	return p, err
}

// applier makes the changes of a plan.
type applier struct {
	*writer
	*Plan
	waiting func(what string)
	// written has the last fields that each contract was given, and ended the contracts of endOpeningsFirst.
	written map[identity]object
	ended   map[identity]bool
}

// Apply makes the changes, and adds the findings that the guards then have. It returns Errors without a change if
// there are any. A plan can be applied once; after an error, a new one completes it.
func (p *Plan) Apply(ctx context.Context, run Run) error {
	if p.Errors != nil {
		return p.Errors
	}

	s := session{ctx: ctx, runner: run.Runner, requestID: run.RequestID}
	a := applier{
		writer: &writer{session: s, app: p.App, scopeIDs: p.store.scopeIDs()}, Plan: p, waiting: run.Waiting,
		written: map[identity]object{}, ended: map[identity]bool{},
	}

	// In this order, each guard is in force before the one that it replaces ends. A rule comes before the schema that
	// admits its fields, after the entries of renamed that extend it to the earlier paths, and is relaxed last.
	for _, phase := range []func() error{
		a.each(scopeKind, a.writeScope), a.each(contractKind, a.addRenames), a.writeConstraints,
		a.writeRules(tightens), a.writeContracts(tightens),
		a.endOpeningsFirst, a.writeRules(shifts), a.writeContracts(shifts), a.endOpenings,
		a.each(roleKind, a.writeRole), a.each(templateKind, a.writeTemplate), a.each(clusterKind, a.writeSettings),
		a.writeRules(relaxes), a.prune, a.each(scopeKind, a.publish), a.each(contractKind, a.openLast),
	} {
		if err := phase(); err != nil {
			return err
		}
	}

	if !p.Writes() {
		return nil
	}

	after, err := readStore(s, p.App, true)
	if err == nil {
		err = p.recountMisfits(s)
	}

	if err != nil {
		return fmt.Errorf("the model is applied, but its findings could not be read: %w", err)
	}

	p.Findings = append(p.Findings, p.model.findingsIn(after)...).sorted()

	return nil
}

// changesOf returns the changes of a kind with some actions that the apply makes.
func (p *Plan) changesOf(k *kind, actions ...string) []*Change {
	return slices.DeleteFunc(slices.Clone(p.Changes), func(c *Change) bool {
		return c.identity.kind != k || !c.IsApplied() || !slices.Contains(actions, c.Action)
	})
}

// each returns a phase that calls write for each record of a kind that is created, updated or claimed.
func (a applier) each(k *kind, write func(*Change) error) func() error {
	return func() error { return a.forEach(a.changesOf(k, Create, Update, Claim), write) }
}

func (a applier) forEach(changes []*Change, write func(*Change) error) error {
	for _, c := range changes {
		if err := write(c); err != nil {
			return a.failed(c.identity, err)
		}
	}

	return nil
}

func (a applier) failed(id identity, err error) error {
	place := Problem{Detail: id.String()}
	if a.model.file.records[id] != nil {
		place = a.model.file.locate(id, "").problem("", id.String(), "")
	}

	return &StepError{place, err}
}

// changed returns the fields whose values a change replaces.
func (c *Change) changed() object {
	fields := object{}
	for name, value := range c.to {
		if !equal(value, c.from[name]) {
			fields[name] = value
		}
	}

	return fields
}

// addRenames gives a contract its new entries of renamed ahead of its other fields, if other guards change too.
func (a applier) addRenames(c *Change) error {
	if c.stored == nil {
		c.stored = &record{identity: c.identity}
	}

	guards := slices.Concat(a.changesOf(ruleKind, Create, Update), a.changesOf(uniqueKind, Create, Update))
	if len(guards) == 0 || equal(merged(asObject(c.stored.fields["renamed"])), c.to["renamed"]) {
		return nil
	}

	fields := c.to // a new contract has no earlier schema
	if c.from != nil {
		fields = merged(c.from, object{"renamed": c.to["renamed"]})
	}

	// A new grant waits for the rules, and one that is about to end gets no further paths.
	fields = withoutOpenings(fields, func(o contract.Opening) bool {
		return !hasOpening(c.from, o, c.to) || !hasOpening(c.to, o, c.from)
	})

	return a.putContract(c, fields)
}

// writeContracts returns a phase that sets the contracts whose change has a direction, and waits for their references.
func (a applier) writeContracts(d direction) func() error {
	return func() error {
		if err := a.forEach(a.directed(contractKind, d, Create, Update, Claim), a.writeContract); err != nil {
			return err
		}

		return a.awaitReferences(d)
	}
}

// writeContract sets a contract, and keeps the findings about the guards of others whose field it lacks. The findings
// of the model's own guards are read when all of them have changed.
func (a applier) writeContract(c *Change) error {
	hasEnded := func(o contract.Opening) bool { return a.ended[c.identity] && a.loses(c.identity, o, c.to) }
	err := a.putContract(c, withoutOpenings(a.withoutLast(c), hasEnded))
	for _, x := range c.stored.findings {
		if x.Code == "guard-path-undeclared" && !a.namesOwnGuard(c.Name, x.Detail) {
			a.Findings = append(a.Findings, a.model.file.warning(c.identity, x))
		}
	}

	return err
}

// putContract stores some fields as the contract of a change.
func (a applier) putContract(c *Change, fields object) error {
	a.written[c.identity] = fields
	err := a.setContract(c.stored, contractInput(fields, cmp.Or(a.model.records[c.identity], &record{})))
	a.keepLifted(c.identity, c.stored.findings)

	return err
}

// keepLifted keeps the findings of a call about the rules that grants lift, since the stored guards do not have them.
func (a applier) keepLifted(id identity, found []op.GuardFinding) {
	for _, x := range found {
		warning := a.model.file.warning(id, x)
		if x.Code == "rule-lifted" && !slices.Contains(a.Findings, warning) {
			a.Findings = append(a.Findings, warning)
		}
	}
}

// namesOwnGuard reports whether a text names a rule of the application, or one of its unique constraints of a type.
func (p *Plan) namesOwnGuard(typ, text string) bool {
	return slices.ContainsFunc(p.store.records.sorted(ruleKind, uniqueKind), func(r *record) bool {
		if r.kind == ruleKind {
			return strings.Contains(text, r.id)
		}

		of, name := r.split()

		return p.store.owns(r) && of == typ && strings.Contains(text, "constraint "+strconv.Quote(name))
	})
}

// contractInput returns the fields of a stored contract in the form of its input. The references that the model lacks
// omit existing, which keeps its value, and does not repeat a failed build.
func contractInput(fields object, wanted *record) object {
	references := merged(asObject(fields["references"]))
	for path, reference := range references {
		if !wanted.hasReference(path) {
			references[path] = except(asObject(reference), "existing")
		}
	}

	return merged(fields, object{"references": referenceList(references)})
}

func (a applier) writeRole(c *Change) error {
	if c.stored == nil {
		return a.create(c.identity, c.to)
	}

	fields := merged(c.to, a.key(c.identity))
	if c.stored.status == archived {
		return a.restoreRole(c.Name, fields)
	}

	return a.update(role.Update.Operation, c.stored, fields)
}

func (a applier) writeTemplate(c *Change) error { return a.create(c.identity, c.to) }

func (a applier) writeSettings(c *Change) error {
	_, err := a.call(system.Configure.Operation, c.changed())

	return err
}

// prune makes the removals.
func (a applier) prune() error {
	for _, k := range []*kind{ruleKind, uniqueKind, contractKind, roleKind, scopeKind} {
		if err := a.forEach(a.changesOf(k, Remove), a.remove); err != nil {
			return err
		}
	}

	return nil
}

func (a applier) remove(c *Change) (err error) {
	switch k := c.identity.kind; {
	case k == ruleKind:
		return a.removeRule(c)
	case k == uniqueKind:
		return a.deleteConstraint(c.identity)
	case k == scopeKind:
		return a.updateScope(c)
	case k == contractKind && c.to != nil:
		return a.writeContract(c)
	case k == contractKind:
		_, err = a.call(contract.Archive.Operation, object{"type": c.Name})
	default:
		_, err = a.call(role.Archive.Operation, object{"name": c.Name})
	}

	return err
}
