package oidc

import (
	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/auth/demand"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// FailsLoginPolicy reports whether a password or a linked account is enough for a user to log in, although an organization requires a
// second factor. API keys are included, because a session can create them. This package is the lowest that knows all ways to log in.
func FailsLoginPolicy(v state.View, org, user urn.ID, at state.Time) bool {
	if !demand.InForce(v, org, at) {
		return false
	}
	password, factor := auth.LoginMethods(v, user)
	_, hasLink := state.First(linksOf(v, user))
	return (password || hasLink) && !factor
}
