package op

// Registered is PermissionInfo.
//
// Deprecated: use PermissionInfo.
type Registered = PermissionInfo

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
