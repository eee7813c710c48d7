package feature

// Feature level 2.
const (
	// ClusterOperations adds the commands for members, join tokens, maintenance, circuits and pauses. At earlier levels,
	// they are refused.
	ClusterOperations Gate = 2
	// Quotas adds quota.set. At earlier levels, it is refused.
	Quotas Gate = 2
	// RateLimits adds limit.set, validates rate limit rules, and counts the bindings of rules that do not control access.
	// At earlier levels, a rule can have invalid conditions, which have no effect.
	RateLimits Gate = 2
)

// Feature level 3.
const (
	// Accounts adds registration, passwords, sessions, authenticator apps, e-mail, and the keys that users create for
	// their programs. At earlier levels, their commands are refused.
	Accounts Gate = 3
)

// Feature level 4.
const (
	// ContestedRegistrations marks a pending registration that was repeated with another password. At earlier levels, the
	// newest one replaces it without a mark.
	ContestedRegistrations Gate = 4
	// DeviceTokens counts failed attempts separately for known devices and for authenticated users. At earlier levels, a
	// successful login clears all failed attempts of the user.
	DeviceTokens Gate = 4
	// FactorsWithoutPassword lets a user without a password add an authenticator app. At earlier levels, that is refused.
	FactorsWithoutPassword Gate = 4
	// GrantStepUp requires a recent login to give a permission. At earlier levels, a session of any age can.
	GrantStepUp Gate = 4
	// IdentityProviders adds login through OpenID Connect. At earlier levels, its commands are refused.
	IdentityProviders Gate = 4
	// Impersonation lets a principal act as a user. At earlier levels, its commands are refused.
	Impersonation Gate = 4
	// KeyArchival adds the archival of API keys. At earlier levels, its command is refused.
	KeyArchival Gate = 4
	// KeyHosts stores the host that has received the secret of an API key. At earlier levels, a key has no host.
	KeyHosts Gate = 4
	// LiveKeys lists and limits the active API keys of a principal. At earlier levels, a principal can have any number.
	LiveKeys Gate = 4
	// RequiredFactors lets administrators require second factors and remove them from a user. At earlier levels, these
	// commands are refused.
	RequiredFactors Gate = 4
	// ResetRevokesKeys makes a password reset revoke the user's API keys by default. At earlier levels, they stay valid.
	ResetRevokesKeys Gate = 4
	// Roles adds named sets of permissions. At earlier levels, their commands are refused, the registry kind role is not
	// predefined, and an updated profile derives its roles from its permissions.
	Roles Gate = 4
	// UnverifiedInvitees leaves the address of a user unverified if only the token of an invitation has created the user.
	// At earlier levels, it counts as verified.
	UnverifiedInvitees Gate = 4
)

// Feature level 5.
const (
	// AbsentVersions checks the expected version also for an entity that does not exist yet. At earlier levels, any
	// version passes then.
	AbsentVersions Gate = 5
	// AccountDisabling lets users disable their own account. At earlier levels, the command is refused.
	AccountDisabling Gate = 5
	// EncryptedCursors encrypts the position in a cursor. At earlier levels, it is only authenticated.
	EncryptedCursors Gate = 5
	// FactorPolicyStepUp requires a recent login to change an organization's policy for second factors. At earlier levels,
	// a session of any age can.
	FactorPolicyStepUp Gate = 5
	// FactorsWithoutAddress gives second factors to users without an e-mail address. At earlier levels, they cannot add
	// one, and no policy applies to them.
	FactorsWithoutAddress Gate = 5
	// KeyAcceptance makes owners accept the API keys that others create for them. At earlier levels, such a key works at
	// once.
	KeyAcceptance Gate = 5
	// KeyExpiryLimit keeps an API key from creating one that lasts longer. At earlier levels, a new key has the requested
	// expiry.
	KeyExpiryLimit Gate = 5
	// LastingGrants keeps a principal from passing on permissions that it holds only temporarily. At earlier levels,
	// temporary administrators and hosts can, and so can the creator of a credential for another principal.
	LastingGrants Gate = 5
	// OrgIdentityProviders gives organizations their own identity providers. At earlier levels, these commands are
	// refused.
	OrgIdentityProviders Gate = 5
	// PermissionStepUp requires a recent login for a request that only a cluster permission allows. At earlier levels, a
	// session of any age can make it.
	PermissionStepUp Gate = 5
	// RegisteredPermissions lists the permissions in the registry. At earlier levels, the kind permission is not
	// predefined.
	RegisteredPermissions Gate = 5
	// SecurityKeys adds security keys, passkeys and several factors for each user. At earlier levels, an account stores
	// one authenticator app.
	SecurityKeys Gate = 5
	// SoftQuotas adds soft and resets_at to the reply of quota.set. At earlier levels, the reply omits them.
	SoftQuotas Gate = 5
	// UniformNotFound leaves the same audit entry for a missing entity as for a hidden one. At earlier levels, the trail
	// reveals which of them a request has named.
	UniformNotFound Gate = 5
	// VoidedResetTokens makes the revocation of all credentials void the reset tokens of users without a password. At
	// earlier levels, these tokens stay valid.
	VoidedResetTokens Gate = 5
)

