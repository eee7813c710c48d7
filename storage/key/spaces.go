package key

import (
	"bytes"
	"slices"
)

// Space is a set of keys with one layout, usually the rows of a table or of an index.
// Each key begins with the ID of its space.
type Space struct {
	// ID is one byte, or two if the first is 0xE0 to 0xEF: 0x30, 0xE001. It is never
	// reused for another space.
	ID uint16
	// Layer is the layer that owns the rows, by its name in the compliance report;
	// "system" for state of the cluster itself.
	Layer string
	Name  string
	// Volatile spaces keep only the newest value of a key; their past cannot be read.
	Volatile bool
	// Forgets marks a historic space from which rows may be removed together with
	// their history.
	Forgets bool
	// Rewrites marks a historic space whose rows may be replaced together with their history, but
	// are never removed. Reads of the past must take such rows from the newest state.
	Rewrites bool
	// Erases marks a historic space whose keys contain texts or digests. An erasure removes
	// them together with their history.
	Erases bool
	// Coalesces marks a volatile space whose rows many commands change. A log entry stores only their last values, with its head.
	Coalesces bool
	// Hot spaces hold rows that most calls read: principals, keys, memberships, objects.
	// storage/rowcache keeps their newest rows in memory.
	Hot bool
}

// The key spaces, by layer. storage/DESIGN.md lists the parts of their keys. A new
// space gets an ID of two bytes.
var (
	Meta            = Declare(Space{ID: 0x01, Layer: "system", Name: "meta", Volatile: true, Hot: true})
	Setting         = Declare(Space{ID: 0x02, Layer: "system", Name: "setting", Hot: true})
	Idempotency     = Declare(Space{ID: 0x03, Layer: "system", Name: "idempotency", Volatile: true})
	IdempotencyTime = Declare(Space{ID: 0x04, Layer: "system", Name: "idempotency_time", Volatile: true})
	Deadline        = Declare(Space{ID: 0xE030, Layer: "system", Name: "deadline", Volatile: true})
	DeadlineTime    = Declare(Space{ID: 0xE031, Layer: "system", Name: "deadline_time", Volatile: true})
	JoinToken       = Declare(Space{ID: 0x05, Layer: "system", Name: "join_token"})
	Member          = Declare(Space{ID: 0x06, Layer: "system", Name: "member"})
	IdempotencyDay  = Declare(Space{ID: 0xE010, Layer: "system", Name: "idempotency_day", Volatile: true})

	Outbox            = Declare(Space{ID: 0xE038, Layer: "system", Name: "outbox", Volatile: true})
	OutboxDestination = Declare(Space{ID: 0xE039, Layer: "system", Name: "outbox_destination", Volatile: true})
	OutboxDue         = Declare(Space{ID: 0xE03A, Layer: "system", Name: "outbox_due", Volatile: true})
	OutboxQueue       = Declare(Space{ID: 0xE03B, Layer: "system", Name: "outbox_queue", Volatile: true})
	OutboxTotals      = Declare(Space{ID: 0xE03C, Layer: "system", Name: "outbox_totals", Volatile: true, Hot: true})

	KeyEpochs    = Declare(Space{ID: 0xE0C0, Layer: "system", Name: "key_epochs", Volatile: true, Hot: true})
	KeyringCopy  = Declare(Space{ID: 0xE0C1, Layer: "system", Name: "keyring_copy", Volatile: true, Hot: true})
	DataKey      = Declare(Space{ID: 0xE0C2, Layer: "system", Name: "data_key", Volatile: true, Hot: true})
	DataKeySlot  = Declare(Space{ID: 0xE0C3, Layer: "system", Name: "data_key_slot", Volatile: true})
	DataKeyEpoch = Declare(Space{ID: 0xE0C4, Layer: "system", Name: "data_key_epoch", Volatile: true})
	KeyRotation  = Declare(Space{ID: 0xE2A4, Layer: "system", Name: "key_rotation", Volatile: true, Hot: true})

	BackupSchedule = Declare(Space{ID: 0xE2B0, Layer: "system", Name: "backup_schedule", Volatile: true, Hot: true})

	ErasedID      = Declare(Space{ID: 0xE2C3, Layer: "system", Name: "erased_id"})
	ErasedRow     = Declare(Space{ID: 0xE2C4, Layer: "system", Name: "erased_row"})
	ErasedVersion = Declare(Space{ID: 0xE2C5, Layer: "system", Name: "erased_version"})

	Registry          = Declare(Space{ID: 0x10, Layer: "registry", Name: "registry", Hot: true})
	RegistryURN       = Declare(Space{ID: 0x11, Layer: "registry", Name: "registry_urn"})
	RegistryKind      = Declare(Space{ID: 0x12, Layer: "registry", Name: "registry_kind"})
	RegistryTarget    = Declare(Space{ID: 0x13, Layer: "registry", Name: "registry_target"})
	RegistryNamespace = Declare(Space{ID: 0x14, Layer: "registry", Name: "registry_namespace"})
	RegistryTag       = Declare(Space{ID: 0x15, Layer: "registry", Name: "registry_tag"})
	RegistryLifecycle = Declare(Space{ID: 0x16, Layer: "registry", Name: "registry_lifecycle"})
	RegistryChange    = Declare(Space{ID: 0x17, Layer: "registry", Name: "registry_change"})
	RegistryCustom    = Declare(Space{ID: 0x18, Layer: "registry", Name: "registry_custom"})

	Contract        = Declare(Space{ID: 0xE141, Layer: "contracts", Name: "contract", Hot: true})
	ContractVersion = Declare(Space{ID: 0xE142, Layer: "contracts", Name: "contract_version"})
	ContractActive  = Declare(Space{ID: 0xE143, Layer: "contracts", Name: "contract_active"})

	Issuer              = Declare(Space{ID: 0x19, Layer: "identity", Name: "issuer"})
	IssuerLink          = Declare(Space{ID: 0x1A, Layer: "identity", Name: "issuer_link", Erases: true})
	IssuerLinkOwner     = Declare(Space{ID: 0x1B, Layer: "identity", Name: "issuer_link_owner", Erases: true})
	IssuerTrip          = Declare(Space{ID: 0x1C, Layer: "identity", Name: "issuer_trip", Volatile: true})
	IssuerTripEnd       = Declare(Space{ID: 0x1D, Layer: "identity", Name: "issuer_trip_end", Volatile: true})
	FactorDemand        = Declare(Space{ID: 0x1E, Layer: "identity", Name: "factor_demand"})
	CredentialRoll      = Declare(Space{ID: 0x1F, Layer: "API keys", Name: "credential_roll"})
	Principal           = Declare(Space{ID: 0x20, Layer: "identity", Name: "principal", Hot: true})
	PrincipalKind       = Declare(Space{ID: 0x21, Layer: "identity", Name: "principal_kind"})
	Credential          = Declare(Space{ID: 0x22, Layer: "API keys", Name: "credential", Hot: true})
	CredentialPrincipal = Declare(Space{ID: 0x23, Layer: "API keys", Name: "credential_principal"})
	PrincipalLifecycle  = Declare(Space{ID: 0x24, Layer: "identity", Name: "principal_lifecycle"})
	PrincipalPermission = Declare(Space{ID: 0x25, Layer: "identity", Name: "principal_permission"})
	Relationship        = Declare(Space{ID: 0x26, Layer: "identity", Name: "relationship", Hot: true})
	RelationshipID      = Declare(Space{ID: 0x27, Layer: "identity", Name: "relationship_id"})
	RelationshipChild   = Declare(Space{ID: 0x28, Layer: "identity", Name: "relationship_child", Hot: true})
	Identifier          = Declare(Space{ID: 0x29, Layer: "identity", Name: "identifier", Erases: true})
	IdentifierPrincipal = Declare(Space{ID: 0x2A, Layer: "identity", Name: "identifier_principal", Erases: true})
	Account             = Declare(Space{ID: 0x2B, Layer: "passwords", Name: "account"})
	Session             = Declare(Space{ID: 0x2C, Layer: "sessions", Name: "session", Hot: true})
	SessionPrincipal    = Declare(Space{ID: 0x2D, Layer: "sessions", Name: "session_principal"})
	Mail                = Declare(Space{ID: 0x2E, Layer: "identity", Name: "mail", Volatile: true})
	MailSuppression     = Declare(Space{ID: 0xE0B0, Layer: "identity", Name: "mail_suppression", Volatile: true})
	MailSuppressionID   = Declare(Space{ID: 0xE0B1, Layer: "identity", Name: "mail_suppression_id", Volatile: true})
	MailTemplate        = Declare(Space{ID: 0xE0B2, Layer: "notifications", Name: "mail_template"})
	MailDigest          = Declare(Space{ID: 0xE0B3, Layer: "notifications", Name: "mail_digest", Volatile: true})
	Visitor             = Declare(Space{ID: 0x2F, Layer: "passwords", Name: "visitor", Volatile: true})
	Impersonation       = Declare(Space{ID: 0x3E, Layer: "identity", Name: "impersonation", Hot: true})
	ImpersonationOpen   = Declare(Space{ID: 0x3F, Layer: "identity", Name: "impersonation_open"})
	Role                = Declare(Space{ID: 0x88, Layer: "identity", Name: "role", Hot: true})
	Authenticator       = Declare(Space{ID: 0x89, Layer: "passwords", Name: "authenticator", Erases: true})
	IssuerOrg           = Declare(Space{ID: 0x8B, Layer: "identity", Name: "issuer_org"})

	Object        = Declare(Space{ID: 0x30, Layer: "objects", Name: "object", Hot: true})
	ObjectOwner   = Declare(Space{ID: 0x31, Layer: "objects", Name: "object_owner"})
	ObjectVersion = Declare(Space{ID: 0x32, Layer: "objects", Name: "object_version", Rewrites: true, Hot: true})
	Tombstone     = Declare(Space{ID: 0x33, Layer: "objects", Name: "tombstone", Rewrites: true})
	ObjectType    = Declare(Space{ID: 0x34, Layer: "objects", Name: "object_type", Hot: true})
	ObjectOrg     = Declare(Space{ID: 0xE020, Layer: "objects", Name: "object_org"})
	ContentKey    = Declare(Space{ID: 0xE068, Layer: "objects", Name: "content_key", Volatile: true, Hot: true})

	Scope                  = Declare(Space{ID: 0x40, Layer: "tenancy", Name: "scope", Hot: true})
	ScopeParent            = Declare(Space{ID: 0x41, Layer: "tenancy", Name: "scope_parent", Hot: true})
	Membership             = Declare(Space{ID: 0x42, Layer: "tenancy", Name: "membership", Hot: true})
	MembershipOwner        = Declare(Space{ID: 0x43, Layer: "tenancy", Name: "membership_owner"})
	MembershipScope        = Declare(Space{ID: 0x44, Layer: "tenancy", Name: "membership_scope"})
	Projection             = Declare(Space{ID: 0x45, Layer: "tenancy", Name: "projection", Hot: true})
	ProjectionObject       = Declare(Space{ID: 0x46, Layer: "tenancy", Name: "projection_object", Hot: true})
	MembershipExpiry       = Declare(Space{ID: 0x47, Layer: "tenancy", Name: "membership_expiry"})
	MembershipID           = Declare(Space{ID: 0x48, Layer: "tenancy", Name: "membership_id"})
	ProjectionID           = Declare(Space{ID: 0x49, Layer: "tenancy", Name: "projection_id"})
	ProjectionType         = Declare(Space{ID: 0x4A, Layer: "tenancy", Name: "projection_type"})
	ProjectionOutgoing     = Declare(Space{ID: 0xE069, Layer: "tenancy", Name: "projection_outgoing", Hot: true})
	ProjectionPublished    = Declare(Space{ID: 0xE3C7, Layer: "tenancy", Name: "projection_published", Hot: true})
	ProjectionRouted       = Declare(Space{ID: 0xE06C, Layer: "tenancy", Name: "projection_routed"})
	ScopeIncoming          = Declare(Space{ID: 0xE06B, Layer: "tenancy", Name: "scope_incoming", Hot: true})
	ScopeLease             = Declare(Space{ID: 0xE06A, Layer: "tenancy", Name: "scope_lease", Volatile: true, Hot: true})
	MembershipTuple        = Declare(Space{ID: 0x4B, Layer: "tenancy", Name: "membership_tuple", Hot: true})
	MembershipTupleSubject = Declare(Space{ID: 0x4C, Layer: "tenancy", Name: "membership_tuple_subject", Hot: true})
	MembershipTupleObject  = Declare(Space{ID: 0x4D, Layer: "tenancy", Name: "membership_tuple_object"})
	OrgSlug                = Declare(Space{ID: 0x4E, Layer: "tenancy", Name: "org_slug", Erases: true})
	MembershipPrincipal    = Declare(Space{ID: 0x4F, Layer: "tenancy", Name: "membership_principal", Hot: true})
	Tuple                  = Declare(Space{ID: 0x71, Layer: "tuples", Name: "tuple", Hot: true})
	TupleID                = Declare(Space{ID: 0x72, Layer: "tuples", Name: "tuple_id"})
	TupleSubject           = Declare(Space{ID: 0x73, Layer: "tuples", Name: "tuple_subject", Hot: true})
	TupleObject            = Declare(Space{ID: 0x74, Layer: "tuples", Name: "tuple_object"})
	TupleRule              = Declare(Space{ID: 0x75, Layer: "tuples", Name: "tuple_rule", Hot: true})
	TupleExtends           = Declare(Space{ID: 0xE140, Layer: "tuples", Name: "tuple_extends", Hot: true})
	Invitation             = Declare(Space{ID: 0x76, Layer: "tenancy", Name: "invitation"})
	InvitationOrg          = Declare(Space{ID: 0x77, Layer: "tenancy", Name: "invitation_org"})
	InvitationPending      = Declare(Space{ID: 0x78, Layer: "tenancy", Name: "invitation_pending", Erases: true})
	InvitationInviter      = Declare(Space{ID: 0x79, Layer: "tenancy", Name: "invitation_inviter"})
	InvitationExpiry       = Declare(Space{ID: 0x7A, Layer: "tenancy", Name: "invitation_expiry"})
	InvitationInvitee      = Declare(Space{ID: 0xE160, Layer: "tenancy", Name: "invitation_invitee", Erases: true})
	InvitationMailCount    = Declare(Space{ID: 0xE161, Layer: "tenancy", Name: "invitation_mail_count", Volatile: true})
	Share                  = Declare(Space{ID: 0x7B, Layer: "share links", Name: "share"})
	ShareDigest            = Declare(Space{ID: 0x7C, Layer: "share links", Name: "share_digest"})
	ShareObject            = Declare(Space{ID: 0x7D, Layer: "share links", Name: "share_object"})

	Auditor    = Declare(Space{ID: 0xE150, Layer: "organizations", Name: "auditor"})
	AuditorOrg = Declare(Space{ID: 0xE151, Layer: "organizations", Name: "auditor_org"})

	Rule              = Declare(Space{ID: 0x50, Layer: "rules", Name: "rule", Hot: true})
	RulePriority      = Declare(Space{ID: 0x51, Layer: "rules", Name: "rule_priority"})
	RuleVersion       = Declare(Space{ID: 0x52, Layer: "rules", Name: "rule_version"})
	RuleBinding       = Declare(Space{ID: 0x53, Layer: "rules", Name: "rule_binding", Hot: true})
	RuleBindingRule   = Declare(Space{ID: 0x54, Layer: "rules", Name: "rule_binding_rule"})
	RuleBindingTarget = Declare(Space{ID: 0x55, Layer: "rules", Name: "rule_binding_target", Hot: true})
	RuleRoster        = Declare(Space{ID: 0x56, Layer: "rules", Name: "rule_roster", Hot: true})
	RuleTally         = Declare(Space{ID: 0x57, Layer: "rules", Name: "rule_tally", Hot: true})
	Limit             = Declare(Space{ID: 0x5C, Layer: "rules", Name: "limit", Hot: true})
	RateCount         = Declare(Space{ID: 0x5D, Layer: "rules", Name: "rate_count", Volatile: true})
	Quota             = Declare(Space{ID: 0x5E, Layer: "rules", Name: "quota", Hot: true})

	Webhook         = Declare(Space{ID: 0xE050, Layer: "events", Name: "webhook", Hot: true})
	WebhookOwner    = Declare(Space{ID: 0xE051, Layer: "events", Name: "webhook_owner"})
	WebhookScope    = Declare(Space{ID: 0xE052, Layer: "events", Name: "webhook_scope"})
	WebhookOrg      = Declare(Space{ID: 0xE120, Layer: "events", Name: "webhook_org"})
	WebhookProgress = Declare(Space{ID: 0xE053, Layer: "events", Name: "webhook_progress", Volatile: true, Hot: true})
	WebhookAttempts = Declare(Space{ID: 0xE054, Layer: "events", Name: "webhook_attempts", Volatile: true})
	WebhookDelivery = Declare(Space{ID: 0xE055, Layer: "events", Name: "webhook_delivery", Volatile: true})
	WebhookOpen     = Declare(Space{ID: 0xE056, Layer: "events", Name: "webhook_open", Volatile: true})

	Job           = Declare(Space{ID: 0xE080, Layer: "jobs", Name: "job", Volatile: true})
	JobPayload    = Declare(Space{ID: 0xE081, Layer: "jobs", Name: "job_payload", Volatile: true})
	JobUnique     = Declare(Space{ID: 0xE082, Layer: "jobs", Name: "job_unique", Volatile: true})
	JobCount      = Declare(Space{ID: 0xE083, Layer: "jobs", Name: "job_count", Volatile: true, Hot: true})
	JobLane       = Declare(Space{ID: 0xE084, Layer: "jobs", Name: "job_lane", Volatile: true})
	JobIndex      = Declare(Space{ID: 0xE085, Layer: "jobs", Name: "job_index", Volatile: true})
	Queue         = Declare(Space{ID: 0xE086, Layer: "jobs", Name: "queue", Hot: true})
	JobCredential = Declare(Space{ID: 0xE087, Layer: "API keys", Name: "job_credential", Volatile: true})
	JobRevocation = Declare(Space{ID: 0xE088, Layer: "API keys", Name: "job_revocation", Volatile: true})

	Schedule         = Declare(Space{ID: 0xE090, Layer: "scheduling", Name: "schedule", Hot: true})
	ScheduleOwner    = Declare(Space{ID: 0xE091, Layer: "scheduling", Name: "schedule_owner"})
	ScheduleScope    = Declare(Space{ID: 0xE092, Layer: "scheduling", Name: "schedule_scope"})
	ScheduleOrg      = Declare(Space{ID: 0xE121, Layer: "scheduling", Name: "schedule_org"})
	ScheduleOpen     = Declare(Space{ID: 0xE093, Layer: "scheduling", Name: "schedule_open"})
	ScheduleProgress = Declare(Space{ID: 0xE094, Layer: "scheduling", Name: "schedule_progress", Volatile: true, Hot: true})
	ScheduleDue      = Declare(Space{ID: 0xE095, Layer: "scheduling", Name: "schedule_due", Volatile: true})
	ScheduleSkip     = Declare(Space{ID: 0xE096, Layer: "scheduling", Name: "schedule_skip", Volatile: true})

	Secret           = Declare(Space{ID: 0xE0D0, Layer: "secrets", Name: "secret", Hot: true})
	SecretName       = Declare(Space{ID: 0xE0D1, Layer: "secrets", Name: "secret_name", Erases: true})
	SecretOwner      = Declare(Space{ID: 0xE0D2, Layer: "secrets", Name: "secret_owner"})
	SecretScope      = Declare(Space{ID: 0xE0D3, Layer: "secrets", Name: "secret_scope"})
	SecretVersion    = Declare(Space{ID: 0xE0D4, Layer: "secrets", Name: "secret_version", Hot: true})
	SecretValue      = Declare(Space{ID: 0xE0D5, Layer: "secrets", Name: "secret_value", Volatile: true})
	SecretKey        = Declare(Space{ID: 0xE0D6, Layer: "secrets", Name: "secret_key", Volatile: true})
	SecretReader     = Declare(Space{ID: 0xE0D7, Layer: "secrets", Name: "secret_reader", Volatile: true})
	SecretPolicy     = Declare(Space{ID: 0xE0D8, Layer: "secrets", Name: "secret_policy", Hot: true})
	SecretRef        = Declare(Space{ID: 0xE0D9, Layer: "secrets", Name: "secret_ref", Hot: true})
	SecretRefSecret  = Declare(Space{ID: 0xE0DA, Layer: "secrets", Name: "secret_ref_secret"})
	SecretRefHolder  = Declare(Space{ID: 0xE0DB, Layer: "secrets", Name: "secret_ref_holder"})
	SecretHolding    = Declare(Space{ID: 0xE0DC, Layer: "secrets", Name: "secret_holding", Erases: true})
	SecretRefUse     = Declare(Space{ID: 0xE0DD, Layer: "secrets", Name: "secret_ref_use", Volatile: true})
	SecretRevocation = Declare(Space{ID: 0xE0DE, Layer: "secrets", Name: "secret_revocation", Hot: true})

	Audit            = Declare(Space{ID: 0x60, Layer: "audit", Name: "audit", Forgets: true})
	AuditTile        = Declare(Space{ID: 0x61, Layer: "audit", Name: "audit_tile"})
	AuditCheckpoint  = Declare(Space{ID: 0x62, Layer: "audit", Name: "audit_checkpoint"})
	AuditKey         = Declare(Space{ID: 0x63, Layer: "audit", Name: "audit_key"})
	AuditReads       = Declare(Space{ID: 0x64, Layer: "audit", Name: "audit_reads", Forgets: true})
	AuditReadPolicy  = Declare(Space{ID: 0x65, Layer: "audit", Name: "audit_read_policy", Hot: true})
	AuditWitness     = Declare(Space{ID: 0x66, Layer: "audit", Name: "audit_witness"})
	AuditCosignature = Declare(Space{ID: 0x67, Layer: "audit", Name: "audit_cosignature"})
	AuditLink        = Declare(Space{ID: 0x6A, Layer: "audit", Name: "audit_link"})
	AuditBase        = Declare(Space{ID: 0x6B, Layer: "audit", Name: "audit_base"})
	AuditHold        = Declare(Space{ID: 0x6C, Layer: "audit", Name: "audit_hold"})
	AuditRestore     = Declare(Space{ID: 0xE032, Layer: "audit", Name: "audit_restore"})
	AuditPseudonym   = Declare(Space{ID: 0xE064, Layer: "audit", Name: "audit_pseudonym"})
	AuditExport      = Declare(Space{ID: 0x6D, Layer: "audit", Name: "audit_export"})
	AuditRetention   = Declare(Space{ID: 0x6E, Layer: "audit", Name: "audit_retention"})
	ConnectorBatch   = Declare(Space{ID: 0xE060, Layer: "audit", Name: "connector_batch", Forgets: true})
	AuditEdge        = Declare(Space{ID: 0xE061, Layer: "audit", Name: "audit_edge", Volatile: true, Hot: true})

	WitnessedLog        = Declare(Space{ID: 0xE062, Layer: "audit", Name: "witnessed_log"})
	WitnessedCheckpoint = Declare(Space{ID: 0xE063, Layer: "audit", Name: "witnessed_checkpoint", Volatile: true})

	Reversal = Declare(Space{ID: 0x70, Layer: "temporal", Name: "reversal"})

	Connector          = Declare(Space{ID: 0xE070, Layer: "connectors", Name: "connector", Hot: true})
	ConnectorLink      = Declare(Space{ID: 0xE071, Layer: "connectors", Name: "connector_link", Hot: true})
	ConnectorOrg       = Declare(Space{ID: 0xE072, Layer: "connectors", Name: "connector_org"})
	ConnectorOpen      = Declare(Space{ID: 0xE073, Layer: "connectors", Name: "connector_open", Hot: true})
	ConnectorAgreement = Declare(Space{ID: 0xE074, Layer: "connectors", Name: "connector_agreement", Hot: true})
	ConnectorFlow      = Declare(Space{ID: 0xE075, Layer: "connectors", Name: "connector_flow", Volatile: true, Hot: true})
	ConnectorStatement = Declare(Space{ID: 0xE076, Layer: "connectors", Name: "connector_statement", Forgets: true})
	ConnectorImport    = Declare(Space{ID: 0xE077, Layer: "connectors", Name: "connector_import"})
	ConnectorReceipt   = Declare(Space{ID: 0xE078, Layer: "connectors", Name: "connector_receipt", Forgets: true})
	ConnectorTraffic   = Declare(Space{ID: 0xE079, Layer: "connectors", Name: "connector_traffic", Forgets: true})
	ConnectorEvidence  = Declare(Space{ID: 0xE07A, Layer: "connectors", Name: "connector_evidence"})
	ConnectorIdentity  = Declare(Space{ID: 0xE07B, Layer: "connectors", Name: "connector_identity", Hot: true})
	ConnectorPolicy    = Declare(Space{ID: 0xE07C, Layer: "connectors", Name: "connector_policy"})

	SecretFingerprint       = Declare(Space{ID: 0xE0F0, Layer: "secrets", Name: "secret_fingerprint", Volatile: true})
	SecretFingerprintNumber = Declare(Space{ID: 0xE0F1, Layer: "secrets", Name: "secret_fingerprint_number", Volatile: true})
	SecretFingerprintTotals = Declare(Space{ID: 0xE0F2, Layer: "secrets", Name: "secret_fingerprint_totals", Volatile: true, Hot: true})
	SecretScanRequest       = Declare(Space{ID: 0xE0F3, Layer: "secrets", Name: "secret_scan_request", Volatile: true})
	SecretScanPosition      = Declare(Space{ID: 0xE0F4, Layer: "secrets", Name: "secret_scan_position", Volatile: true, Hot: true})
	SecretFinding           = Declare(Space{ID: 0xE0F5, Layer: "secrets", Name: "secret_finding"})

	EventData    = Declare(Space{ID: 0xE040, Layer: "events", Name: "event_data", Volatile: true})
	InboxSource  = Declare(Space{ID: 0xE041, Layer: "events", Name: "inbox_source", Hot: true})
	InboxScope   = Declare(Space{ID: 0xE042, Layer: "events", Name: "inbox_scope"})
	InboxMessage = Declare(Space{ID: 0xE043, Layer: "events", Name: "inbox_message", Volatile: true})

	EventDataPart = Declare(Space{ID: 0xE190, Layer: "events", Name: "event_data_part", Volatile: true})
	InboxFailures = Declare(Space{ID: 0xE191, Layer: "events", Name: "inbox_failures", Volatile: true})

	NotificationRule        = Declare(Space{ID: 0xE0A0, Layer: "notifications", Name: "notification_rule", Hot: true})
	NotificationRuleOwner   = Declare(Space{ID: 0xE0A1, Layer: "notifications", Name: "notification_rule_owner"})
	NotificationRuleScope   = Declare(Space{ID: 0xE0A2, Layer: "notifications", Name: "notification_rule_scope"})
	NotificationRuleOrg     = Declare(Space{ID: 0xE122, Layer: "notifications", Name: "notification_rule_org"})
	NotificationRuleActive  = Declare(Space{ID: 0xE0A3, Layer: "notifications", Name: "notification_rule_active"})
	NotificationRuleTotals  = Declare(Space{ID: 0xE0A4, Layer: "notifications", Name: "notification_rule_totals", Volatile: true, Hot: true})
	NotificationPreferences = Declare(Space{ID: 0xE0A5, Layer: "notifications", Name: "notification_preferences"})
	Notification            = Declare(Space{ID: 0xE0A6, Layer: "notifications", Name: "notification", Volatile: true})
	NotificationID          = Declare(Space{ID: 0xE0A7, Layer: "notifications", Name: "notification_id", Volatile: true})
	NotificationUnread      = Declare(Space{ID: 0xE0A8, Layer: "notifications", Name: "notification_unread", Volatile: true})
	NotificationCount       = Declare(Space{ID: 0xE0A9, Layer: "notifications", Name: "notification_count", Volatile: true})
	NotificationReadAll     = Declare(Space{ID: 0xE0AA, Layer: "notifications", Name: "notification_read_all", Volatile: true})
	NotificationRecent      = Declare(Space{ID: 0xE0AB, Layer: "notifications", Name: "notification_recent", Volatile: true})
	NotificationPosition    = Declare(Space{ID: 0xE0AC, Layer: "notifications", Name: "notification_position", Volatile: true, Hot: true})
	NotificationBuiltIn     = Declare(Space{ID: 0xE0F8, Layer: "notifications", Name: "notification_built_in", Volatile: true, Hot: true})

	SecretRotation       = Declare(Space{ID: 0xE0F9, Layer: "secrets", Name: "secret_rotation", Volatile: true})
	SecretRotationTotals = Declare(Space{ID: 0xE0FA, Layer: "secrets", Name: "secret_rotation_totals", Volatile: true, Hot: true})

	MembershipOffer      = Declare(Space{ID: 0xE107, Layer: "tenancy", Name: "membership_offer"})
	MembershipOrgOffered = Declare(Space{ID: 0xE101, Layer: "tenancy", Name: "membership_org_offered", Hot: true})
	ObjectOffer          = Declare(Space{ID: 0xE102, Layer: "objects", Name: "object_offer"})
	TupleOffer           = Declare(Space{ID: 0xE103, Layer: "tuples", Name: "tuple_offer"})
	RelationshipOffer    = Declare(Space{ID: 0xE104, Layer: "identity", Name: "relationship_offer"})
	SecretOffer          = Declare(Space{ID: 0xE105, Layer: "secrets", Name: "secret_offer"})
	SecretRefOffer       = Declare(Space{ID: 0xE106, Layer: "secrets", Name: "secret_ref_offer"})

	SecretOrgName      = Declare(Space{ID: 0xE110, Layer: "secrets", Name: "secret_org_name", Erases: true})
	SecretRefOfferName = Declare(Space{ID: 0xE111, Layer: "secrets", Name: "secret_ref_offer_name", Erases: true})

	PrincipalOrg      = Declare(Space{ID: 0xE130, Layer: "identity", Name: "principal_org"})
	PrincipalOrgLive  = Declare(Space{ID: 0xE131, Layer: "identity", Name: "principal_org_live"})
	RelationshipGiver = Declare(Space{ID: 0xE132, Layer: "identity", Name: "relationship_giver"})

	// A node keeps these in its own index of the audit trail, not in the replicated state.
	IndexMark    = Declare(Space{ID: 0xF0, Layer: "audit", Name: "index_mark", Volatile: true})
	IndexPosting = Declare(Space{ID: 0xF1, Layer: "audit", Name: "index_posting"})
)

