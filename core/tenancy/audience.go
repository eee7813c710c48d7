package tenancy

// Audience names the callers that have access to a public scope without a membership.
type Audience string

const (
	// AllUsers are the active principals of the kind user, with their agents.
	AllUsers Audience = "users"
	// Anyone also includes calls without a credential.
	Anyone Audience = "anyone"
)

// Words returns the name of the audience in reviews and explanations.
func (a Audience) Words() string {
	if a == AllUsers {
		return "all users"
	}
	return string(a)
}

// IsPublic reports whether the public access of the scope is in effect.
func (h *Header) IsPublic() bool { return h.Readers != "" && h.Shares() }