// Feature level 6.
const (
	// DailyResults stores the results of idempotency keys by day, and omits outputs that can be rebuilt. At earlier
	// levels, they are stored whole in one table.
	DailyResults Gate = 6
	// PostQuantumWitnesses accepts witnesses with ML-DSA-44 keys. At earlier levels, such a key is refused.
	PostQuantumWitnesses Gate = 6
	// ReservedNames reserves some object types, principal kinds and IDs for Weir. At earlier levels, applications can use
	// them.
	ReservedNames Gate = 6
)

// Feature level 7.
const (
	// AdminRestore lets cluster administrators restore objects whose owner is archived. At earlier levels, their
	// permission does not allow that.
	AdminRestore Gate = 7
	// Deadlines stores the times at which records change, for one command that handles them. At earlier levels, the leader
	// proposes a separate command for each kind.
	Deadlines Gate = 7
	// DeleterRestore lets a principal restore an object that it has deleted but does not own. At earlier levels, the
	// deletion gives it no rights.
	DeleterRestore Gate = 7
	// Events adds custom events, inbound sources and webhooks. At earlier levels, their commands are refused.
	Events Gate = 7
	// Groups extends new memberships of a group, and the rules bound to it, to its members. At earlier levels, they apply
	// only to the group itself, which can be an owner, and a principal can join any number of groups.
	Groups Gate = 7
	// ListedReads records which objects a list has returned. At earlier levels, the record of the read has no IDs.
	ListedReads Gate = 7
	// ObjectPatches adds object.patch. At earlier levels, it is refused.
	ObjectPatches Gate = 7
	// OrgObjects lets objects belong to organizations. At earlier levels, all objects are personal, and a command with the
	// header Weir-Org is refused.
	OrgObjects Gate = 7
	// Outbox queues e-mail with the other effects that leave the cluster. At earlier levels, e-mail has its own queue.
	Outbox Gate = 7
	// OwnerSuccession makes users who disable their account name successors for the scopes that only they own. At earlier
	// levels, they need none.
	OwnerSuccession Gate = 7
	// RestorePositions stores the size of the audit trail at each restore. At earlier levels, it is derived from the
	// revision of the last restore.
	RestorePositions Gate = 7
	// ResumeTimes stores the time at which a pause ends. At earlier levels, it is not stored.
	ResumeTimes Gate = 7
	// RollbackSelections rolls back the changes of a request or an actor, and retries steps that depend on each other. At
	// earlier levels, each step is tried once, and a cascade begins at its entry instead of its command.
	RollbackSelections Gate = 7
	// VisibleShares shows the owner of an object the audit entries about its shares. At earlier levels, it cannot see
	// them, name them as a cause, or roll them back as the owner.
	VisibleShares Gate = 7
)

