package catalog_test

import (
	"github.com/weir-store/weir/tests/size"
)

// crowdOfAccess adds the records of these layers to the crowded store. The stranger creates most of them for alice.
func crowdOfAccess(w *workStore) {
	w.do(`root principal.create {"id":"stranger","kind":"user"}`)
	w.do(`alice scope.add_member {"id":"$team","principal_id":"stranger","role":"admin"}`)
	offerGroups(w, "alice", min(many, 990)) // scenarios offer more
	offerScopes(w, "alice", many)
	w.repeat(many, `stranger scope.create {"name":"below #","parent_id":"$team"}`)
	bindRules(w, "alice", "$team", 50, neverDenies)
	w.repeat(size.Of(50, 500), `alice key.create {"id":"alice","name":"key #"}`)
}

// Rules that match no request of the tests.
const (
	neverDenies = `"rule_type":"access","effect":"deny","conditions":{"object_type":"never","role":"guest"}`
	neverLimits = `"rule_type":"rate_limit","effect":"deny","conditions":{"rate_limit":{"max_count":1000000,"window_seconds":60}}`
	neverCounts = `"rule_type":"quota","effect":"deny","conditions":{"object_type":"never","quota":{"max_count":1}}`
)

// offerGroups offers a principal new groups, and returns them.
func offerGroups(w *workStore, to string, n int) []string {
	groups := w.repeat(n, `root principal.create {"kind":"group"}`)
	for _, id := range groups {
		w.do(`root relationship.add {"parent_id":%q,"child_id":%q,"offer":true}`, id, to)
	}
	return groups
}

// offerScopes offers a principal memberships in new scopes of the stranger, and returns the scopes.
func offerScopes(w *workStore, to string, n int) []string {
	scopes := w.repeat(n, `stranger scope.create {"name":"offered #"}`)
	for _, id := range scopes {
		w.do(`stranger scope.add_member {"id":%q,"principal_id":%q,"role":"editor"}`, id, to)
	}
	return scopes
}

// bindRules binds new rules to a scope.
func bindRules(w *workStore, by, scope string, n int, rule string) {
	for _, id := range w.repeat(n, `%s rule.create {"name":"rule #","scope_id":%q,%s}`, by, scope, rule) {
		w.do(`%s rule.bind {"id":%q,"target_type":"scope","target_id":%q}`, by, id, scope)
	}
}

// joinTeams adds una to new teams of $org, each with a role in it.
func joinTeams(w *workStore) {
	for _, id := range w.repeat(many, `una principal.create {"kind":"team","org_id":"$org"}`) {
		w.do(`una org.add_member {"id":"$org","usr_id":%q,"role":"member"}`, id)
		w.do(`una relationship.add {"parent_id":%q,"child_id":"$una"}`, id)
	}
}

// fillOrg adds service accounts with a key each to $org, and gives it quotas.
func fillOrg(w *workStore) {
	for _, id := range w.repeat(many, `una principal.create {"kind":"service","org_id":"$org"}`) {
		w.do(`una key.create {"id":%q,"name":"key"}`, id)
	}
	w.do(`host quota.set {"id":"$org","members":10000,"keys":10000,"invitations":10000}`)
}

// invite sends invitations to $org.
func invite(w *workStore, by string, n int) {
	w.repeat(n, `%s invitation.create {"id":"$org","identifier":"guest#@example.com","role":"member","expires_at":"2026-02-01T00:00:00Z"}`, by)
}

// inviteAndChangeRoles makes otto an administrator of $org with invitations and a long stay, whose last row is $mem.
func inviteAndChangeRoles(w *workStore) {
	w.do(`otto offer.accept {"id":"$mem"}`)
	w.do(`una membership.change_role {"id":"$mem","new_role":"admin"} mem=id`)
	invite(w, "otto", size.Of(50, 1000))
	for range size.Of(10, 50) {
		w.do(`una membership.change_role {"id":"$mem","new_role":"owner"} mem=id`)
		w.do(`otto membership.change_role {"id":"$mem","new_role":"admin"} mem=id`)
	}
}

// endShares shares new objects into $team, and ends the shares.
func endShares(w *workStore) {
	for _, id := range w.repeat(many, `alice object.create {"type":"ended","data":{}}`) {
		w.do(`alice scope.project {"id":"$team","object_id":%q}`, id)
		w.do(`alice scope.unproject {"id":"$team","object_id":%q}`, id)
	}
}