// spaces holds the declared spaces, at the index of their ID.
var spaces [0x100 + twoByteEnd - twoByteStart]*Space

// IDs of two bytes are in [twoByteStart, twoByteEnd).
const (
	twoByteStart = 0xE000
	twoByteEnd   = 0xF000
)

// index returns the place of an ID in spaces.
func index(id uint16) int {
	if id < 0x100 {
		return int(id)
	}
	return int(id) - twoByteStart + 0x100
}

// Declare adds a space. A space is declared in the list above, or beside the table that uses it.
func Declare(s Space) Space {
	oneByte := s.ID > 0 && s.ID < 0xFF && !hasTwoBytes(byte(s.ID))
	if !oneByte && (s.ID < twoByteStart || s.ID >= twoByteEnd) {
		panic("key: the ID of space " + s.Name + " is reserved or out of range")
	}
	if spaces[index(s.ID)] != nil {
		panic("key: the ID of space " + s.Name + " is taken")
	}
	spaces[index(s.ID)] = &s
	return s
}

// hasTwoBytes reports whether IDs that begin with a byte have a second one.
func hasTwoBytes(first byte) bool { return first&0xF0 == twoByteStart>>8 }

// SpaceID returns the ID that a key begins with, also if no such space is declared.
// It returns 0 for a key that is too short to have one.
func SpaceID[K ~[]byte | ~string](k K) uint16 {
	switch {
	case len(k) == 0:
		return 0
	case !hasTwoBytes(k[0]):
		return uint16(k[0])
	case len(k) == 1:
		return 0
	}
	return uint16(k[0])<<8 | uint16(k[1])
}