// Feature level 8.
const (
	// Connectors adds the exchange of objects with other clusters. At earlier levels, its commands are refused.
	Connectors Gate = 8
	// NumberedEvents accepts event IDs with a number in requests for webhooks. At earlier levels, such an event counts as
	// missing.
	NumberedEvents Gate = 8
	// TreeEdges stores the incomplete tiles of the audit tree. At earlier levels, proofs compute them from the entries.
	TreeEdges Gate = 8
	// WitnessedLogs lets a cluster witness other logs. At earlier levels, these commands are refused.
	WitnessedLogs Gate = 8
)

// Feature level 9.
const (
	// BatchedWebhookCleanup deletes the undelivered events of an archived webhook in batches. At earlier levels, one
	// command deletes them all.
	BatchedWebhookCleanup Gate = 9
	// Jobs adds jobs, queues and schedules. At earlier levels, their commands are refused, and a revocation of all keys
	// does not store its time.
	Jobs Gate = 9
	// MailManagement adds templates, suppressions and digests, and stores the recipient of a message. At earlier levels,
	// these commands are refused.
	MailManagement Gate = 9
	// Notifications adds notifications and their rules. At earlier levels, their commands are refused.
	Notifications Gate = 9
	// OutboxOutcomes counts the outcomes of e-mails, and marks retried rows of the outbox. At earlier levels, neither is
	// stored.
	OutboxOutcomes Gate = 9
)

// Feature level 10.
const (
	// EpochKeys adds the epochs of the keyring, and data keys. At earlier levels, the keyring has no epoch.
	EpochKeys Gate = 10
	// KeyedInputDigests digests the secret inputs of a command under a key of the cluster; the level that counts is the
	// Since of the command. At earlier levels, a long idempotency key is enough.
	KeyedInputDigests Gate = 10
	// Secrets adds secrets, and the scan of commands for leaks. At earlier levels, their commands are refused.
	Secrets Gate = 10
)

