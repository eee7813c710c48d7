package compliance

import (
	"fmt"
	"iter"
	"slices"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/identity/role"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// violation adds a violation about an entity.
func (c *checkRun) violation(id urn.ID, format string, args ...any) {
	c.result.violation(string(id) + ": " + fmt.Sprintf(format, args...))
}

// checkRegistryEntry checks invariant 1: every entity has a registry entry, and every entry refers
// to an existing record.
func checkRegistryEntry(c *checkRun, row any) {
	entry := func(entity string, id, entry urn.ID) {
		if e, ok := registry.Find(c.v, entry); !ok || e.TargetEntity != entity || e.TargetID != id {
			c.violation(id, "the %s refers to the registry entry %s, which does not exist or belongs to another record", entity, entry)
		}
	}
	switch x := row.(type) {
	case *identity.Principal:
		entry(op.EntityPrincipal, x.ID, x.EntryID)
	case *tenancy.Header:
		entry(op.EntityScope, x.ID, x.EntryID)
	case *role.Role:
		entry(role.Entity, urn.ID(x.Name), x.EntryID)
	case *secrets.Row:
		if _, ok := registry.ByTarget(c.v, secrets.Entity, x.ID); !ok {
			c.violation(x.ID, "the secret has no registry entry")
		}
	case *registry.Entry:
		if e, ok := c.v.Catalog.Entity(x.TargetEntity); ok {
			if _, known := e.Load(c.v, x.TargetID); !known {
				c.violation(x.ID, "%s refers to the %s %s, which does not exist", x.URN, x.TargetEntity, x.TargetID)
			}
		}
		if _, f := urn.ParseURN(x.URN); f != nil {
			c.violation(x.ID, "%q is not a valid URN", x.URN)
		}
	}
}

// checkIsolation checks invariant 3: access exists only where a row grants it.
func checkIsolation(c *checkRun, row any) {
	switch x := row.(type) {
	case *objects.Header:
		if _, ok := identity.Find(c.v, x.OwnerID); !ok && !x.IsFile() {
			c.violation(x.ID, "its owner %s does not exist", x.OwnerID)
		}
	case *tenancy.Membership:
		if chain := above(c.v, x.ScopeID); !slices.Equal(chain, x.Above) {
			c.violation(x.ID, "it records %v as the scopes above its own, but they are %v", x.Above, chain)
		}
		if x.InEnvironment != tenancy.IsEnvironment(c.v, x.ScopeID) {
			c.violation(x.ID, "it does not record correctly whether its scope belongs to an environment")
		}
		if x.Role.OnScope() == op.None {
			c.violation(x.ID, "%q is not a valid role", x.Role)
		}
	case *tenancy.Projection:
		if x.Level < op.Read || x.Level > op.Admin {
			c.violation(x.ID, "it grants the invalid level %s", x.Level)
		}
		checkRoutedShare(c, x)
		if x.Live() && !x.Published && tenancy.PublicOf(c.v, x.ScopeID) != nil {
			if o, ok := objects.Find(c.v, x.ObjectID); ok && o.ErasedAt == 0 {
				c.violation(x.ID, "its scope is public, but it was made before that")
			}
		}
	}
}

// checkRoutedShare checks that the share of an import is only for reading, and stays within its organization.
func checkRoutedShare(c *checkRun, p *tenancy.Projection) {
	h, ok := objects.Find(c.v, p.ObjectID)
	if !ok || (!h.IsImport() && p.ConnectorID == "") {
		return
	}

	scope := state.OrZero(tenancy.Find(c.v, p.ScopeID))
	org, _ := tenancy.OrgOf(c.v, p.ScopeID)
	switch {
	case !h.IsImport() || p.ConnectorID != h.ConnectorID():
		c.violation(p.ID, "it does not record correctly which connector has received its object")
	case p.Level != op.Read:
		c.violation(p.ID, "it grants the level %s on a copy from a partner", p.Level)
	case !scope.AcceptsImports() || p.Published || org != h.OrgID:
		c.violation(p.ID, "it shares a copy from a partner into a scope that cannot have one")
	}
}

// above returns the scopes above the given one, nearest first.
func above(v state.View, id urn.ID) []urn.ID {
	var found []urn.ID
	for h, ok := tenancy.Find(v, id); ok && h.ParentID != "" && len(found) <= tenancy.MaxDepth; h, ok = tenancy.Find(v, h.ParentID) {
		found = append(found, h.ParentID)
	}
	return found
}

// sampleSize is the number of rows that are checked in each scope.
const sampleSize = 5

// checkScopeBoundary checks the position of a scope in the hierarchy, its public access, and that an archived scope
// grants no access.
func checkScopeBoundary(c *checkRun, row any) {
	h := row.(*tenancy.Header)
	if got := uint64(len(above(c.v, h.ID))); got != h.Depth || h.Depth > tenancy.MaxDepth {
		c.violation(h.ID, "its recorded depth is %d, but there are %d scopes above it", h.Depth, got)
	}
	mayBePublic := !h.Archived && h.Kind != tenancy.KindOrg && h.Kind != tenancy.KindEnvironment && h.ConnectorID() == ""
	if h.Readers != "" && !mayBePublic || h.Readers == "" && h.Sharers != "" {
		c.violation(h.ID, "it has public access, which its kind or its state does not allow")
	}
	if !h.Archived {
		return
	}
	first(tenancy.Shown(c.v, h.ID, ""), func(p *tenancy.Projection) {
		c.members(h.ID, func(m *tenancy.Membership) {
			d := c.v.Authorizer.Decide(c.v.View, op.Request{Principal: m.PrincipalID, Action: "read", Target: op.Object(p.ObjectID), Need: op.Read, Time: c.v.At, Past: true})
			for _, w := range d.Reasons {
				if w.Level > op.None && (w.ScopeID == h.ID || w.FromScopeID == h.ID) {
					c.violation(h.ID, "it is archived, but %s still has the level %s on %s through it", m.PrincipalID, w.Level, p.ObjectID)
				}
			}
		})
	})
}

// members calls look for the first members of a scope.
func (c *checkRun) members(scope urn.ID, look func(m *tenancy.Membership)) {
	first(tenancy.In(c.v, scope), look)
}

// first calls fn for the first rows and closes them.
func first[R any](rows iter.Seq[*R], fn func(*R)) {
	for _, row := range state.Take(rows, sampleSize) {
		fn(row)
	}
}

// checkTombstones compares objects with their tombstones.
func checkTombstones(c *checkRun, row any) {
	switch x := row.(type) {
	case *objects.Header:
		n := 0
		for t := range objects.Tombstones(c.v, x.ID) {
			if t.ReversedAt == 0 {
				n++
			}
		}
		if c.v.Past() && objects.SealingOf(c.v).On && objects.DeletedAt(c.v, x.ID) != 0 {
			n = 1 // its row may have lost its history
		}
		want := 0
		if x.Lifecycle == objects.Tombstoned {
			want = 1
		}
		if n != want {
			c.violation(x.ID, "it is %s, but has %d open tombstones", x.Lifecycle, n)
		}
	case *objects.Tombstone:
		h, ok := objects.Find(c.v, x.ObjectID)
		switch {
		case !ok:
			c.violation(x.ID, "its object %s does not exist", x.ObjectID)
		case x.LastVersion > h.Version:
			c.violation(x.ID, "it refers to version %d of %s, which has only %d", x.LastVersion, x.ObjectID, h.Version)
		case (x.ReversedAt == 0) != (x.ReversedBy == ""):
			c.violation(x.ID, "only one of reversed_at and reversed_by is set")
		}
	}
}

// checkUnique checks the rows of an object under unique constraints. A row has one object, so no two objects pass with equal values.
func checkUnique(c *checkRun, row any) {
	id := row.(*objects.Header).ID
	for _, problem := range unique.Verify(c.v, id) {
		c.violation(id, "%s", problem)
	}
}

// checkVersions checks invariant 8: versions have no gaps and match their commitments.
func checkVersions(c *checkRun, row any) {
	switch x := row.(type) {
	case *objects.Header:
		if _, ok := objects.FindVersion(c.v, x.ID, x.Version); !ok {
			c.violation(x.ID, "its version %d does not exist", x.Version)
		}
		if _, ok := objects.FindVersion(c.v, x.ID, x.Version+1); ok {
			c.violation(x.ID, "it has a version higher than its current one, %d", x.Version)
		}
	case *objects.Version:
		if x.Number == 0 {
			c.violation(x.ObjectID, "it has a version 0")
		} else if x.Number > 1 {
			if _, ok := objects.FindVersion(c.v, x.ObjectID, x.Number-1); !ok {
				c.violation(x.ObjectID, "it has version %d, but not %d", x.Number, x.Number-1)
			}
		}
		if !x.Intact(c.v) {
			c.violation(x.ObjectID, "the data of version %d do not match their commitment", x.Number)
		}
	}
}

// checkOwners verifies that the cluster has an active administrator, and that every scope has an
// owner. An empty store needs neither.
func checkOwners(c *checkRun) bool {
	if len(c.After) == 0 && c.v.Revision() > 0 {
		checkAdministrator(c)
	}
	return forRows(checkScopeOwner, key.Scope)(c)
}

func checkAdministrator(c *checkRun) {
	exists := false
	if damage := attempt(func() { exists = identity.HasOtherAdmin(c.v, "") }); damage != nil {
		c.result.violation("the administrators cannot be checked: " + damage.Error())
	} else if !exists {
		c.result.violation("no active principal has the permission " + string(op.Administer))
	}
}

// checkScopeOwner verifies that an active scope has an owner. The scopes of a connector have none if a
// host created it; the owners of the organization then manage them, like the scope of a plugin.
func checkScopeOwner(c *checkRun, row any) {
	h := row.(*tenancy.Header)
	if h.Archived || h.ConnectorID() != "" || h.Kind == tenancy.KindPlugin {
		return
	}
	owners, acting := 0, 0
	for m := range tenancy.Owners(c.v, h.ID) {
		owners++
		if m.Live(c.v.At) && identity.IsActive(c.v, m.PrincipalID) {
			acting++
			break
		}
	}
	switch {
	case owners == 0:
		c.reportOwnerless(h, "the scope has no owner")
	case acting == 0:
		c.result.warning(string(h.ID) + ": none of the scope's owners is active")
	}
}

// checkRuleConflict warns of contradicting rules for the same target. It reports each pair once, at
// the binding of the older rule.
func checkRuleConflict(c *checkRun, row any) {
	b := row.(*rules.Binding)
	if b.Unlisted(c.v) {
		c.result.violation(fmt.Sprintf("the redaction rule %s is bound to the %s %s, but missing from its list; unbind it and bind it again", b.RuleID, b.TargetType, b.TargetID))
	}
	bound := rules.BoundRules(c.v, b.TargetType, b.TargetID)
	i := slices.IndexFunc(bound, func(r rules.Rule) bool { return r.ID == b.RuleID })
	if b.Lifecycle != rules.Active || i < 0 {
		return
	}
	for _, r := range bound {
		if r.ID > b.RuleID && r.Type == bound[i].Type && r.Priority == bound[i].Priority && r.Effect != bound[i].Effect {
			c.result.warning(fmt.Sprintf("the rules %s and %s contradict each other for the %s %s", b.RuleID, r.ID, b.TargetType, b.TargetID))
		}
	}
}

// checkIdentifier warns of users with the same identifier. It reports each pair once.
func checkIdentifier(c *checkRun, row any) {
	if c.v.Sealer == nil {
		c.result.Outcome, c.result.Details = NotApplicable, "not checked: identifiers can be decrypted only with the cluster key; run the check on a node"
		return
	}
	user, others, err := identifier.Duplicates(c.v, c.v.Sealer, row)
	if err != nil {
		c.result.violation(fmt.Sprintf("failed to compare the identifiers of %s: %v", user, err))
	}
	for _, other := range others {
		if user < other {
			c.result.warning(fmt.Sprintf("the users %s and %s have the same identifier in different spellings; archive one of them if both belong to the same person", user, other))
		}
	}
}

// checkGroupDepth warns of a group whose members belong to groups that do not count.
func checkGroupDepth(c *checkRun, row any) {
	if problem := relation.Unreached(c.v, row.(*identity.Principal).ID); problem != "" {
		c.result.warning(problem)
	}
}
