package model

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/internal/builds"
)

// nextSuffix ends the name under which a changed unique constraint is in force while its own name is replaced.
const nextSuffix = ".next"

// maxConstraintName is the number of characters in the name of a unique constraint.
const maxConstraintName = 64

func nextOf(id identity) identity {
	typ, name := id.split()
	runes := []rune(name)
	id.name = typ + "/" + string(runes[:min(len(runes), maxConstraintName-len(nextSuffix))]) + nextSuffix

	return id
}

// writeConstraints builds the new and the changed unique constraints, and waits for builds that are running.
func (a applier) writeConstraints() error {
	removals := a.changesOf(uniqueKind, Remove)
	early := slices.DeleteFunc(slices.Clone(removals), func(c *Change) bool { return !c.early })
	if err := a.forEach(early, a.remove); err != nil {
		return err
	}

	create := func(c *Change) error { return a.create(c.identity, c.to) }
	if err := a.forEach(a.changesOf(uniqueKind, Create, Claim), create); err != nil {
		return err
	}

	for _, wanted := range a.model.records.sorted(uniqueKind) {
		r := a.store.records[wanted.identity]
		if r != nil && (r.status == unique.Active || a.updates(r)) {
			continue
		}

		if err := a.awaitConstraint(wanted.identity); err != nil {
			return a.failed(wanted.identity, err)
		}
	}

	// The successors that an interrupted apply no longer needs would take the room of the next ones.
	needless := slices.DeleteFunc(removals, func(c *Change) bool {
		r := a.replacedBy(c.identity)

		return r == nil || a.updates(r)
	})
	if err := a.forEach(needless, a.remove); err != nil {
		return err
	}

	return a.replaceConstraints()
}

// updates reports whether the apply updates a record.
func (p *Plan) updates(r *record) bool {
	isUpdate := func(c *Change) bool { return c.Action == Update && c.identity == r.identity }

	return slices.ContainsFunc(p.Changes, isUpdate)
}

// buildConstraint replaces the constraint that has a name, and waits for its build. It keeps one that has the fields
// already, since another apply may rely on it.
func (a applier) buildConstraint(id identity, fields object) error {
	found, err := a.findConstraint(id)
	if err != nil {
		return err
	}

	if found != nil && found["status"] != unique.Failed && equal(uniqueKind.complete(found), fields) {
		return a.awaitConstraint(id)
	}

	if found != nil {
		if err := a.deleteConstraint(id); err != nil {
			return err
		}
	}

	if err := a.create(id, fields); err != nil {
		return err
	}

	return a.awaitConstraint(id)
}

// deleteConstraint deletes a constraint if it exists.
func (a applier) deleteConstraint(id identity) error {
	if found, err := a.findConstraint(id); found == nil {
		return err
	}

	if _, err := a.call(unique.Delete.Operation, constraintName(id)); !hasCode(err, fault.NotFound) {
		return err
	}

	return nil
}

func (a applier) findConstraint(id identity) (object, error) {
	typ, name := id.split()
	all, err := a.list(unique.List.Operation, object{"type": typ})
	for _, c := range all {
		if c["name"] == name {
			return c, nil
		}
	}

	return nil, err
}

var errBuild = errors.New("the build has failed")

func (a applier) awaitConstraint(id identity) error {
	return builds.Await(a.ctx, a.announce(id), func() (bool, error) {
		c, err := a.findConstraint(id)

		switch {
		case err != nil:
			return false, err
		case c == nil:
			return false, errors.New("another call has deleted the constraint")
		case c["status"] == unique.Failed && c["cause"] == unique.Duplicate:
			return false, fmt.Errorf("%w: objects have equal values%s; weir model diff counts them, "+
				"with the permission data.read", errBuild, examples(c))
		case c["status"] == unique.Failed:
			return false, fmt.Errorf("%w with the cause %s", errBuild, c["cause"])
		default:
			return c["status"] == unique.Active, nil
		}
	})
}

// examples returns the objects that a build names, for the end of a sentence.
func examples(build object) string {
	ids := asTexts(build["object_ids"])
	if len(ids) == 0 {
		return ""
	}

	return ", such as " + strings.Join(ids[:min(len(ids), maxExamples)], ", ")
}

// awaitReferences waits for the builds of the contracts that are complete after the changes in a direction. The first
// phase includes the unchanged ones. It adds a finding for each reference whose new build has dangling values.
func (a applier) awaitReferences(d direction) error {
	later := a.directed(contractKind, shifts, Create, Update, Claim)
	for _, wanted := range a.model.records.sorted(contractKind) {
		id := wanted.identity
		isLater := slices.ContainsFunc(later, func(c *Change) bool { return c.identity == id })
		if isLater != (d == shifts) || len(asObject(wanted.fields["references"]))+len(openingsOf(wanted.fields)) == 0 {
			continue
		}

		built, err := builds.AwaitContract(a.ctx, a.runner, id.name, a.announce(id))
		if err != nil {
			return a.failed(id, err)
		}

		built = wanted.declaredIn(built)
		if err := builds.Failures(built); err != nil {
			return a.failed(id, err)
		}

		for _, r := range built.References {
			if x, ok := builds.Dangling(r); ok && a.buildsReference(id, r.Path) {
				a.Findings = append(a.Findings, a.model.file.warning(id, x))
			}
		}
	}

	return nil
}

func (r *record) hasReference(path string) bool { return asObject(r.fields["references"])[path] != nil }

// buildsReference reports whether the apply has added or changed a reference, or has repeated its build.
func (p *Plan) buildsReference(id identity, path string) bool {
	for _, c := range p.changesOf(contractKind, Create, Update) {
		if c.identity == id {
			return !equal(asObject(c.from["references"])[path], asObject(c.to["references"])[path]) ||
				slices.Contains(c.stored.failedBuilds, path)
		}
	}

	return false
}

// announce returns a function that reports the wait for a record.
func (a applier) announce(id identity) func() {
	return func() {
		if a.waiting != nil {
			a.waiting(id.String())
		}
	}
}

// failedBuildsIn returns the paths of the references in an output whose build has failed.
func failedBuildsIn(references any) (paths []string) {
	for _, item := range asList(references) {
		if r := asObject(item); asObject(r["build"])["status"] == contract.BuildFailed {
			paths = append(paths, asText(r["path"]))
		}
	}

	return paths
}

// noteFailedBuilds explains the update of a contract that repeats builds.
func (c *Change) noteFailedBuilds() {
	if paths := c.stored.failedBuilds; len(paths) > 0 && c.Note == "" {
		c.Note = "the build of the reference " + strings.Join(paths, " and ") + " has failed, and is repeated"
	}
}
