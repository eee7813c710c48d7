package model

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	principals "github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/document"
)

// defaultApp is the name of a model in a cluster without keys.
const defaultApp = "app"

// Pulled is the model of a cluster.
type Pulled struct {
	// Findings name the records that the file lacks, or that have no key.
	Findings Problems

	content canon.Value
}

// YAML returns the file.
func (p *Pulled) YAML() ([]byte, error) { return document.Format(p.content) }

// JSON returns the file as JSON.
func (p *Pulled) JSON() ([]byte, error) { return indented(p.content) }

// puller collects the records of a file.
type puller struct {
	session
	store   *stored
	records records
	// unkeyed are the scopes and rules among records that have no key.
	unkeyed []*record
	// chosen has the names that the caller has chosen, by ID.
	chosen   map[string]string
	findings Problems
}

// Pull returns the model of an application, with the records that belong to none. If app is empty, the cluster must
// have at most one.
func Pull(ctx context.Context, runner op.Runner, app string) (*Pulled, error) {
	p, err := newPuller(session{ctx: ctx, runner: runner}, app, nil)
	if err != nil {
		return nil, err
	}

	if apps := p.store.apps; len(apps) > 0 && !slices.Contains(apps, p.store.app) {
		p.findings = append(p.findings, Problem{
			Code: "app-unknown", Detail: "the cluster has no application " + p.store.app,
			Fix: suggestion(p.store.app, apps) + ", unless it is a new one",
		})
	}

	if len(p.unkeyed) > 0 {
		ids := slicesx.Map(p.unkeyed, func(r *record) string { return r.id })
		command := "weir model pull --app " + p.store.app + " --adopt " + strings.Join(ids, " ")

		p.findings = append(p.findings, Problem{
			Code:   "keys-missing",
			Detail: fmt.Sprintf("%d scopes and rules have no key, so an apply would create them again", len(p.unkeyed)),
			Fix:    "adopt them with: " + command,
		})
	}

	p.omitForeignGrants()

	pulled := &Pulled{Findings: p.findings, content: fileOf(p.store.app, p.records, p.bareTargets())}
	err = pulled.check(ctx)

	return pulled, err
}

// check adds the problems that Load finds in the file. A cluster accepts guards with findings, and some names that a
// file cannot have.
func (p *Pulled) check(ctx context.Context) error {
	text, err := p.YAML()
	if err != nil {
		return err
	}

	_, err = Load(ctx, Source{Name: "-", Stdin: bytes.NewReader(text)})
	problems, invalid := errors.AsType[Problems](err)
	if !invalid {
		return err
	}

	for _, x := range problems {
		detail := "weir model check refuses the file: " + x.Detail
		p.Findings = append(p.Findings, Problem{Code: x.Code, Detail: detail, Fix: x.Fix})
	}

	return nil
}

func newPuller(s session, app string, chosen map[string]string) (*puller, error) {
	store, err := readApp(s, app)
	if err != nil {
		return nil, err
	}

	p := &puller{session: s, store: store, records: records{}, chosen: chosen}
	for _, r := range store.records.sorted() {
		switch {
		case !p.belongs(r) || r.kind == ruleKind:
		case r.kind == uniqueKind && strings.HasSuffix(r.name, nextSuffix):
			p.findings = append(p.findings, Problem{
				Code: "not-in-file", Detail: fmt.Sprintf("the file lacks the %s, whose name is reserved", r.identity),
				Fix: "complete the apply that has left it, or create it under another name",
			})
		default:
			p.records[r.identity] = r
		}
	}

	if err := p.omitDefaultSettings(); err != nil {
		return nil, err
	}

	if err := p.addUnkeyedScopes(); err != nil {
		return nil, err
	}

	for _, rule := range slices.Concat(store.records.sorted(ruleKind), store.otherRules) {
		if err := p.addRule(rule); err != nil {
			return nil, err
		}
	}

	return p, nil
}