// Feature level 11.
const (
	// Agents adds agents, and their login by OAuth. At earlier levels, their commands are refused.
	Agents Gate = 11
	// AuditorRoles lets an organization name auditors. At earlier levels, these commands are refused.
	AuditorRoles Gate = 11
	// Billing adds plans, usage and invoices, and the warnings of quotas. At earlier levels, their commands are refused,
	// and quotas omit the stored objects and bytes.
	Billing Gate = 11
	// ConnectorNotices makes connectors warn, notify, keep their own restrictions, and confirm withdrawals ahead of a
	// backlog. At earlier levels, approving a proposal lifts these restrictions.
	ConnectorNotices Gate = 11
	// ContentSealing seals the content of existing objects. At earlier levels, the command is refused, and a new cluster
	// does not seal.
	ContentSealing Gate = 11
	// Contracts adds JSON Schemas for object types. At earlier levels, their commands are refused.
	Contracts Gate = 11
	// DataKeyReplacement makes a rotation replace the data keys of deleted keys. At earlier levels, it only wraps them
	// again.
	DataKeyReplacement Gate = 11
	// DeniedEntities names the entity of a denied entry in the reasons of a rollback. At earlier levels, a reason names
	// only the entry.
	DeniedEntities Gate = 11
	// Departures ends a member's access to an organization and to their records in it when they leave or are suspended. At
	// earlier levels, groups, tuples, webhooks and jobs keep working.
	Departures Gate = 11
	// Deployments adds deployments and their targets. At earlier levels, their commands are refused.
	Deployments Gate = 11
	// Environments adds environments and promotions. At earlier levels, their commands are refused.
	Environments Gate = 11
	// Erasures adds the erasure of principals and organizations. At earlier levels, its commands are refused.
	Erasures Gate = 11
	// Files adds the files of objects. At earlier levels, their commands are refused.
	Files Gate = 11
	// GroupTuples extends new tuples of a group to its members. At earlier levels, a tuple applies only to the group
	// itself.
	GroupTuples Gate = 11
	// HeldLeaks indexes the findings of the leak scan, and withholds content that has one. At earlier levels, such content
	// leaves the cluster.
	HeldLeaks Gate = 11
	// HiddenPatchReplies omits the content from the reply of a patch if a rule denies reading it. At earlier levels, the
	// reply contains it.
	HiddenPatchReplies Gate = 11
	// ImposedAccess exempts hosts and cluster administrators from an organization's rules for the commands that they
	// impose on it. At earlier levels, these rules can deny or throttle them.
	ImposedAccess Gate = 11
	// InboundPresets adds presets and reports of refused requests to inbound sources, and accepts arrays and large bodies.
	// At earlier levels, a message must be a small object.
	InboundPresets Gate = 11
	// InvitationMail lets Weir send invitations by e-mail. At earlier levels, their template is unknown.
	InvitationMail Gate = 11
	// JobManagement adds queue.purge, queue.redrive, queue.discard, job.retry and schedule.apply. At earlier levels, they
	// are refused.
	JobManagement Gate = 11
	// JobTimeouts fails an attempt that exceeds its timeout, with the usual backoff. At earlier levels, it counts as an
	// expired lease.
	JobTimeouts Gate = 11
	// JobsOfArchivedOwners ends the jobs of an archived principal. At earlier levels, they stay queued, and can be
	// redriven.
	JobsOfArchivedOwners Gate = 11
	// KeyVersions reports the key versions and the recovery key of each node's keyring. At earlier levels, a report omits
	// them.
	KeyVersions Gate = 11
	// Leaving lets a principal leave or decline regardless of rules, freezes, suspensions and login policies. At earlier
	// levels, these can stop it, and the reply does not name the groups that still give access.
	Leaving Gate = 11
	// Marketplace adds the listings of plugins and connectors. At earlier levels, their commands are refused.
	Marketplace Gate = 11
	// MembershipPeriods stores the order in which memberships of organizations and groups begin and end. At earlier
	// levels, only times are stored.
	MembershipPeriods Gate = 11
	// NotificationBacklog lets the events of a notification rule wait, and lets its owner pause it. At earlier levels,
	// events are handled in order and without limits.
	NotificationBacklog Gate = 11
	// ObjectImports adds object.import. At earlier levels, it is refused.
	ObjectImports Gate = 11
	// Offers makes a grant an offer until its receiver accepts it. At earlier levels, every grant counts as accepted.
	Offers Gate = 11
	// OmittedCopies omits large copies of content from the stored results of idempotency keys. At earlier levels, results
	// are stored whole.
	OmittedCopies Gate = 11
	// OrgOwnerAccess lets the owners of an organization manage its objects and records, and cluster administrators stop
	// records. At earlier levels, they need a grant of their own.
	OrgOwnerAccess Gate = 11
	// OrgRecords stores and indexes the organization of webhooks, notification rules, schedules and jobs, and lets them be
	// transferred. At earlier levels, lists by organization miss them.
	OrgRecords Gate = 11
	// OwnerWithdrawals withdraws a personal object from a connector while its owner cannot share it. At earlier levels,
	// the connector keeps sending it.
	OwnerWithdrawals Gate = 11
	// Pipelines adds pipelines, stages and channels. At earlier levels, their commands are refused.
	Pipelines Gate = 11
	// Plugins adds plugins and their hooks. At earlier levels, their commands are refused.
	Plugins Gate = 11
	// PruneContinuation makes audit.prune return more until it reaches the entry at which it must stop. At earlier levels,
	// the first call returns stopped.
	PruneContinuation Gate = 11
	// QuotaExemptions exempts the cluster's own commands and archived scopes from quotas. At earlier levels, a quota can
	// block an erasure or a restore.
	QuotaExemptions Gate = 11
	// QuotaRules parses new versions of quota rules. At earlier levels, they are stored, but have no effect.
	QuotaRules Gate = 11
	// RedactionRules parses new versions of redaction rules. At earlier levels, they are stored, but have no effect.
	RedactionRules Gate = 11
	// Retention adds purges, retention rules and tiers. At earlier levels, they are refused.
	Retention Gate = 11
	// RetryPeriods retries a row of the outbox for the period of its policy, with pauses that Retry-After cannot shorten.
	// At earlier levels, only the number of attempts counts.
	RetryPeriods Gate = 11
	// ScheduledBackups adds the schedule of backups, and repeats newer erasures in a restore. At earlier levels, its
	// report is refused, and a restore repeats none.
	ScheduledBackups Gate = 11
	// ScopeSettings adds the settings of scopes. At earlier levels, their commands are refused.
	ScopeSettings Gate = 11
	// ScopedLeakScan compares texts only with the secrets that their author or organization deals with. At earlier levels,
	// a secret applies to its owner's whole tenant, and an administrator's to all.
	ScopedLeakScan Gate = 11
	// SecretNamesByOrg makes the name of a secret unique for its owner and organization. At earlier levels, it is unique
	// for its owner.
	SecretNamesByOrg Gate = 11
	// SingleUseReads lets a single-use share link read content, and charges each read to the link's creator. At earlier
	// levels, a single-use link cannot read.
	SingleUseReads Gate = 11
	// StageConditions adds the condition stage to rules. At earlier levels, it is refused.
	StageConditions Gate = 11
	// StoredBytes counts the stored objects and their bytes. At earlier levels, a header has no total, and a later recount
	// adds these objects.
	StoredBytes Gate = 11
	// TenantLimits applies the limits for tenants and for self-registered users. At earlier levels, none of them apply,
	// and a user's creator is the caller of its registration.
	TenantLimits Gate = 11
	// UniqueFields adds unique constraints. At earlier levels, their commands are refused.
	UniqueFields Gate = 11
	// WebhookFailures tracks the failed deliveries of a webhook, reports why it waits, and gives up rejected events when
	// many wait. At earlier levels, each event gets all its attempts.
	WebhookFailures Gate = 11
	// WebhookPrivacy hides the URL of a webhook from others in the replies of commands, and drops its headers if its
	// origin changes. At earlier levels, replies show the URL, and apply keeps the headers.
	WebhookPrivacy Gate = 11
	// WebhookResets cancels replays, skips the backlog of an active webhook, and lets cluster administrators resume the
	// webhooks of others. At earlier levels, from=now affects only a webhook that is not sending.
	WebhookResets Gate = 11
)

