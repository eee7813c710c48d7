package erasure

// RemainingText is a kind of text that a person writes, and that survives their erasure.
type RemainingText struct {
	// Reason is a sentence of the guide.
	Reason string
	// Members has commands, each followed by the paths of such texts in its input.
	Members []string
}

// RemainingTexts is the source of the list in the guide. tests/markers fails if it lacks a member, or has one that is erased.
var RemainingTexts = []RemainingText{
	{
		Reason: "It is a name that programs use, and the audit trail stores it as it is",
		Members: []string{
			"deployment.approve gate", "event.emit type", "job.enqueue queue name", "job.enqueue_many items.queue items.name", "job.fail error.code",
			"job.finish_many items.error.code", "object.create type", "object.create_many items.type", "object.import items.type", "pipeline.move to",
			"queue.pause queue", "secret.update rotation.queue", "setting.set key", "share.create relation", "tuple.create relation",
		},
	},
	{
		Reason:  "It is a label by which Weir finds records, and a part of their keys",
		Members: []string{"registry.update tags", "relationship.add relationship"},
	},
	{
		Reason: "It belongs to an organization, whose records are not erased with a member",
		Members: []string{
			"contract.set schema description", "invitation.create identifier", "listing.install name config", "mail_template.set_of subject text html",
			"oidc.set_of title issuer client_id client_secret redirect_uris scopes role_claim roles.value", "org.create name slug", "org.update name slug",
			"plugin.install name", "plugin.update name config", "principal.create display_name metadata",
		},
	},
	{
		Reason: "It is a name in the data model of an organization",
		Members: []string{
			"contract.set type field_order label references.path references.type", "invitation.create pre_tuples.relation",
			"unique.create type name paths",
		},
	},
	{
		Reason:  "It is a part of an organization's agreement with a partner",
		Members: []string{"connector.accept name", "connector.invite name send receive", "connector.set_terms send receive"},
	},
}