// readApp reads the model of an application, or of the only one.
func readApp(s session, app string) (*stored, error) {
	if app != "" && !appName.MatchString(app) {
		return nil, Problems{{Code: codeInvalid, Detail: "--app must be a name", Fix: appNameRule}}
	}

	store, err := readStore(s, cmp.Or(app, defaultApp), false)
	if err != nil || app != "" || len(store.apps) == 0 {
		return store, err
	}

	if len(store.apps) > 1 {
		return nil, Problems{{
			Code: codeInvalid, Detail: "the cluster has the applications " + strings.Join(store.apps, ", "),
			Fix: "select one with --app",
		}}
	}

	return readStore(s, store.apps[0], false)
}

// belongs reports whether a record is in force, and is not part of another model.
func (p *puller) belongs(r *record) bool {
	if r.status == archived || r.status == unique.Failed {
		return false
	}

	// A constraint that was made by hand for a type of another application is drift there.
	if r.kind == uniqueKind && r.app == "" {
		typ, _ := r.split()
		c := p.store.records[identity{contractKind, typ}]

		return c == nil || c.status == archived || p.belongs(c)
	}

	return r.app == "" || p.store.owns(r)
}

// omitDefaultSettings keeps only the settings in which the cluster differs from a new one.
func (p *puller) omitDefaultSettings() error {
	return withScratch(p.ctx, func(s session) error {
		output, err := s.call(system.GetLimits.Operation, nil)
		defaults := clusterKind.complete(output)

		settings := p.records[identity{kind: clusterKind}]
		maps.DeleteFunc(settings.fields, func(name string, value any) bool { return equal(value, defaults[name]) })
		if len(settings.fields) == 0 {
			delete(p.records, settings.identity)
		}

		return err
	})
}

// addUnkeyedScopes adds the public scopes that the caller has created, and the scopes that it has named.
func (p *puller) addUnkeyedScopes() error {
	me, err := p.call(principals.Me.Operation, nil)
	if err != nil {
		return err
	}

	own, err := p.list(tenancy.List.Operation, object{"owner_id": me["id"]})
	for _, output := range own {
		if output["public"] != nil {
			p.addScope(output)
		}
	}

	for _, id := range slices.Sorted(maps.Keys(p.chosen)) {
		if err == nil && urn.IsValid(urn.ID(id), urn.PrefixScope) {
			_, err = p.scopeName(id)
		}
	}

	return err
}

// addScope adds a scope without a key, and returns its name. That is empty if the scope cannot be part of a model.
func (p *puller) addScope(output object) string {
	id := asText(output["id"])
	isRoot := output["parent_id"] == nil && urn.IsValid(urn.ID(id), urn.PrefixScope)
	if !isRoot || output["model_key"] != nil || output["status"] == archived {
		return ""
	}

	return p.addUnkeyed("", &record{identity: identity{kind: scopeKind}, id: id, fields: scopeKind.complete(output)})
}

// scopeName returns the name of a scope in the file, to which it adds the scope if necessary.
func (p *puller) scopeName(id string) (string, error) {
	for _, scope := range p.records.sorted(scopeKind) {
		if scope.id == id {
			return scope.name, nil
		}
	}

	output, err := p.call(tenancy.Get.Operation, object{"id": id})
	if hasCode(err, fault.NotFound) {
		return "", nil
	}

	return p.addScope(output), err
}

// addUnkeyed adds a record under a free name that begins with a prefix, and returns that name.
func (p *puller) addUnkeyed(prefix string, r *record) string {
	name := prefix + cmp.Or(p.chosen[r.id], slug(asText(r.fields["name"])), r.kind.noun)
	r.name = name
	for n := 2; p.records[r.identity] != nil || p.store.records[r.identity] != nil; n++ {
		r.name = name + "-" + strconv.Itoa(n)
	}

	p.records[r.identity] = r
	p.unkeyed = append(p.unkeyed, r)

	return r.name
}

