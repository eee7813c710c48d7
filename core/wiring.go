package core

import (
	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/auth/oidc"
	"github.com/weir-store/weir/core/backups"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/connector/marketplace"
	"github.com/weir-store/weir/core/environments"
	"github.com/weir-store/weir/core/environments/branch"
	"github.com/weir-store/weir/core/erasure"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/guards"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/account"
	"github.com/weir-store/weir/core/identity/agent"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/identity/impersonation"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/identity/role"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/notifications/email"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/objects/lifecycle"
	"github.com/weir-store/weir/core/objects/references"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/registry"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/rules/ratelimit"
	"github.com/weir-store/weir/core/rules/retain"
	"github.com/weir-store/weir/core/scheduling"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/scheduling/job/bulk"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/rotation"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/billing"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/tenancy/stored"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
)

// Wiring lists every callback: each call from a lower layer to a higher one. The type of a member documents its callbacks.
type Wiring struct {
	Op            op.Wiring
	Objects       objects.Wiring
	References    references.Wiring
	Contract      contract.Wiring
	Unique        unique.Wiring
	Consent       consent.Wiring
	Access        access.Wiring
	Connector     connector.Wiring
	Identity      identity.Wiring
	Tenancy       tenancy.Wiring
	APIKey        apikey.Wiring
	Identifier    identifier.Wiring
	Account       account.Wiring
	Relation      relation.Wiring
	Auth          auth.Wiring
	Retain        retain.Wiring
	Rules         rules.Wiring
	Audit         audit.Wiring
	Agent         agent.Wiring
	Secrets       secrets.Wiring
	Integrations  integrations.Wiring
	Notifications notifications.Wiring
}

// NewWiring returns the wiring of Weir. The functions in a list run in its order. All replicas must run the same ones in the same
// order, so a change that affects an outcome needs a feature level.
func NewWiring() Wiring {
	return Wiring{
		Op: op.Wiring{
			Authorizer: access.Authorizer{}, CheckAgent: access.CheckAgent, DecideInBranch: access.DecideInBranch,
			OrgOfScope: tenancy.OrgOfScope, InFrozenOrg: tenancy.InFrozenOrg, AgentRefusal: tenancy.AgentRefusal,
			Commands: commandCallbacks(), Examiners: guards.Examiners(),
		},
		Objects:    objectCallbacks(),
		References: references.Wiring{Holds: lifecycle.HeldBy},
		Contract:   contractCallbacks(),
		Unique:     unique.Wiring{Findings: guards.OfUnique},
		Consent:    consent.Wiring{Accepted: access.Accepted, Joined: tenancy.Joined},
		Access:     access.Wiring{ReadsAreStrict: reads.AreStrict, SendsFiles: connector.SendsFiles},
		Connector:  connector.Wiring{DestroyImports: exchange.DestroyImports},
		Identity:   identity.Wiring{Orgs: org.Organizations{}},
		Tenancy: tenancy.Wiring{
			FailsLoginPolicy:   oidc.FailsLoginPolicy,
			MembershipEnded:    invitation.RevokeOfMember,
			OrgChanged:         connector.FollowOrg,
			DiscardEnvironment: environments.DiscardAbandoned,
			CheckShare:         flow.CheckShare,
			OutgoingWarning:    connector.ShareWarning,
			Withdrawn:          connector.NoteWithdrawal,
			Reshared:           exchange.NoteReshare,
			PublishedByData:    grants.IsPublished,
			GrantedScopes:      grants.Scopes,
			HasGranted:         grants.HasObjects,
		},
		APIKey:     apikey.Wiring{PluginScopes: integrations.Scopes},
		Identifier: identifier.Wiring{Proved: mail.LiftSuppression},
		Account:    account.Wiring{SetUpLogin: auth.SetUpLogin},
		Relation:   relation.Wiring{GivesAccess: []func(state.View, urn.ID) bool{tenancy.GivesAccess, tuple.GivesAccess}},
		Auth:       auth.Wiring{RemoveProviders: oidc.RemoveSome},
		Retain:     retain.Wiring{Changed: lifecycle.Reschedule},
		Rules:      rules.Wiring{Examine: guards.ExamineRules},
		Audit:      audit.Wiring{Discarding: []func(*op.Tx, *chain.Entry){connector.ForgetStatement, exchange.ForgetBatch}},
		Agent:      agent.Wiring{CreateBranch: environments.CreateBranch, DiscardUnusedBranch: environments.DiscardUnusedBranch},
		Secrets:    secrets.Wiring{Changed: rotation.Follow, PolicyChanged: rotation.PlanAll, RotationOf: rotation.StatusOf},
		Integrations: integrations.Wiring{
			Written: webhook.FollowPlugin, HasWriteLevel: access.HasWriteLevel, IsEventType: events.CheckType, YankOf: marketplace.YankOf,
		},
		Notifications: notifications.Wiring{PlanDigest: email.PlanDigest},
	}
}

