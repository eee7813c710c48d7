package rewrite

import (
	"context"
	"slices"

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
	paths []rename.Path
	// onType reports that it is bound to the type, without a condition on the reader.
	onType bool
	// within has the objects and organizations that it is bound to, and anywhere reports any other binding.
	within   map[urn.ID]bool
	anywhere bool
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

		x := &redaction{id: rule.ID, paths: hiddenBy(conditions), within: map[urn.ID]bool{}}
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

func hiddenBy(conditions canon.Value) (paths []rename.Path) {
	hidden, _ := conditions.Get("redactions")
	for _, m := range hidden.Members {
		for _, path := range datapath.Readings(m.Name) {
			paths = append(paths, path.Names())
		}
	}

	return paths
}

// bind adds a binding. An object does not list its scopes and readers, so a rule on one of those can apply to any.
func (g *guards) bind(x *redaction, b *rules.Binding) {
	target := urn.ID(b.TargetID)

	switch {
	case b.TargetType == rules.TargetObjectType:
		x.onType = x.onType || g.isType(b.TargetID)
		x.anywhere = x.anywhere || x.onType
	case urn.IsValid(target, urn.PrefixObject), urn.IsValid(target, urn.PrefixOrg):
		x.within[target] = true
	default:
		x.anywhere = true
	}
}

// hiding returns the redactions that hide a path in an object, also under another name of its field.
func (g *guards) hiding(o *objects.Object, path rename.Path) (found []*redaction) {
	names := g.renamed.Of(path)
	covers := func(hidden rename.Path) bool {
		return slices.ContainsFunc(names, func(p rename.Path) bool {
			return len(p) >= len(hidden) && slices.Equal(p[:len(hidden)], hidden)
		})
	}

	for _, x := range g.redactions {
		if (x.anywhere || x.within[o.ID] || x.within[o.OrgID]) && slices.ContainsFunc(x.paths, covers) {
			found = append(found, x)
		}
	}

	return found
}

// lostRule returns a redaction that hides a source and not its target; empty if the target is hidden as well.
func lostRule(source, target []*redaction) urn.ID {
	if slices.ContainsFunc(target, func(x *redaction) bool { return x.onType }) {
		return ""
	}

	for _, x := range source {
		if !slices.Contains(target, x) {
			return x.id
		}
	}

	return ""
}
