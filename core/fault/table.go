package fault

import "slices"

// Info describes a code to callers.
type Info struct {
	Code Code
	// Status is the HTTP status.
	Status int
	// Also is the alternative HTTP status of the code, or 0: 400 for a parameter, 422 for a place
	// in the body, 412 for a conditional header. Fault.Status selects it.
	Also int
	// Exit is the exit status of the command line.
	Exit int
	// Title is the title of every fault with the code.
	Title string
	// Retryable reports whether repeating the same request may succeed.
	Retryable bool
	// Next tells the caller how to proceed.
	Next string
}

// Exit statuses of the command line; 0 is success.
const (
	ExitFailure  = 1
	ExitUsage    = 2
	ExitNotFound = 3
	ExitDenied   = 4
	ExitConflict = 5
	// ExitUnavailable also covers unknown outcomes. Repeating the request with the same idempotency
	// key is safe.
	ExitUnavailable = 6
	// ExitDamaged means that the node's data must be repaired; restarting it does not help.
	ExitDamaged = 7
)

// table lists all codes, ordered by HTTP status.
var table = []Info{
	{MalformedRequest, 400, 0, ExitUsage, "Malformed request", false, "Correct the places listed in errors and send the request again."},
	{InvalidCursor, 400, 0, ExitUsage, "Invalid cursor", false, "Restart the list without a cursor."},
	{AmbiguousCredentials, 400, 0, ExitUsage, "Ambiguous credentials", false, "Send only one kind of credential."},
	{TenantContextMissing, 400, 0, ExitUsage, "Tenant context missing", false, "Name the organization that the request is for."},
	{IdempotencyInvalid, 400, 0, ExitUsage, "Invalid Idempotency-Key", false, "Use 16 to 255 visible ASCII characters. A UUID works, and is required where the reply contains a secret."},
	{IdempotencyMissing, 400, 0, ExitUsage, "Idempotency-Key missing", false, "Send an Idempotency-Key header with a new UUID."},
	{InvalidToken, 400, 0, ExitDenied, "Invalid token", false, "Request a new message; its link works once and for a limited time."},
	{InvalidID, 400, 422, ExitUsage, "Invalid id", false, "Use the id exactly as returned: a prefix, an underscore and 32 lower-case hex digits."},
	{InvalidIDType, 400, 422, ExitUsage, "Id of another type", false, "Use an id of the type that the field expects."},
	{UnsupportedProtocol, 400, 0, ExitConflict, "Unsupported protocol", false, "Upgrade the cluster that has the older federation protocol."},

	{Unauthenticated, 401, 0, ExitDenied, "Unauthenticated", false, "Send Authorization: Bearer with an active API key or session token."},
	{TokenExpired, 401, 0, ExitDenied, "Token expired", false, "Refresh the session or log in again."},
	{SessionRevoked, 401, 0, ExitDenied, "Session revoked", false, "Log in again."},
	{AccountDisabled, 401, 0, ExitDenied, "Account disabled", false, "Contact a cluster administrator."},
	{MFAInvalid, 401, 0, ExitDenied, "Invalid code", false, "Enter the current code of the authenticator app, or an unused recovery code."},
	{StepUpRequired, 401, 0, ExitDenied, "Recent authentication required", false, "Log in again and repeat the request with the new session."},
	{APIKeyInvalid, 401, 0, ExitDenied, "Invalid API key", false, "Use an active API key; this one is unknown, expired or revoked."},
	{ShareInvalid, 401, 0, ExitDenied, "Invalid share link", false, "Ask the person who sent the share link for a new one."},
	{ShareRevoked, 401, 0, ExitDenied, "Share link revoked", false, "Ask the person who sent the share link for a new one."},
	{ShareConsumed, 401, 0, ExitDenied, "Share link already used", false, "The share link worked only once; ask the person who sent it for a new one."},
	{ShareExpired, 401, 0, ExitDenied, "Share link expired", false, "Ask the person who sent the share link for a new one."},

	{PermissionDenied, 403, 0, ExitDenied, "Permission denied", false, "For a missing level, ask the owner or an administrator of a scope that the object is shared into. For a missing permission, ask a cluster administrator. If denied_by is set, ask the author of that rule."},
	{InsufficientScope, 403, 0, ExitDenied, "Insufficient scope", false, "Use an API key whose permission scopes include this operation."},
	{CSRF, 403, 0, ExitDenied, "Cross-site request rejected", false, "Reload the page and repeat the request from there."},
	{Unverified, 403, 0, ExitDenied, "Verification required", false, "Open the link in the verification message, or request a new message."},
	{RoleHierarchy, 403, 0, ExitDenied, "Role too low", false, "Ask a member with a higher role."},
	{ManagedTuple, 403, 0, ExitDenied, "Managed tuple", false, "Change the membership; its tuple is updated with it."},
	{ImpersonationEnded, 403, 0, ExitDenied, "Impersonation not active", false, "Omit the impersonation to act as yourself, or start a new one."},
	{RollbackDenied, 403, 0, ExitDenied, "Rollback denied", false, "Ask a principal with the admin level on the entity, or the author of the rule in denied_by."},
	{ImportedObject, 403, 0, ExitDenied, "Imported object", false, "Ask the partner to make or allow the change."},
	{SecondPersonRequired, 403, 0, ExitDenied, "Second person required", false, "Ask another principal that has the right to approve."},
	{SecretAccessDenied, 403, 0, ExitDenied, "Secret access denied", false, "Ask a manager of the secret for a reference, and send the scope_id of the reference if it has one."},
	{SecretRefExpired, 403, 0, ExitDenied, "Secret reference expired", false, "Ask a manager of the secret for a new reference, or to extend the secret."},

	{NotFound, 404, 0, ExitNotFound, "Not found", false, "Check the id and your credential: objects that you may not see are reported as not found."},
	{UnknownLink, 404, 0, ExitNotFound, "Unknown link", false, "Ask the partner whether its cluster still has the connector, or pair again."},
	{MethodNotAllowed, 405, 0, ExitUsage, "Method not allowed", false, "Use one of the methods in the Allow header."},
	{NotAcceptable, 406, 0, ExitUsage, "Not acceptable", false, "Accept application/json."},
	{RequestTimeout, 408, 0, ExitUnavailable, "Request timeout", true, "Send the body faster, or send a smaller one."},

	{VersionConflict, 409, 412, ExitConflict, "Version conflict", false, "Read the current version and repeat the change on it."},
	{AlreadyExists, 409, 412, ExitConflict, "Already exists", false, "Choose another name or id, or update the existing one."},
	{AlreadyRegistered, 409, 0, ExitConflict, "Already registered", false, "Names are never reused; register a higher version."},
	{IdempotencyKeyReused, 409, 0, ExitConflict, "Idempotency-Key reused", false, "Use a new key for a new request, or repeat the original request with identical input."},
	{IdempotencyInProgress, 409, 0, ExitConflict, "Request in progress", true, "Wait for the time in Retry-After, then repeat the request with the same key."},
	{InvalidTransition, 409, 0, ExitConflict, "Invalid transition", false, "Check the current state; it does not allow this change."},
	{PreconditionFailed, 409, 0, ExitConflict, "Precondition failed", false, "Do first what the detail asks for."},
	{IsolationViolation, 409, 0, ExitConflict, "Isolation violation", false, "Check the lifecycle of the object first."},
	{PrincipalInactive, 409, 0, ExitConflict, "Principal inactive", false, "Rights can be granted only to active principals; have the principal resumed first."},
	{RegistryFrozen, 409, 0, ExitConflict, "Registry frozen", false, "Unfreeze the registry first."},
	{
		ScopeFrozen, 409, 0, ExitConflict, "Scope frozen", false,
		"Unfreeze the scope or its organization first. An archived scope can't be changed.",
	},
	{LegalHold, 409, 0, ExitConflict, "Legal hold", false, "Release the legal hold first, or wait until the retain_until time of a retained file has passed."},
	{LeaseLost, 409, 0, ExitConflict, "Lease lost", false, "Stop this work; another worker holds the lease now."},
	{RollbackConflict, 409, 0, ExitConflict, "Rollback conflict", false, "Roll back the later change first, or set overwrite."},
	{MergeConflict, 409, 0, ExitConflict, "Merge conflict", false, "Review the conflicts with environment.diff, and set resolve."},
	{RollbackFailed, 409, 0, ExitConflict, "Rollback failed", false, "Choose another entry; this one is not a change that can be rolled back."},
	{ComplianceViolation, 409, 0, ExitConflict, "Compliance violation", false, "Correct what the detail names; the change would violate an invariant of the store."},
	{FeatureLevel, 409, 0, ExitConflict, "Feature level too low", false, "Upgrade every node, then raise the feature level."},
	{OrgSlugConflict, 409, 0, ExitConflict, "Slug in use", false, "Choose another slug."},
	{OrgNotActive, 409, 0, ExitConflict, "Organization not active", false, "Reinstate the organization first."},
	{OrgMismatch, 409, 0, ExitConflict, "Different organizations", false, "Name records of the same organization."},
	{AlreadyTerminal, 409, 0, ExitConflict, "Already in that state", false, "Nothing to do. A revoked organization can't be reinstated."},
	{SoleOwner, 409, 0, ExitConflict, "Sole owner", false, "Add another owner first, or name a successor."},
	{DuplicateMembership, 409, 0, ExitConflict, "Duplicate membership", false, "Update the existing membership."},
	{MembershipNotActive, 409, 0, ExitConflict, "Membership not active", false, "Reinstate the membership first, or add a new one."},
	{FromNotActive, 409, 0, ExitConflict, "Sender not active", false, "Transfer ownership from an active membership."},
	{FromNotOwner, 409, 0, ExitConflict, "Sender not an owner", false, "Only an owner can transfer ownership."},
	{ToNotActive, 409, 0, ExitConflict, "Recipient not active", false, "Transfer ownership to an active membership."},
	{SelfTransfer, 409, 0, ExitConflict, "Transfer to oneself", false, "Name another membership as the recipient."},
	{UseSelfLeave, 409, 0, ExitConflict, "Own membership", false, "Leave with self-leave."},
	{InvitationNotPending, 409, 0, ExitConflict, "Invitation not pending", false, "Ask for a new invitation."},
	{InvitationExpired, 409, 0, ExitConflict, "Invitation expired", false, "Ask for a new invitation."},
	{IdentifierInUse, 409, 0, ExitConflict, "Identifier in use", false, "Use another address, or continue as the user that has this one."},
	{IdentifierBindingRequired, 409, 0, ExitConflict, "Identifier required", false, "Send the identifier that the invitation was addressed to."},
	{IdentifierMismatch, 409, 0, ExitConflict, "Different identifier", false, "Accept with the identifier that the invitation was addressed to."},
	{DuplicateTuple, 409, 0, ExitConflict, "Duplicate tuple", false, "Nothing to do; the tuple already exists."},
	{AgreementChanged, 409, 0, ExitConflict, "Agreement changed", false, "Read the connector again, and approve the current digest if you agree with its terms."},
	{ConnectorInactive, 409, 0, ExitConflict, "Connector not active", false, "Check the state of the connector with weir connector status."},
	{InvitationUsed, 409, 0, ExitConflict, "Invitation already used", false, "Ask for a new invitation; each one works for one partner."},
	{TermsRefused, 409, 0, ExitConflict, "Terms refused", false, "Accept the invitation on the cluster of the other organization, with its terms or narrower ones, or ask for a new one."},
	{ProofInvalid, 409, 0, ExitConflict, "Pairing proof invalid", false, "Ask the partner to send the invitation again, and compare the six words."},
	{Unreachable, 409, 0, ExitUnavailable, "Partner cannot reach this cluster", false, "Open the federation port to the partner, or correct --federation-advertise."},
	{GrowthMismatch, 409, 0, ExitConflict, "Proof from another size", false, "Repeat the request with a proof of growth from the size in seen."},
	{Gap, 409, 0, ExitConflict, "Gap in item numbers", false, "Send the items again from the number in expected."},
	{StaleEpoch, 409, 0, ExitConflict, "Stale epoch", false, "Start an epoch that is higher than the one in epoch."},
	{NotActive, 409, 0, ExitConflict, "Partner not active", false, "Continue the heartbeats, and send data when the partner is active."},
	{Superseded, 409, 0, ExitConflict, "Log key superseded", false, "Ask the partner to compare the six words and to run weir connector repin."},
	{FlowBlocked, 409, 0, ExitConflict, "Blocked by channels", false, "Read the channels of the scope with weir channel get, and bring the object to a scope or a stage that one of them accepts."},
	{StageTransitionDenied, 409, 0, ExitConflict, "Stage transition denied", false, "Move the object to one of the stages in allowed."},
	{DeploymentGateFailed, 409, 0, ExitConflict, "Deployment gate failed", false, "Resolve each item of blocked_by, then start the deployment again."},
	{OffsetMismatch, 409, 0, ExitConflict, "Upload offset differs", false, "Ask for the offset of the upload with HEAD, and continue there."},
	{TargetBusy, 409, 0, ExitConflict, "Target busy", false, "Wait until the running deployment has ended, or cancel it."},

	{Erased, 410, 0, ExitNotFound, "Erased", false, "The content was permanently erased; the reply names the proof of erasure."},
	{StateCompacted, 410, 0, ExitNotFound, "State compacted", false, "This state is no longer stored; only its digest is."},
	{Revoked, 410, 0, ExitConflict, "Connector revoked", false, "Pair again to exchange objects; a revocation is final."},
	{PayloadTooLarge, 413, 0, ExitUsage, "Payload too large", false, "Send less data, or split it."},
	{UnsupportedMediaType, 415, 0, ExitUsage, "Unsupported media type", false, "Send application/json."},
	{RangeNotSatisfiable, 416, 0, ExitUsage, "Range not satisfiable", false, "Ask for a range that begins within the file."},

	{ValidationFailed, 422, 0, ExitUsage, "Validation failed", false, "Correct the places listed in errors."},
	{SecretLeakDetected, 422, 0, ExitUsage, "Secret in the request", false, "Remove the secret or token from the place listed in errors, and store the name of the secret instead."},
	{DigestMismatch, 422, 0, ExitFailure, "Digest mismatch", false, "Compute the digest again, and repeat the upload."},
	{LimitExceeded, 422, 0, ExitUsage, "Limit exceeded", false, "Follow the advice in the detail, which names the limit."},
	{InvalidFormat, 422, 400, ExitUsage, "Invalid format", false, "Correct the places listed in errors."},
	{InvalidRole, 422, 400, ExitUsage, "Invalid role", false, "Use owner, admin, editor, member, viewer or guest."},
	{EmptyRelationSet, 422, 400, ExitUsage, "No relation", false, "Name at least one relation."},
	{OrgSlugFormat, 422, 0, ExitUsage, "Invalid slug", false, "Use 1 to 63 characters: a-z, 0-9 and hyphens, but no hyphen at the start or end."},
	{PastExpiration, 422, 0, ExitUsage, "Expiration in the past", false, "Choose a time in the future."},
	{ShareLifetime, 422, 0, ExitUsage, "Share link lifetime out of range", false, "Choose a lifetime within the limits in the detail."},
	{HookRefused, 422, 0, ExitUsage, "Refused by a plugin", false, "Change the request as the reason describes, or ask a manager of the plugin."},
	{EvaluationLimit, 422, 0, ExitUsage, "Evaluation limit", false, "Reduce the nesting of the relation's rules, or simplify the schema or the data."},
	{PasswordPolicy, 422, 0, ExitUsage, "Password too weak", false, "Choose another password; reasons lists everything that is wrong with this one."},
	{InvitationDamaged, 422, 0, ExitUsage, "Invitation damaged", false, "Ask the partner to send the file again, as an attachment."},
	{StatementInvalid, 422, 0, ExitFailure, "Invalid statement", false, "For a package, check its key and download it again. For a connector, run weir connector doctor on both sides; step names the check that failed."},

	{PreconditionRequired, 428, 0, ExitUsage, "Precondition required", false, "Send If-Match with the version that you read."},
	{RateLimited, 429, 0, ExitUnavailable, "Rate limited", true, "Wait for the time in Retry-After."},
	{
		QuotaExceeded, 429, 0, ExitUnavailable, "Quota exceeded", true,
		"Use less, or ask for a higher quota. A quota with a window resets at its end.",
	},
	{AccountLocked, 429, 0, ExitUnavailable, "Account locked", false, "Try again after the time in Retry-After; each wrong attempt makes the lock longer."},
	{HeaderTooLarge, 431, 0, ExitUsage, "Header too large", false, "Send fewer or shorter headers."},

	{Internal, 500, 0, ExitFailure, "Internal error", false, "Report the request id to the operator."},
	{TraceIntegrity, 500, 0, ExitFailure, "Audit trail integrity failure", false, "The audit trail failed verification. Stop the node and compare it with the others."},
	{BackupDamaged, 500, 0, ExitFailure, "Backup damaged", false, "Create a full backup in this place, which also replaces damaged chunks, or restore another one; weir backup verify checks each backup."},
	{DataDamaged, 503, 0, ExitDamaged, "Data damaged", false, "For a file, upload it again or restore a backup. For a node, keep it stopped and run weir cluster heal --data DIR, which restores the lost data from the other nodes."},
	{ReplicasDisagree, 503, 0, ExitUnavailable, "Replicas disagree", false, "No majority of nodes has the same state, so writes are stopped. Check the logs of all nodes first."},
	{NoLeader, 503, 0, ExitUnavailable, "No leader", true, "Retry shortly on any node; nothing was changed."},
	{NoQuorum, 503, 0, ExitUnavailable, "No quorum", true, "Use another node; this one has no contact with a leader, because most nodes are unreachable or an election is in progress."},
	{ApplyStalled, 503, 0, ExitUnavailable, "Apply stalled", true, "Use another node; this one has stopped applying log entries."},
	{Replaying, 503, 0, ExitUnavailable, "Replaying", true, "Wait until the node has loaded its state, or use another node."},
	{Draining, 503, 0, ExitUnavailable, "Draining", true, "Use another node; nothing was changed."},
	{ClockSkew, 503, 0, ExitUnavailable, "Clock skew", true, "Correct the clock of the leader; nothing was changed."},
	{IndexNotReached, 503, 0, ExitUnavailable, "Index not reached", true, "Retry; the node has not caught up yet."},
	{Maintenance, 503, 0, ExitUnavailable, "Maintenance", true, "Retry after the maintenance."},
	{CircuitOpen, 503, 0, ExitUnavailable, "Circuit breaker open", true, "Retry later; an external service that this request needs fails too often."},
	{HookFailed, 503, 0, ExitUnavailable, "Hook failed", false, "Ask a manager of the plugin to repair it, or to run weir plugin suspend."},
	{DependencyUnavailable, 503, 0, ExitUnavailable, "Dependency unavailable", true, "Retry later; an external service that this request needs is unavailable."},
	{Paused, 503, 0, ExitUnavailable, "Cluster paused", true, "Retry after an administrator has run weir cluster resume."},
	{KeyringUnavailable, 503, 0, ExitUnavailable, "Keyring unavailable", true, "Retry on another node; this one waits for its keyring or for a key management system."},
	{OutcomeUnknown, 504, 0, ExitUnavailable, "Outcome unknown", true, "Repeat the request with the same Idempotency-Key; it takes effect only once."},
	{UpstreamTimeout, 504, 0, ExitUnavailable, "Upstream timeout", true, "Retry later; an external service that this request needs is slow."},
	{HandlerTimeout, 504, 0, ExitUnavailable, "Handler timeout", true, "Retry, or request less at once."},
	{StorageFull, 507, 0, ExitUnavailable, "Storage full", true, "Free disk space on the leader; nothing was changed."},
}

var byCode = func() map[Code]Info {
	m := make(map[Code]Info, len(table))
	for _, i := range table {
		m[i.Code] = i
	}
	return m
}()

// Lookup returns the Info of a code. For an unknown code, which a newer node may send, it returns
// false and the Info of Internal.
func Lookup(c Code) (Info, bool) {
	i, ok := byCode[c]
	if !ok {
		return byCode[Internal], false
	}
	return i, true
}

// All returns the Info of every code, ordered by HTTP status.
func All() []Info { return slices.Clone(table) }

// PolicyWrongPasswords is the member policy of RateLimited for a network that has sent too many wrong passwords.
const PolicyWrongPasswords = "wrong passwords"

// Retryable reports whether a program may repeat the request by itself. It must not after too many wrong passwords, because the
// repeat would count as another attempt of the user.
func (f *Fault) Retryable() bool {
	info, _ := Lookup(f.Code)
	return info.Retryable && !slices.ContainsFunc(f.Members, func(m Member) bool { return m.Name == "policy" && m.Value == PolicyWrongPasswords })
}