// contractCallbacks returns the callbacks for the findings and the references of contracts.
func contractCallbacks() contract.Wiring {
	return contract.Wiring{
		Findings: guards.OfContract, IsUncovered: references.IsUncovered, Renamed: unique.FollowRenames,
		FollowBuilds: references.FollowBuilds, Progress: references.Progress,
		FollowOpenings: grants.Follow, OpeningProgress: grants.Progress, ChainedType: grants.ChainedType,
	}
}

// objectCallbacks returns the callbacks for changes of objects.
func objectCallbacks() objects.Wiring {
	checks := objectChecks()
	return objects.Wiring{
		BeforeSeal:      checks.BeforeSeal,
		BeforeStore:     checks.BeforeStore,
		AfterStore:      checks.AfterStore,
		Deleted:         []func(*op.Tx, urn.ID){tenancy.Withdraw, unique.Release, exchange.WithdrawFile},
		Moving:          []func(tx *op.Tx, h, was *objects.Header) error{unique.ReleaseMoved, flow.RevertMove},
		HasReadPolicies: reads.HasPolicies,
		ListsAreStrict:  reads.ListsAreStrict,
		Moved:           lifecycle.KeepHolds,
		Changed:         references.Follow,
		CreatedByPlugin: tenancy.ShareOfPlugin,
		MayPropose:      access.CheckDraft,
		MayShare:        tenancy.MayShare,
		ShareNew:        tenancy.ShareNew,
		Propose:         integrations.Propose,
		FileFacts:       blob.FactsOf,
		SealingFile:     blob.FollowSealing,
		Homes:           access.Authorizer{},
		Selector:        access.Authorizer{},
		RenamedFields:   contract.RenamedFields,
		Inherits:        grants.Inherits,
		ThroughWarning:  grants.ThroughWarning,
		ExamineQuery:    guards.OfQuery,

		CheckDestination: tenancy.CheckDestination,
		ConnectorWiring: objects.ConnectorWiring{
			Restored:         exchange.NoteRestore,
			Purged:           exchange.NotePurge,
			IsRedactedImport: exchange.IsRedacted,
			SentBy:           connector.SentBy,
			ImportOf:         exchange.ImportOf,
			OrgOfKey:         connector.OrgOfKey,
		},
	}
}