// shareWidely shares $wide of the stranger into scopes in which alice is an administrator.
func shareWidely(w *workStore) {
	w.do(`stranger object.create {"type":"wide","data":{}} wide=id`)
	for _, id := range w.repeat(many, `stranger scope.create {"name":"wide #"}`) {
		w.do(`stranger scope.add_member {"id":%q,"principal_id":"alice","role":"admin"}`, id)
		w.do(`stranger scope.project {"id":%q,"object_id":"$wide","level":"admin"}`, id)
	}
}

// bindEverywhere creates $rule, and binds it to new scopes below $team.
func bindEverywhere(w *workStore, rule string) {
	w.do(`alice rule.create {"name":"wide","scope_id":"$team",%s} rule=id`, rule)
	for _, id := range w.repeat(many, `alice scope.create {"name":"ruled #","parent_id":"$team"}`) {
		w.do(`alice rule.bind {"id":"$rule","target_type":"scope","target_id":%q}`, id)
	}
}

// ownObjects creates objects of a principal, and returns them.
func ownObjects(w *workStore, by string) []string {
	return w.repeat(size.Of(100, 500), `%s object.create {"type":"owned","data":{}}`, by)
}

var workOfAccess = workTable{
	"impersonation.expire": nil,
	"impersonation.revoke": nil,
	"impersonation.start":  nil,
	"impersonation.stop":   nil,
	"invitation.accept":    nil,
	"invitation.create": {
		{name: "quota", sparse: true, grow: func(w *workStore) {
			invite(w, "una", many)
			w.do(`host quota.set {"id":"$org","invitations":10000}`)
		}},
	},
	"invitation.decline": nil,
	"invitation.expire":  nil,
	"invitation.revoke":  nil,
	"key.admin_revoke":   nil,
	"key.archive":        nil,
	"key.create": {
		{name: "quota", sparse: true, grow: func(w *workStore) {
			w.do(`una org.create {"name":"Acme"} org=org.id`)
			fillOrg(w)
			w.measure(`una key.create {"id":"$una","name":"laptop"}`)
		}},
	},
	"key.revoke": nil,
	"key.rotate": nil,
	"limit.set":  nil,
	"membership.admin_remove": {
		{name: "invitations", sparse: true, grow: inviteAndChangeRoles},
		{name: "objects", sparse: true, grow: func(w *workStore) {
			w.do(`otto offer.accept {"id":"$mem"}`)
			ownObjects(w, "otto@org")
			w.measure(`una membership.admin_remove {"id":"$mem","objects_to":"$una"}`)
		}},
	},
	"membership.change_role": nil,
	"membership.expire":      nil,
	"membership.reinstate":   nil,
	"membership.self_leave":  nil,
	"membership.suspend":     nil,
	"offer.accept":           nil,
	"offer.decline":          nil,
	"org.add_auditor":        nil,
	"org.add_member": {
		{name: "quota", sparse: true, grow: fillOrg},
		{name: "teams", sparse: true, grow: joinTeams},
	},
	"org.admin_reinstate": nil,
	"org.admin_suspend":   nil,
	"org.adopt": {
		{name: "objects", sparse: true, grow: func(w *workStore) {
			w.measure(`una org.adopt {"id":"$org","object_ids":%s}`, listOf(ownObjects(w, "una"), "%q"))
		}},
		{name: "shares", sparse: true, grow: func(w *workStore) {
			for _, id := range w.repeat(many, `una scope.create {"name":"below #","parent_id":"$org"}`) {
				w.do(`una scope.project {"id":%q,"object_id":"$mine"}`, id)
			}
		}},
	},
	"org.create":             nil,
	"org.freeze":             nil,
	"org.reinstate":          nil,
	"org.remove_auditor":     nil,
	"org.revoke":             nil,
	"org.suspend":            nil,
	"org.transfer_ownership": nil,
	"org.unfreeze":           nil,
	"org.update":             nil,
	"principal.archive":      nil,
	"principal.create": {
		{name: "in an organization", sparse: true, grow: func(w *workStore) {
			w.do(`una org.create {"name":"Acme"} org=org.id`)
			w.repeat(size.Of(400, 999), `una principal.create {"kind":"service","org_id":"$org"}`)
			w.measure(`una principal.create {"kind":"service","org_id":"$org"}`)
		}},
	},
	"principal.forbid":      nil,
	"principal.give_role":   nil,
	"principal.permit":      nil,
	"principal.resume":      nil,
	"principal.revoke_role": nil,
	"principal.suspend":     nil,
	"principal.update":      nil,
	"quota.admin_set":       nil,
	"quota.set":             nil,
	"relationship.add": {
		{name: "offers", grow: func(w *workStore) {
			w.measure(`root relationship.add {"parent_id":"crew","child_id":"alice","offer":true}`)
		}},
	},
	"relationship.remove": nil,
	"role.archive":        nil,
	"role.create":         nil,
	"role.update":         nil,
	"rule.archive":        nil,
	"rule.bind":           nil,
	"rule.create":         nil,
	"rule.unbind":         nil,
	"rule.update": {
		{name: "bindings", sparse: true, grow: func(w *workStore) {
			bindEverywhere(w, `"rule_type":"redaction","effect":"deny","conditions":{}`)
			w.measure(`alice rule.update {"id":"$rule","conditions":{"redactions":{"never":{}}}}`)
		}},
	},
	"scope.add_member": nil,
	"scope.add_members": {
		{name: "members", grow: func(w *workStore) {
			users := w.repeat(100, `root principal.create {"kind":"user"}`)
			w.measure(`alice scope.add_members {"id":"$team","members":%s}`, listOf(users, `{"principal_id":%q,"role":"viewer"}`))
		}},
	},
	"scope.archive": {
		{name: "ended shares", sparse: true, grow: endShares},
	},
	"scope.create": nil,
	"scope.freeze": nil,
	"scope.leave":  nil,
	"scope.project": {
		{name: "rate limits", sparse: true, grow: func(w *workStore) { bindRules(w, "alice", "$team", size.Of(100, 300), neverLimits) }},
		{name: "quota rules", sparse: true, grow: func(w *workStore) { bindRules(w, "alice", "$team", many, neverCounts) }},
	},
	"scope.remove_member": nil,
	"scope.unfreeze":      nil,
	"scope.unproject": {
		{name: "many public scopes", sparse: true, grow: func(w *workStore) {
			w.do(`zoe object.create {"type":"wide","data":{}} wide=id`)
			w.do(`zoe rule.create {"name":"keep","rule_type":"access","effect":"deny","conditions":{"action":"revoke"},"object_id":"$wide"} rule=id`)
			w.do(`zoe rule.bind {"id":"$rule","target_type":"object","target_id":"$wide"}`)
			scopes := w.repeat(many, `root scope.create {"name":"public #"}`)
			for _, id := range scopes {
				w.do(`root scope.update {"id":%q,"public":{"read":"users","share":"users"}}`, id)
				w.do(`zoe scope.project {"id":%q,"object_id":"$wide"}`, id)
			}
			last := scopes[len(scopes)-1]
			w.do(`root scope.add_member {"id":%q,"principal_id":"alice","role":"admin"}`, last)
			w.measure(`alice scope.unproject {"id":%q,"object_id":"$wide"}`, last)
		}},
	},
	"scope.update": {
		{name: "publish after ended shares", sparse: true, grow: func(w *workStore) {
			endShares(w)
			w.do(`alice scope.add_member {"id":"$team","principal_id":"root","role":"admin"}`)
			w.measure(`root scope.update {"id":"$team","public":{"read":"users"}}`)
		}},
	},
	"share.create": {
		{name: "shares", grow: func(w *workStore) {
			shareWidely(w)
			w.measure(`alice share.create {"object_type":"obj","object_id":"$wide","relation":"viewer","expires_in":60}`)
		}},
	},
	"share.revoke": nil,
	"share.verify": nil,
	"tuple.create": {
		{name: "ended tuples", sparse: true, grow: func(w *workStore) {
			create := w.call
			for range many {
				w.must(create)
				w.do(`root tuple.delete {"id":"$tuple"}`)
			}
		}},
	},
	"tuple.delete":   nil,
	"tuple_rule.put": nil,
	"user.create":    nil,
}
