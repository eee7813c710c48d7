package fault

// Code identifies a kind of fault by a stable name in kebab case. A code is never renamed, and its
// meaning never changes.
type Code string

// Codes for malformed or incomplete requests.
const (
	MalformedRequest      Code = "malformed-request"
	InvalidCursor         Code = "invalid-cursor"
	AmbiguousCredentials  Code = "ambiguous-credentials"
	TenantContextMissing  Code = "tenant-context-missing"
	IdempotencyInvalid    Code = "idempotency-key-invalid"
	IdempotencyMissing    Code = "idempotency-key-missing"
	IdempotencyKeyReused  Code = "idempotency-key-reused"
	IdempotencyInProgress Code = "idempotency-in-progress"
	InvalidID             Code = "invalid-id"
	InvalidIDType         Code = "invalid-id-type"
	InvalidFormat         Code = "invalid-format"
	InvalidRole           Code = "invalid-role"
	EmptyRelationSet      Code = "empty-relation-set"
	ValidationFailed      Code = "validation-failed"
	LimitExceeded         Code = "limit-exceeded"
	MethodNotAllowed      Code = "method-not-allowed"
	NotAcceptable         Code = "not-acceptable"
	UnsupportedMediaType  Code = "unsupported-media-type"
	RequestTimeout        Code = "request-timeout"
	DigestMismatch        Code = "digest-mismatch"
	RangeNotSatisfiable   Code = "range-not-satisfiable"
	OffsetMismatch        Code = "offset-mismatch"
	PayloadTooLarge       Code = "payload-too-large"
	HeaderTooLarge        Code = "header-too-large"
	PreconditionRequired  Code = "precondition-required"
)

// Codes for authentication and authorization.
const (
	Unauthenticated   Code = "unauthenticated"
	TokenExpired      Code = "token-expired"
	SessionRevoked    Code = "session-revoked"
	APIKeyInvalid     Code = "api-key-invalid"
	AccountLocked     Code = "account-locked"
	AccountDisabled   Code = "account-disabled"
	Unverified        Code = "verification-required"
	InvalidToken      Code = "invalid-token"
	MFAInvalid        Code = "mfa-invalid"
	StepUpRequired    Code = "step-up-required"
	PasswordPolicy    Code = "password-policy"
	CSRF              Code = "csrf"
	InsufficientScope Code = "insufficient-scope"
	PermissionDenied  Code = "permission-denied"
	RoleHierarchy     Code = "role-hierarchy"
	ManagedTuple      Code = "managed-tuple"
	RollbackDenied    Code = "rollback-denied"
	// ImpersonationEnded rejects requests under an impersonation that is not active.
	ImpersonationEnded Code = "impersonation-ended"
	ShareInvalid       Code = "share-invalid"
	ShareRevoked       Code = "share-revoked"
	ShareConsumed      Code = "share-consumed"
	ShareExpired       Code = "share-expired"
)

// Codes for requests that conflict with the current state.
const (
	NotFound            Code = "not-found"
	Erased              Code = "erased"
	StateCompacted      Code = "state-compacted"
	VersionConflict     Code = "version-conflict"
	AlreadyExists       Code = "already-exists"
	AlreadyRegistered   Code = "already-registered"
	InvalidTransition   Code = "invalid-transition"
	PreconditionFailed  Code = "precondition-failed"
	IsolationViolation  Code = "isolation-violation"
	PrincipalInactive   Code = "principal-inactive"
	RegistryFrozen      Code = "registry-frozen"
	ScopeFrozen         Code = "scope-frozen"
	LegalHold           Code = "legal-hold"
	LeaseLost           Code = "lease-lost"
	RollbackConflict    Code = "rollback-conflict"
	MergeConflict       Code = "merge-conflict"
	RollbackFailed      Code = "rollback-failed"
	ComplianceViolation Code = "compliance-violation"
	FeatureLevel        Code = "feature-level"
)

