package op

// Appender is JSONAppender.
//
// Deprecated: use JSONAppender.
type Appender = JSONAppender

// Doer is Actor.
//
// Deprecated: use Actor.
type Doer = Actor

// Gaze is ObjectQuery.
//
// Deprecated: use ObjectQuery.
type Gaze = ObjectQuery

// Known is EntityState.
//
// Deprecated: use EntityState.
type Known = EntityState

// Lookup is IndexReader.
//
// Deprecated: use IndexReader.
type Lookup = IndexReader

// Missed is WrongSecret.
//
// Deprecated: use WrongSecret.
type Missed = WrongSecret //nolint:errname // the released name

// Moot is NothingToRevert.
//
// Deprecated: use NothingToRevert.
type Moot = NothingToRevert //nolint:errname // the released name

// Posting is PostingList.
//
// Deprecated: use PostingList.
type Posting = PostingList

// Postings is AuditIndex.
//
// Deprecated: use AuditIndex.
type Postings = AuditIndex

// Refused is AccessDenied.
//
// Deprecated: use AccessDenied.
type Refused = AccessDenied //nolint:errname // the released name

// Registered is PermissionInfo.
//
// Deprecated: use PermissionInfo.
type Registered = PermissionInfo

// Seals is Sealer.
//
// Deprecated: use Sealer.
type Seals = Sealer

// Sight is Authorizer.
//
// Deprecated: use Authorizer.
type Sight = Authorizer

// Walk is ObjectIterator.
//
// Deprecated: use ObjectIterator.
type Walk = ObjectIterator

// Former names of constants.
//
// Deprecated: use the new names.
const (
	Absent    = MustNotExist
	ByNothing = ByOpenAccess
	ByBeing   = ByAnyPrincipal
)

// Flaw is the reason for which a credential or an assertion is rejected; see package mfa.
//
// Deprecated: use mfa.Flaw.
type Flaw string

// Reasons for which credentials and assertions are rejected.
//
// Deprecated: use the constants of package mfa.
const (
	FlawForm         Flaw = "form"
	FlawOrigin       Flaw = "origin"
	FlawSite         Flaw = "site"
	FlawVerification Flaw = "verification"
	FlawSignature    Flaw = "signature"
)