// objectChecks returns only the checks of objectCallbacks. They are the source of docs/reference/checks.md.
func objectChecks() objects.Wiring {
	const since = feature.Effects
	var (
		creations = change.Request.With(change.Create)
		undoing   = change.Undo.With(change.Update)
		writes    = creations | change.Request.With(change.Update) | undoing
		deletions = change.Request.With(change.Delete)
		restores  = change.Request.With(change.Restore)
		// endings undo a creation or a restore as the caller's own deletion.
		endings   = change.Undo.With(change.Delete)
		removals  = deletions | endings
		rollbacks = change.Rollback.With(change.Update|change.Delete|change.Restore) | undoing
		// returns make earlier content the active one, and entries bring content into an organization or out of an environment.
		returns = restores | change.Rollback.With(change.Update|change.Restore) | change.Cascade.With(change.Restore)
		entries = change.Adoption.With(change.Enter) | change.Promotion.With(change.Enter)
		// revivals end a deletion, so the shares of the object take effect again.
		revivals = restores | change.Rollback.With(change.Restore) | change.Cascade.With(change.Restore)
		// reentries promote an object again, and moves also include the rollbacks of promotions and transfers.
		reentries = change.Rollback.With(change.Enter)
		moves     = reentries | change.Rollback.With(change.Transfer)
		// contents are all changes that count as a create or an update.
		contents = writes | change.Rollback.With(change.Update) | entries | reentries
		// changes alter the content or the lifecycle of a stored object.
		changes = change.Request.With(change.Update) | removals | restores | rollbacks
		// transfers also include the requests that change an owner.
		transfers = moves | change.Request.With(change.Transfer)
	)

	return objects.Wiring{
		BeforeSeal: []objects.Check{
			// The first two checks, so that no other one answers an agent or a guest.
			{
				Name: "agents", Objects: creations | changes | revivals | entries | transfers,
				Files: creations | changes, Since: feature.AgentPolicies, Run: tenancy.CheckAgentPolicy,
			},
			{Name: "guests_create", Objects: creations | entries, Files: creations, Since: since, Applies: tenancy.RestrictsGuests, Run: tenancy.CheckGuestChange},
			{Name: "drafts", Objects: changes, Since: feature.Branches, Unless: access.IsNotDraft, Run: access.CheckDraft},
			{
				Name: "maintenance and write budget for drafts", Objects: deletions, Since: feature.Branches,
				Unless: access.IsNotDraft, Run: branch.CheckProposedDeletion,
			},
			// The access decision has applied the rules for the action of the call, which is the effect of most requests.
			{
				Name: "rules for the effect", Objects: creations | entries | rollbacks | endings | moves,
				Files: creations | rollbacks | endings, Since: since, Applies: access.DeniesEffects, Run: access.CheckEffects,
			},
			{Name: "require_contracts", Objects: creations, Since: since, Applies: contract.Required, Run: contract.CheckExists},
			{Name: "permission scopes of agents", Files: deletions | restores, Since: since, Run: blob.CheckAgent},
			{Name: "agents in public scopes", Objects: changes | moves, Files: creations | changes, Since: since, Run: tenancy.CheckAgentChange},
			{Name: "offers of public objects", Objects: change.Request.With(change.Transfer) | moves, Since: since, Run: tenancy.CheckPublicOffer},
			{Name: "moderated shares", Objects: restores | change.Rollback.With(change.Restore), Since: since, Run: tenancy.CheckModeratedRestore},
			{
				Name: "personal_objects", Objects: revivals,
				Since: feature.PersonalObjects, Run: tenancy.CheckPersonalRestore,
			},
			{Name: "retain_until", Files: removals | rollbacks, Run: objects.CheckRetained},
			{
				Name: "defaults", Objects: creations, Since: feature.ContractDefaults,
				Applies: contract.HasDefaults, Run: contract.AddDefaults,
			},
			{
				Name: "rules with when", Objects: creations | changes | entries | reentries | revivals,
				Files: creations | changes | entries | reentries, Unless: access.IsUnruledFile,
				Since: feature.DataRules, Applies: access.DeniesByData, Asks: rules.LikelyOnData, Run: access.CheckData,
			},
		},
		BeforeStore: []objects.Check{
			{
				Name: "references that restrict", Objects: removals | change.Rollback.With(change.Delete),
				Since:   feature.ObjectReferences,
				Applies: references.InUse, Run: references.CheckDelete,
			},
			{Name: "hooks before object.delete", Objects: removals, Files: removals, Run: integrations.CheckDelete},
			{
				Name: "hooks before object.delete with rollbacks", Objects: change.Rollback.With(change.Delete), Files: change.Rollback.With(change.Delete), Since: since,
				Run: integrations.CheckDelete,
			},
		},
		AfterStore: []objects.Check{
			protectedPaths(contents),
			{
				Name: "redactions of the owner", Objects: change.Adoption.With(change.Enter), Since: feature.OrgOutranksAuthors,
				Unless: org.AdoptsAsOwner, Applies: rules.HidesAny, OnlyAsksIfSealed: true, Run: rules.CheckAdopted,
			},
			{Name: "contracts, references", Objects: writes, Applies: contract.Checks, Run: checkContracts},
			{
				Name: "contracts, references", Objects: entries, Since: since, Unless: org.AdoptsAsOwner,
				Applies: contract.Checks, Run: checkContracts,
			},
			{
				Name: "contracts, in the mode fields", Objects: change.Rollback.With(change.Update), Since: feature.FieldUndo,
				Unless: objects.IsUncomputed, Applies: contract.Checks, Run: checkSchemas,
			},
			{Name: "stores the references", Objects: returns | reentries, Since: since, Applies: contract.Applies, Run: references.Check},
			{
				Name: "unique fields", Objects: writes | returns | entries | reentries, Unless: objects.PrecedesWrite,
				Applies: unique.Applies, Run: unique.Check,
			},
			{Name: "unique key", Files: returns | undoing, Run: blob.TakeKey},
			// Hooks run last, so they see only content that satisfies the contracts.
			{Name: "hooks before object.write", Objects: writes, Files: writes, Applies: integrations.HooksWrites, Run: integrations.CheckWrite},
			{
				Name: "hooks before object.write", Objects: entries, Files: entries, Since: since, Unless: org.AdoptsAsOwner,
				Applies: integrations.HooksWrites, Run: integrations.CheckWrite,
			},
			{
				Name: "hooks before object.write with rollbacks", Objects: returns | reentries, Files: returns | reentries, Since: since,
				Applies: integrations.HooksWrites, Run: integrations.CheckWrite,
			},
			// It changes the access to the object, so all other checks see the rights with which the caller came.
			{
				Name: "grants, inherit", Objects: writes | returns | entries | moves, Since: feature.Grants,
				Applies: grants.Applies, Run: checkGrants,
			},
		},
	}
}

