package temporal

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/role"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/record"
	"github.com/weir-store/weir/core/rules/quota"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
)

// This file only proposes commands; checkReverse compares their result with the result of the rollback. It
// covers the entities that have commands which need less than op.Entity.Rights.

// entityQueue is declared by a higher layer.
const entityQueue = "queue"

// nextReverse returns the next command that takes an entity from one state towards an earlier one; nil if there is
// none. The earlier state has no content if the entity did not exist.
func (t target) nextReverse(tx *op.Tx, now, was *op.EntityState) *directCall {
	ends := was.Content == nil || was.Ended
	switch s := now.State.(type) {
	case tenancy.Scope:
		return reverseScope(now, was)
	case *tenancy.Membership:
		return reverseMembership(tx, s, now, was)
	case *identity.Principal:
		return reversePrincipal(s, was)
	case *role.Role:
		return reverseRole(s, was)
	case *tenancy.Projection:
		return callIf(ends, "scope.unproject", callInput{"id": s.ScopeID, "object_id": s.ObjectID})
	case *tuple.Row:
		return cmp.Or(callIf(ends, "tuple.delete", callInput{"id": s.ID}), createTuple(s))
	}

	switch t.entity.Name {
	case quota.Entity:
		return reverseQuotas(t.id, was)
	case system.Entity:
		return newCall("cluster.configure", patchBetween(membersOf(now.Content), membersOf(was.Content), 0))
	case entityQueue:
		return reversePause(t.id, now, was)
	}

	return t.reverseStatus(now, was)
}

// callIf returns a command if a condition holds, and otherwise nil.
func callIf(needed bool, name string, input callInput) *directCall {
	if !needed {
		return nil
	}

	return newCall(name, input)
}

// patchBetween returns the members of to that differ in from, and the value absent for the members that only from has.
func patchBetween(from, to map[string]op.JSON, absent any) callInput {
	patch := callInput{}
	for _, name := range slices.Sorted(maps.Keys(from)) {
		if to[name] == nil {
			patch[name] = absent
		}
	}

	for _, name := range slices.Sorted(maps.Keys(to)) {
		if !bytes.Equal(from[name], to[name]) {
			patch[name] = to[name]
		}
	}

	return patch
}

// metadataPatch returns the input of op.Merge that turns metadata into others.
func metadataPatch(from, to op.JSON) callInput {
	parse := func(metadata op.JSON) map[string]op.JSON {
		if len(metadata) == 0 {
			return nil
		}

		return membersOf(metadata)
	}

	return patchBetween(parse(from), parse(to), nil)
}

func reverseScope(now, earlier *op.EntityState) *directCall {
	h, _ := now.Audited.(*tenancy.Header)
	was, existed := earlier.Audited.(*tenancy.Header)
	if !existed {
		return nil
	}

	in := callInput{"id": h.ID}
	switch {
	case was.Suspended && !h.Suspended:
		return newCall("org.suspend", in).or("org.admin_suspend")
	case h.Suspended && !was.Suspended:
		return newCall("org.reinstate", in).or("org.admin_reinstate")
	}

	if settings := patchBetween(orgSettings(h), orgSettings(was), nil); len(settings) > 0 {
		settings["id"] = h.ID
		return newCall("org.update", settings)
	}

	in["description"] = was.Description
	in["metadata"] = metadataPatch(h.Metadata, was.Metadata)
	if h.Name != was.Name {
		in["name"] = was.Name
	}

	if !h.IsLessPublicThan(was) {
		in["public"] = was.Public()
	}

	return newCall("scope.update", in)
}

// orgSettings returns the input of org.update for the settings of an organization; nil for other scopes.
func orgSettings(h *tenancy.Header) map[string]op.JSON {
	if h.Kind != tenancy.KindOrg {
		return nil
	}

	return membersOf(struct {
		Name            string `json:"name,omitempty"`
		Slug            string `json:"slug,omitempty"`
		OwnsObjects     bool   `json:"owns_objects"`
		GuestsCreate    bool   `json:"guests_create"`
		PersonalObjects bool   `json:"personal_objects"`
		Agents          string `json:"agents"`
	}{h.Name, h.Slug, h.OwnsObjects, !h.RestrictsGuests, !h.RefusesPersonal, cmp.Or(h.Agents, tenancy.AgentsWrite)})
}