// Spaces returns all declared spaces in the order of their keys. It is for tests.
func Spaces() []Space {
	var all []Space
	for _, s := range spaces {
		if s != nil {
			all = append(all, *s)
		}
	}
	slices.SortFunc(all, CompareSpaces)
	return all
}

// CompareSpaces compares two spaces by the order of their keys.
func CompareSpaces(a, b Space) int { return bytes.Compare(New(a), New(b)) }

func spaceOf(k []byte) *Space { return spaces[index(SpaceID(k))] }

// SpaceOf returns the space of a key.
func SpaceOf(k []byte) (Space, bool) {
	s := spaceOf(k)
	if s == nil {
		return Space{}, false
	}
	return *s, true
}

// Coalesces reports whether a key belongs to a space with Coalesces.
func Coalesces(k string) bool {
	s := spaces[index(SpaceID(k))]
	return s != nil && s.Coalesces
}

// Volatile reports whether a key is in a volatile space.
func Volatile(k []byte) bool {
	s := spaceOf(k)
	return s != nil && s.Volatile
}

// Hot reports whether a key is in a hot space.
func Hot(k []byte) bool {
	s := spaceOf(k)
	return s != nil && s.Hot
}

// Loses reports whether a row can disappear without leaving a deletion in the history.
// A copy of changes must therefore list which of these rows still exist.
func Loses(k []byte) bool {
	s := spaceOf(k)
	return s != nil && (s.Volatile || s.Forgets)
}

// Erases reports whether a key is in a space from which erasures remove keys.
func Erases(k []byte) bool {
	s := spaceOf(k)
	return s != nil && s.Erases
}