// Feature level 12.
const (
	// AccountChanges lets the e-mail address of a user change, and adds updates of users. At earlier levels, these
	// commands and their templates are refused.
	AccountChanges Gate = 12
	// AddedSecretInputs counts a secret member for the digest of an input only in the calls that have it; the level that
	// counts is the Since of the member. At earlier levels, it counts in every call.
	AddedSecretInputs Gate = 12
	// AddressPseudonyms stores digests in place of e-mail addresses in the audit trail. At earlier levels, it stores the
	// addresses.
	AddressPseudonyms Gate = 12
	// AgentOffers keeps agents from changing anything through an offered grant. At earlier levels, an offer is enough for
	// them.
	AgentOffers Gate = 12
	// AgentOrgs confines a new agent to the organization in the header Weir-Org. At earlier levels, only the key of an
	// organization confines it.
	AgentOrgs Gate = 12
	// BlockingObjects names the objects that block a deployment in the replies of commands. At earlier levels, only
	// queries name them.
	BlockingObjects Gate = 12
	// BoundedRevocations removes identity providers in steps, limits a user's links to them, and lets revocations write
	// more. At earlier levels, a revocation of very many rows can fail.
	BoundedRevocations Gate = 12
	// Branches adds branches and their drafts. At earlier levels, their commands are refused.
	Branches Gate = 12
	// CommandForwarding forwards contended commands to the leader, which rehearses them. At earlier levels, each node
	// rehearses its own.
	CommandForwarding Gate = 12
	// CompactFrames lets engines write smaller frames. At earlier levels, they write those that earlier releases can read.
	CompactFrames Gate = 12
	// ContractEditions adds the second edition of schemas, and validates a schema after the check of access. At earlier
	// levels, each contract has the first edition, and the receiving node validates it first.
	ContractEditions Gate = 12
	// DelegateNames stores the agent or impersonator beside the principal that has made a record. At earlier levels, a
	// record names only the principal.
	DelegateNames Gate = 12
	// DistinctAuditIDs renews the IDs of audit records after a failed attempt. At earlier levels, IDs can repeat.
	DistinctAuditIDs Gate = 12
	// DryRunEntries leaves an audit entry for the dry run of an import. At earlier levels, only its denials leave one.
	DryRunEntries Gate = 12
	// EditorUndo lets an editor undo its own edits with write access. At earlier levels, the undo needs the same rights as
	// any rollback.
	EditorUndo Gate = 12
	// Effects applies rules, contracts and hooks to the effect of a change, on any path. At earlier levels, rollbacks,
	// adoptions and promotions bypass most of them.
	Effects Gate = 12
	// FieldOrder stores the order of the properties of a contract. At earlier levels, they are sorted by name.
	FieldOrder Gate = 12
	// FileMasks applies the redaction rules of an object and its type to its files. At earlier levels, they do not cover
	// the files.
	FileMasks Gate = 12
	// FileNamesByVersion finds the names of a purged file by its versions. At earlier levels, all names of its object are
	// searched, which takes quadratic time if a rule purges many.
	FileNamesByVersion Gate = 12
	// FileRetention lets new retention rules delete and purge files. At earlier levels, a new rule never affects files,
	// even after the level is raised.
	FileRetention Gate = 12
	// FilesVersions counts a change of a file as a change of its object, for stages and retention. At earlier levels, only
	// the object's own versions count.
	FilesVersions Gate = 12
	// FormerMemberKeys stops counting new API keys for organizations that their principal has left. At earlier levels,
	// they count for these quotas too.
	FormerMemberKeys Gate = 12
	// KeyringSweep deletes former keyrings from the place of backups, and records other places and lost chunks. At earlier
	// levels, an erasure does not wait for that, and lost chunks fail a backup.
	KeyringSweep Gate = 12
	// LastGoodRollbacks returns a target to its last good deployment, and waits for a busy target. At earlier levels, a
	// rollback returns to the previous deployment, or after a failure to the current one.
	LastGoodRollbacks Gate = 12
	// LastingHolds extends a legal hold to the objects that are shared into its scope, or have left its scope or owner. At
	// earlier levels, it covers only those that are there now.
	LastingHolds Gate = 12
	// LinkKeys gives file links a key that outlasts automatic rotations. At earlier levels, they use the epoch key, so
	// each rotation ends them.
	LinkKeys Gate = 12
	// ManyNames lets the inputs of some commands have more JSON names. At earlier levels, all inputs have the same limit.
	ManyNames Gate = 12
	// MemberCounts counts the members of organizations. At earlier levels, a plan cannot have a price for them.
	MemberCounts Gate = 12
	// OAuthReconnection compares an approval with the user's other agents, and picks an unused name. At earlier levels,
	// the agent gets the requested name.
	OAuthReconnection Gate = 12
	// OAuthRevocation lets an OAuth client revoke its tokens. At earlier levels, the command is refused.
	OAuthRevocation Gate = 12
	// ObjectModification adds object.modify. At earlier levels, it is refused.
	ObjectModification Gate = 12
	// ObjectReferences lets contracts declare references between objects. At earlier levels, no reference is checked, and
	// a rollback accepts no cursor within a cascade.
	ObjectReferences Gate = 12
	// OfferedObjectsStay makes an erasure skip the objects that were only offered to its subject. At earlier levels, it
	// erases them.
	OfferedObjectsStay Gate = 12
	// Oversight lets an organization restrict its guests, and its owners discard its environments and manage the rules of
	// guests. At earlier levels, owners lack these rights, and objects are not indexed for them.
	Oversight Gate = 12
	// PathConditions adds the conditions paths and unless_member_of to rules. At earlier levels, they are refused.
	PathConditions Gate = 12
	// PluginRetries adds plugin.retry, and numbers the commands of a run by their targets. At earlier levels, all commands
	// of a run are numbered together.
	PluginRetries Gate = 12
	// Proration adds proration, adjustments and credit to invoices. At earlier levels, a month is charged by the plan as
	// it was at its start.
	Proration Gate = 12
	// PublicBudgets gives file links and flag keys their own budgets, and charges calls without a credential. At earlier
	// levels, they use the budgets of their owner.
	PublicBudgets Gate = 12
	// PublicScopes adds public scopes, with a default rate limit for their visitors. At earlier levels, limit.list omits
	// that limit.
	PublicScopes Gate = 12
	// ReadChecks returns stored content from a command only to a caller that may read it. At earlier levels, write access
	// can reveal it, also in a retry.
	ReadChecks Gate = 12
	// RefreshGrace lets a client repeat a refresh within a grace period. At earlier levels, a repeated refresh revokes the
	// session.
	RefreshGrace Gate = 12
	// ReliefLimits limits the revocations and rule bindings of a self-registered user whose write budget is used up. At
	// earlier levels, they always pass.
	ReliefLimits Gate = 12
	// ReplacedAddresses refuses a rollback that removes an address which has replaced another. At earlier levels, the
	// rollback removes it.
	ReplacedAddresses Gate = 12
	// RollbackAdditions keeps a strict rollback from ending an entity to which others have added records. At earlier
	// levels, these records end with it.
	RollbackAdditions Gate = 12
	// ScopeErasure makes an erasure cover private scopes, their successors and more texts. At earlier levels, each scope
	// needs another owner first, and these texts remain.
	ScopeErasure Gate = 12
	// SecretPlaces lets the permission of a plugin name the place of a secret. At earlier levels, such a package is
	// refused.
	SecretPlaces Gate = 12
	// StageTrails makes a stage depend on the data of an object and on its earlier moves. At earlier levels, it holds for
	// one version, and agents can move to any stage.
	StageTrails Gate = 12
	// UploadCancellation adds upload.cancel, and keeps the header Upload-Metadata. At earlier levels, an unfinished upload
	// can only expire.
	UploadCancellation Gate = 12
	// Upserts adds object.upsert. At earlier levels, it is refused.
	Upserts Gate = 12
	// WorkBudget gives each command a budget of work, and makes long ones stop early. At earlier levels, a command can do
	// any amount of work.
	WorkBudget Gate = 12
)

