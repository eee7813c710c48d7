package rewrite

import (
	"context"
	"slices"
	"strconv"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/urn"
)

// redaction is a rule that can hide paths in objects of the type.
type redaction struct {
	id    urn.ID
	paths []hiddenPath
	// onType reports that it is bound to the type, without a condition on the reader.
	onType bool
	// fromOwners reports that it can hide its paths from the owner of an object, which a rule on the type does not.
	fromOwners bool
	// within has the objects and organizations that it is bound to, and anywhere reports any other binding.
	within   map[urn.ID]bool
	anywhere bool
}

// hiddenPath is a path that a rule hides, with all paths below it.
type hiddenPath struct {
	rule *redaction
	path rename.Path
	// visible is the number of characters that a mask leaves readable.
	visible int
}

func (g *guards) loadRedactions(ctx context.Context) error {
	full := op.Paging{Limit: op.MaxLimit}
	in := rules.ListInput{Type: rules.TypeRedaction, Paging: full}

	for rule, err := range client.Pages(ctx, g.runner, rules.List, in) {
		if err != nil {
			return err
		}

		conditions, _ := canon.Parse(rule.Conditions) // the store has parsed them
		types, limited := conditions.Get("object_type")
		isType := func(v canon.Value) bool { return g.isType(v.Text) }
		if limited && !isType(types) && !slices.ContainsFunc(types.Elems, isType) {
			continue
		}

		x := &redaction{id: rule.ID, fromOwners: rule.Reach != "", within: map[urn.ID]bool{}}
		x.paths = g.pathsOf(x, conditions)
		for b, err := range client.Pages(ctx, g.runner, rules.Bindings, rules.BindingsInput{ID: rule.ID, Paging: full}) {
			if err != nil {
				return err
			}

			g.bind(x, &b)
		}

		_, byRole := conditions.Get("role")
		_, byKind := conditions.Get("principal_kind")
		x.onType = x.onType && !byRole && !byKind && rule.ScopeID == nil && rule.ObjectID == nil
		g.redactions = append(g.redactions, x)
	}

	return nil
}

func (g *guards) isType(name string) bool {
	return canon.NormalizeIdentifier(name) == canon.NormalizeIdentifier(g.typ)
}

// pathsOf returns the paths that the conditions of a rule name, and those that it covers by renamed.
func (g *guards) pathsOf(x *redaction, conditions canon.Value) (all []hiddenPath) {
	hidden, _ := conditions.Get("redactions")
	for _, m := range hidden.Members {
		chars, _ := m.Value.Get("visible_chars")
		visible, _ := strconv.Atoi(chars.Text) // 0 if it is absent

		for _, named := range datapath.Readings(m.Name) {
			for _, path := range append(g.renamed.Of(named.Names()), g.renamed.Moved(named.Names())...) {
				all = append(all, hiddenPath{x, path, visible})
			}
		}
	}

	return all
}

// bind adds a binding. An object does not list its scopes and readers, so a rule on one of those can apply to any.
func (g *guards) bind(x *redaction, b *rules.Binding) {
	target := urn.ID(b.TargetID)
	x.fromOwners = x.fromOwners || b.TargetType == rules.TargetPrincipal

	switch {
	case b.TargetType == rules.TargetObjectType:
		x.onType = x.onType || g.isType(b.TargetID)
		x.anywhere = x.anywhere || x.onType
	case b.TargetType == rules.TargetObject:
		x.within[target] = true
	case b.TargetType == rules.TargetScope && urn.IsValid(target, urn.PrefixOrg):
		x.within[target] = true
		x.within[""] = true // a personal object can be shared into it
	default:
		x.anywhere = true
	}
}

// hiddenIn returns the paths that rules can hide in an object.
func (g *guards) hiddenIn(o *objects.Object) (all []hiddenPath) {
	for _, x := range g.redactions {
		if x.anywhere || x.within[o.ID] || x.within[o.OrgID] {
			all = append(all, x.paths...)
		}
	}

	return all
}

// protects reports whether h hides a value at a target as well as it is hidden at its source.
func (h hiddenPath) protects(target rename.Path, source hiddenPath) bool {
	sameReaders := h.rule == source.rule || (h.rule.onType && !source.rule.fromOwners)

	return sameReaders && h.visible <= source.visible && begins(target, h.path)
}
