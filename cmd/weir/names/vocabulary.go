package names

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/identity/role"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/tenancy"
)

// Vocabulary returns the words of a kind that the caller can see, as far as it gets them before an error.
type Vocabulary func(ctx context.Context, r op.Runner) []string

// Vocabularies contains the vocabularies by the kinds of op.Hints.Completes.
var Vocabularies = map[string]Vocabulary{"object_type": objectTypes, "event_type": eventTypes, "cluster_role": clusterRoles}

// MemberRoles are the roles in scopes, organizations and invitations.
var MemberRoles = slicesx.Strings([]tenancy.Role{tenancy.Owner, tenancy.Admin, tenancy.Editor, tenancy.Member, tenancy.Viewer, tenancy.Guest})

// maxWords limits the words that are read from a list.
const maxWords = 2000

func wordsOf[In, T any](ctx context.Context, r op.Runner, list op.Query[In, op.Page[T]], in In, word func(T) string) (words []string) {
	for item, err := range client.Pages(ctx, r, list, in) {
		if err != nil || len(words) == maxWords {
			break
		}
		words = append(words, word(item))
	}
	return words
}

// holds reports whether the caller has one of some cluster permissions. Asking avoids a refusal in the audit trail.
func holds(me *auth.Profile, permissions ...op.Permission) bool {
	return slices.ContainsFunc(permissions, func(p op.Permission) bool { return slices.Contains(me.Effective, p) })
}

// objectTypes returns all types for administrators, and for others the types of their contracts and objects.
func objectTypes(ctx context.Context, r op.Runner) (types []string) {
	if me, err := auth.Me.Call(ctx, r, auth.MeInput{}); err == nil {
		types = wordsOf(ctx, r, contract.List, contract.ListInput{Paging: full}, func(c contract.Contract) string { return c.Type })
		if holds(&me, op.Administer) {
			return append(types, wordsOf(ctx, r, objects.ListTypes, objects.TypesInput{Paging: full}, func(t objects.Type) string { return t.Name })...)
		}
	}
	counted, err := objects.Count.Call(ctx, r, objects.CountInput{GroupBy: "type", Groups: maxWords})
	if err != nil || counted.Groups == nil {
		return types
	}
	for _, g := range *counted.Groups {
		var name string
		if json.Unmarshal(g.Value, &name) == nil {
			types = append(types, name)
		}
	}
	return types
}

func eventTypes(ctx context.Context, r op.Runner) []string {
	all, _ := events.Types.Call(ctx, r, op.Nothing{}) // an error leaves the list empty
	return slicesx.Map(all.Items, func(t events.EventType) string { return t.Name })
}

// clusterRoles returns all roles if the caller may list them, and else the caller's own.
func clusterRoles(ctx context.Context, r op.Runner) []string {
	me, err := auth.Me.Call(ctx, r, auth.MeInput{})
	if err != nil || !holds(&me, op.ReadRoles, op.WriteRoles, op.Administer) {
		return me.Roles
	}
	return wordsOf(ctx, r, role.List, role.ListInput{Paging: full}, func(r role.Role) string { return r.Name })
}