// slug returns the words of a display name in lower case, joined by hyphens.
func slug(name string) string {
	isSeparator := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !unicode.IsMark(r) }

	return strings.Join(strings.FieldsFunc(strings.ToLower(name), isSeparator), "-")
}

// addRule adds a rule, or a finding for the part of it that a file cannot express.
func (p *puller) addRule(r *record) error {
	if !p.belongs(r) {
		return nil
	}

	names := map[string]string{}
	for _, id := range scopesIn(r.fields) {
		name, err := p.scopeName(id)
		if err != nil {
			return err
		}

		if name != "" {
			names[id] = name
		}
	}

	fields := merged(r.fields, targetsOf(bindingsOf(r.fields, p.store.scopeIDs()), inverse(p.scopeIDs())))
	fields["conditions"] = withScopes(asObject(fields["conditions"]), names)
	others := asTexts(fields[otherTargets])
	fields = except(fields, otherTargets)

	if why := inexpressible(r, fields, others); why != "" {
		p.omit(r, "the rule "+strconv.Quote(asText(fields["name"])), why)
		return nil
	}

	if len(others) > 0 {
		p.findings = append(p.findings, Problem{
			Code:   "not-in-file",
			Detail: fmt.Sprintf("the file lacks a target of the rule %q, because it is the %s", fields["name"], others[0]),
			Fix:    "bind a copy of the rule " + r.id + " to that target, since an apply with --prune unbinds it",
		})
	}

	rule := &record{identity: r.identity, id: r.id, fields: fields}

	switch types := asTexts(fields["types"]); {
	case r.app != "":
		p.records[rule.identity] = rule
	case len(types) == 1:
		p.addUnkeyed(types[0]+"/", rule)
	default:
		p.addUnkeyed("", rule)
	}

	return nil
}

// bareTargets returns the types that references name, and that have no contract of any application.
func (p *puller) bareTargets() (types []string) {
	for _, r := range p.records.sorted(contractKind) {
		for _, reference := range asObject(r.fields["references"]) {
			typ := asText(asObject(reference)["type"])
			if c := p.store.records[identity{contractKind, typ}]; c == nil || c.status == archived {
				types = append(types, typ)
			}
		}
	}

	return types
}

func (p *puller) scopeIDs() map[string]string { return (&stored{records: p.records}).scopeIDs() }

// inexpressible returns the reason why a file cannot have a rule with some fields, or an empty text.
func inexpressible(r *record, fields object, otherTargets []string) string {
	typ, _ := r.split()

	switch ids := scopesIn(fields); {
	case len(ids) > 0:
		return "it names " + ids[0] + ", which cannot be a scope of the model"
	case len(bindingsOf(fields, nil)) == 0 && len(otherTargets) > 0:
		return "it is bound to the " + otherTargets[0]
	case len(bindingsOf(fields, nil)) == 0:
		return "it is not bound"
	case typ != "" && !slices.Contains(asTexts(fields["types"]), typ):
		return "it is no longer bound to the type " + typ
	default:
		return ""
	}
}

func (p *puller) omit(r *record, what, why string) {
	p.findings = append(p.findings, Problem{
		Code: "not-in-file", Detail: "the file lacks " + what + ", because " + why,
		Fix: "manage it with the commands of weir rule, as " + r.id,
	})
}

// scopesIn returns the IDs of scopes and organizations in the conditions and the targets of a rule.
func scopesIn(fields object) (ids []string) {
	for _, name := range scopeConditions {
		ids = append(ids, asTexts(asObject(fields["conditions"])[name])...)
	}

	for _, target := range asTexts(fields[otherTargets]) {
		_, id, _ := strings.Cut(target, " ")
		ids = append(ids, id)
	}

	return slices.DeleteFunc(ids, func(id string) bool { return !urn.IsValid(urn.ID(id), urn.PrefixScope, urn.PrefixOrg) })
}