// Codes for organizations, memberships, invitations, tuples and share links.
const (
	OrgSlugFormat             Code = "org-slug-format"
	OrgSlugConflict           Code = "org-slug-conflict"
	OrgNotActive              Code = "org-not-active"
	OrgMismatch               Code = "org-mismatch"
	AlreadyTerminal           Code = "already-terminal"
	SoleOwner                 Code = "sole-owner"
	DuplicateMembership       Code = "duplicate-membership"
	MembershipNotActive       Code = "membership-not-active"
	FromNotActive             Code = "from-not-active"
	FromNotOwner              Code = "from-not-owner"
	ToNotActive               Code = "to-not-active"
	SelfTransfer              Code = "self-transfer"
	UseSelfLeave              Code = "use-self-leave"
	InvitationNotPending      Code = "invitation-not-pending"
	InvitationExpired         Code = "invitation-expired"
	IdentifierInUse           Code = "identifier-in-use"
	IdentifierBindingRequired Code = "identifier-binding-required"
	IdentifierMismatch        Code = "identifier-mismatch"
	DuplicateTuple            Code = "duplicate-tuple"
	EvaluationLimit           Code = "evaluation-limit"
	PastExpiration            Code = "past-expiration"
	ShareLifetime             Code = "share-lifetime"
)

// Codes for connectors. Those from GrowthMismatch on occur only between clusters.
const (
	ImportedObject       Code = "imported-object"
	SecondPersonRequired Code = "second-person-required"
	AgreementChanged     Code = "agreement-changed"
	ConnectorInactive    Code = "connector-inactive"
	InvitationUsed       Code = "invitation-used"
	InvitationDamaged    Code = "invitation-damaged"
	TermsRefused         Code = "terms-refused"
	ProofInvalid         Code = "proof-invalid"
	Unreachable          Code = "unreachable"
	UnsupportedProtocol  Code = "unsupported-protocol"
	StatementInvalid     Code = "statement-invalid"
	UnknownLink          Code = "unknown-link"
	GrowthMismatch       Code = "growth-mismatch"
	Gap                  Code = "gap"
	StaleEpoch           Code = "stale-epoch"
	NotActive            Code = "not-active"
	Revoked              Code = "revoked"
	Superseded           Code = "superseded"
	Paused               Code = "paused"
)

// Codes for pipelines, channels and deployments.
const (
	FlowBlocked           Code = "flow-blocked"
	StageTransitionDenied Code = "stage-transition-denied"
	DeploymentGateFailed  Code = "deployment-gate-failed"
	TargetBusy            Code = "target-busy"
)

// Codes for the hooks of plugins.
const (
	HookRefused Code = "hook-refused"
	HookFailed  Code = "hook-failed"
)

// Codes for secrets.
const (
	SecretAccessDenied Code = "secret-access-denied"
	SecretRefExpired   Code = "secret-ref-expired"
	SecretLeakDetected Code = "secret-leak-detected"
)

// Codes for limits, cluster health and internal errors.
const (
	RateLimited           Code = "rate-limited"
	QuotaExceeded         Code = "quota-exceeded"
	Internal              Code = "internal"
	TraceIntegrity        Code = "trace-integrity"
	NoLeader              Code = "no-leader"
	NoQuorum              Code = "no-quorum"
	ApplyStalled          Code = "apply-stalled"
	Draining              Code = "draining"
	Replaying             Code = "replaying"
	ClockSkew             Code = "clock-skew"
	IndexNotReached       Code = "index-not-reached"
	Maintenance           Code = "maintenance"
	CircuitOpen           Code = "circuit-open"
	DependencyUnavailable Code = "dependency-unavailable"
	KeyringUnavailable    Code = "keyring-unavailable"
	OutcomeUnknown        Code = "outcome-unknown"
	UpstreamTimeout       Code = "upstream-timeout"
	HandlerTimeout        Code = "handler-timeout"
	StorageFull           Code = "storage-full"
	DataDamaged           Code = "data-damaged"
	BackupDamaged         Code = "backup-damaged"
	ReplicasDisagree      Code = "replicas-disagree"
)