// Feature level 13.
const (
	// AcceptedOwners counts only owners who have accepted for the protection of the last owner. At earlier levels, an
	// owner who has only been offered the role counts too.
	AcceptedOwners Gate = 13
	// AgentPolicies adds the setting agents of organizations, whose owners can list and end the agents in them. At earlier
	// levels, only its user limits an agent.
	AgentPolicies Gate = 13
	// AllData adds the permissions data.read and data.write, and the input all_data. At earlier levels, they are
	// refused.
	AllData Gate = 13
	// BackupInspection records the inspections of the place of backups. At earlier levels, a fork appears only as the
	// error of a backup.
	BackupInspection Gate = 13
	// ChosenIDs adds the field ids to the items of a batch, for which the receiving node chooses the IDs of new objects.
	// At earlier levels, it is refused, and each new object has a higher ID than all earlier ones.
	ChosenIDs Gate = 13
	// ContractDefaults adds the fields defaults and label to contracts. At earlier levels, they are refused.
	ContractDefaults Gate = 13
	// DataRules adds the condition when and the field message to rules. At earlier levels, they are refused.
	DataRules Gate = 13
	// DraftUpdates lets a draft follow its original, keep its conditions, and be merged by a caller with hidden paths. At
	// earlier levels, a draft keeps the version that it started from.
	DraftUpdates Gate = 13
	// FieldUndo adds the mode fields to rollbacks, and stores the steps of object.modify in its version. At earlier
	// levels, a rollback restores whole objects.
	FieldUndo Gate = 13
	// FreezeStage refuses each command that changes a frozen organization, except declared ones. At earlier levels,
	// only the handlers that check for it do.
	FreezeStage Gate = 13
	// Grants adds grants to the contracts of the cluster, and inherit to their references. At earlier levels, the data
	// of an object give no access to it.
	Grants Gate = 13
	// HiddenConditions records the denial of a condition of object.modify that names a hidden path. At earlier levels,
	// the receiving node refuses it before the log, and earlier releases evaluate it on the redacted content.
	HiddenConditions Gate = 13
	// ImportDeletion records the deletion of an import that is erased. At earlier levels, it is withdrawn as if by the
	// partner, but no receipt lists that.
	ImportDeletion Gate = 13
	// ImportHolds lets a hold on an incoming scope protect the imports of its connector. At earlier levels, it protects
	// only audit entries.
	ImportHolds Gate = 13
	// ImportPlaces reports whether the object that an import finds by its key is in the scope of the import, and tells
	// a host its owner. At earlier levels, the result of the item has neither.
	ImportPlaces Gate = 13
	// ModelKeys adds the field model_key to scopes, rules, roles, contracts and unique constraints. At earlier levels,
	// it is refused.
	ModelKeys Gate = 13
	// NestedResults lets $result stand for each ID of an input. At earlier levels, it works only for plain IDs at the
	// top level.
	NestedResults Gate = 13
	// OrgOutranksAuthors lets the owners of an organization end the rules of its objects, and exempts their deletions and
	// rollbacks from them. At earlier levels, such a rule can stop the owners, and can hide a protected field.
	OrgOutranksAuthors Gate = 13
	// OutrankedImpersonations rejects a command under an impersonation whose user has since received access that the
	// impersonator lacks. At earlier levels, only the receiving node checks that, before the log.
	OutrankedImpersonations Gate = 13
	// PartnerRecords gives each import its own key, and adds purges, files, routing and checks to connectors. At earlier
	// levels, the imports of a connector share one key, and the new fields of a partner are ignored.
	PartnerRecords Gate = 13
	// PathReadings makes the path of a rule cover the field that it names in a filter, and gives the rules of an object
	// the default texts in an organization and in public. At earlier levels, commands read paths literally, and keep the
	// texts.
	PathReadings Gate = 13
	// PersonalObjects adds the setting personal_objects of organizations. At earlier levels, each scope accepts personal
	// objects, and scope_id never selects the organization of a new object.
	PersonalObjects Gate = 13
	// PublicRefusals gives the reason when a command is refused on an object that the caller can read publicly. At
	// earlier levels, the detail reports a missing object.
	PublicRefusals Gate = 13
	// ReferenceOptions adds existing and all_referrers to the references of contracts. At earlier levels, on_delete
	// applies only to later values, and restrict only to referrers that the deleter can read.
	ReferenceOptions Gate = 13
	// RenamedFields adds the field renamed to the contracts of the cluster. At earlier levels, a guard covers only the
	// paths that it names.
	RenamedFields Gate = 13
	// ReviewedMerges lets a merge keep reasons, authors and proposed scopes, and refuses a cascade that the review has not
	// named. At earlier levels, the reviewer owns each new object.
	ReviewedMerges Gate = 13
	// RollbackEffects keeps a rollback from deleting objects outside its plan, destroying content or widening public
	// access, and lets it restore the grants that a command has ended. At earlier levels, it does none of these.
	RollbackEffects Gate = 13
	// Routing lets the admins of an incoming scope share its imports for reading, if the connector's terms allow it. At
	// earlier levels, an import cannot be shared.
	Routing Gate = 13
	// RuleTargets keeps a rate limit rule from counting the command that creates and binds it. At earlier levels, a
	// rule has no target until a later command binds it.
	RuleTargets Gate = 13
	// ViewTags lets a precondition name the view for which its tag was issued. At earlier levels, it compares only the
	// version.
	ViewTags Gate = 13
)