// reverseMembership leaves the memberships of owners to the owners, although an admin can remove one from a scope.
func reverseMembership(tx *op.Tx, m *tenancy.Membership, now, earlier *op.EntityState) *directCall {
	is := tenancy.TermsOf(now)
	was := tenancy.TermsOf(earlier)
	if is.Role == tenancy.Owner || was.Role == tenancy.Owner {
		return nil
	}

	isOwn := m.PrincipalID == tx.Caller.ID
	ends := was.Status == tenancy.StatusRevoked
	if !urn.IsValid(m.ScopeID, urn.PrefixOrg) {
		if isOwn && !tx.Decide("revoke", op.Admin, op.Scope(m.ScopeID)).Allowed {
			return nil // the rollback would not record that the member has left
		}

		removal := callInput{"id": m.ScopeID, "principal_id": m.PrincipalID, "role": m.Role}

		return cmp.Or(callIf(ends, "scope.remove_member", removal), addMember(m, was))
	}

	in := callInput{"id": tenancy.Held(tx, m.ScopeID, m.PrincipalID)[0].ID}
	switch {
	case ends && isOwn:
		return newCall("membership.self_leave", in)
	case ends:
		return newCall("membership.admin_remove", in)
	case is.Status == tenancy.StatusRevoked:
		return addMember(m, was)
	case is.Status == tenancy.StatusSuspended:
		return newCall("membership.reinstate", in)
	case is.Role != was.Role:
		in["new_role"] = was.Role
		return newCall("membership.change_role", in)
	}

	return callIf(was.Status == tenancy.StatusSuspended, "membership.suspend", in)
}

// addMember returns the command that gives the member of a membership a role in its scope or organization.
func addMember(m *tenancy.Membership, terms tenancy.Terms) *directCall {
	in := callInput{"id": m.ScopeID, "principal_id": m.PrincipalID, "role": terms.Role}
	if terms.ExpiresAt != 0 {
		in["expires_at"] = terms.ExpiresAt
	}

	return newCall("scope.add_member", in)
}

func createTuple(r *tuple.Row) *directCall {
	t := r.Shown()

	return newCall("tuple.create", callInput{
		"subject_type": t.SubjectType, "subject_id": r.SubjectID, "relation": r.Relation,
		"object_type": t.ObjectType, "object_id": r.ObjectID,
	})
}

func reversePrincipal(p *identity.Principal, earlier *op.EntityState) *directCall {
	was, existed := earlier.State.(*identity.Principal)
	if !existed {
		return nil
	}

	in := callInput{"id": p.ID}
	if p.Lifecycle != was.Lifecycle {
		return cmp.Or(
			callIf(was.Lifecycle == identity.Active, "principal.resume", in),
			callIf(was.Lifecycle == identity.Suspended, "principal.suspend", in),
		)
	}

	for _, a := range was.Assigned {
		if slices.Contains(p.Assigned, a) {
			continue
		}

		in["name"] = a.Role
		if a.ExpiresAt != 0 {
			in["expires_at"] = a.ExpiresAt
		}

		return newCall("principal.give_role", in)
	}

	for _, a := range p.Assigned {
		if !slices.Contains(was.Assigned, a) {
			in["name"] = a.Role
			return newCall("principal.revoke_role", in)
		}
	}

	in["display_name"] = was.DisplayName
	in["metadata"] = metadataPatch(p.Metadata, was.Metadata)

	return newCall("principal.update", in)
}

func reverseRole(r *role.Role, earlier *op.EntityState) *directCall {
	in := callInput{"name": r.Name}
	was, existed := earlier.State.(*role.Role)
	if !existed || earlier.Ended {
		return newCall("role.archive", in)
	}

	in["description"] = was.Description
	in["permissions"] = append([]op.Permission{}, was.Permissions...)

	return newCall("role.update", in)
}

func reverseQuotas(org urn.ID, was *op.EntityState) *directCall {
	in := callInput{"id": org}
	bounds := membersOf(was.Content)
	for _, name := range slices.Sorted(maps.Keys(bounds)) {
		if string(bounds[name]) != "null" {
			in[name] = bounds[name]
		}
	}

	return newCall("quota.set", in).or("quota.admin_set")
}

// reversePause resumes or pauses the jobs of one scope.
func reversePause(queue urn.ID, now, earlier *op.EntityState) *directCall {
	pausedIn := func(k *op.EntityState) (scopes []urn.ID) {
		_ = op.Unmarshal(membersOf(k.Content)["paused_scopes"], &scopes) // a queue without settings has none
		return scopes
	}

	is := pausedIn(now)
	was := pausedIn(earlier)
	for _, scope := range slices.Concat(is, was) {
		in := callInput{"queue": queue, "scope_id": scope}
		switch {
		case !slices.Contains(was, scope):
			return newCall("queue.resume", in)
		case !slices.Contains(is, scope):
			return newCall("queue.pause", in)
		}
	}

	return nil
}

// reverseStatus pauses, resumes or archives a record of a kind.
func (t target) reverseStatus(now, was *op.EntityState) *directCall {
	kind, ok := record.KindOf(t.entity.Name)
	if !ok {
		return nil
	}

	verb := ".resume"
	switch status := string(membersOf(was.State)["status"]); {
	case was.Content == nil || was.Ended:
		verb = ".archive"
	case status == string(membersOf(now.State)["status"]):
		return nil
	case status == `"paused"`:
		verb = ".pause"
	}

	return newCall(kind.Set.Noun+verb, callInput{"id": t.id})
}