// checkContracts checks the renamed fields, the schemas and the references. As one check, they cost a type without
// contracts one lookup.
func checkContracts(tx *op.Tx, c *objects.Mutation) error {
	if err := checkSchemas(tx, c); err != nil {
		return err
	}

	return references.Check(tx, c)
}

// checkSchemas is checkContracts without the references.
func checkSchemas(tx *op.Tx, c *objects.Mutation) error {
	if err := contract.CheckRenamed(tx, c); err != nil {
		return err
	}

	return contract.CheckWrite(tx, c)
}

// checkGrants stores the access that the data give. A legal hold on a scope outlasts the grant to it.
func checkGrants(tx *op.Tx, c *objects.Mutation) error {
	lifecycle.KeepGranted(tx, c.Before)

	return access.CheckGrants(tx, c)
}

// protectedPaths returns the check for the rules with the condition paths.
func protectedPaths(cases change.Cases) objects.Check {
	return objects.Check{
		Name: "rules with paths", Objects: cases, Files: cases, Since: feature.Effects, Unless: access.IsUnprotectedFile,
		Applies: access.ProtectsPaths, OnlyAsksIfSealed: true, Run: access.CheckPaths,
	}
}

// commandCallbacks returns the functions that run after the handlers of commands.
func commandCallbacks() []op.Callback {
	return []op.Callback{
		op.After(system.RaiseLevel, registry.RegisterForLevel),
		op.After(system.RaiseLevel, rules.CountBindings),
		op.After(system.RaiseLevel, stored.StartOwnerSearch[system.RaiseLevelInput]),
		op.After(system.RaiseLevel, stored.StartMemberSearch[system.RaiseLevelInput]),
		op.After(system.RaiseLevel, backups.NoteEarlierLevels),
		op.After(system.Configure, objects.SealIfConfigured),
		op.After(apikey.Found, objects.SealIfFounded),
		op.After(apikey.Found, billing.StartCounting),
		op.After(apikey.Found, stored.StartOwnerSearch[apikey.FoundInput]),
		op.After(apikey.Found, stored.StartMemberSearch[apikey.FoundInput]),

		op.After(system.Resume, outbox.SkipPending),
		op.After(system.Resume, job.SkipPending),
		op.After(system.Resume, scheduling.SkipPending),
		op.After(system.Resume, rotation.Resume),
		op.After(system.Resume, webhook.SkipPending),
		op.After(system.Resume, notifications.SkipPending),

		op.After(audit.Begin, blob.MoveBackend),
		op.After(audit.Begin, connector.SuspendRestored),
		op.After(audit.BeginCopy, blob.MoveBackendOfCopy),
		op.After(audit.BeginCopy, connector.ForgetEndpoints),
		op.After(auth.RevokeAll, oidc.RemoveAll),
		op.After(auth.RevokeAll, secrets.RevokeReferences),

		op.AfterID(identity.Suspend, session.EndAll),
		op.AfterID(identity.Suspend, impersonation.EndOf),
		op.AfterID(identity.Forbid, session.EndAll),
		op.AfterID(identity.Forbid, impersonation.EndOf),
		op.AfterID(identity.RevokeRole, session.EndAll),
		op.AfterID(identity.RevokeRole, impersonation.EndOf),
		op.After(identity.Resume, erasure.KeepSuspended),

		op.AfterID(identity.Archive, session.EndAll),
		op.AfterID(identity.Archive, impersonation.EndOf),
		op.After(identity.Archive, tenancy.SucceedArchived),
		op.After(identity.Archive, org.HandOverObjects),
		op.After(identity.Archive, invitation.RevokeOfArchived),
		op.After(identity.Archive, bulk.EndOwned),
		op.After(identity.Archive, scheduling.ArchiveOwned),
		op.After(session.Disable, tenancy.SucceedDisabled),

		op.After(identity.GiveRole, session.StepUpForRole),
		op.AfterID(identity.GiveRole, oidc.CheckNotManaged),
		op.After(identity.Permit, session.StepUpToPermit),
		op.AfterID(identity.Permit, oidc.CheckNotManaged),
		op.After(role.Update, session.StepUpForRole),

		op.After(apikey.Create, org.CheckAuditorKeys),
		op.After(apikey.Issue, org.CheckAuditorKeys),
		op.After(apikey.Rotate, org.CheckAuditorKeys),
		op.After(session.Refresh, growth.ChargeRefresh),
		op.After(impersonation.Start, org.CheckImpersonation),

		op.After(objects.Transfer, tenancy.CheckNewOwner),
		op.After(rules.Create, ratelimit.CheckNewRule),
		op.After(rules.Update, ratelimit.CheckChangedRule),
	}
}
