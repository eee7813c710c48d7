package testkit

import (
	"github.com/weir-store/weir/server/solo"
	"github.com/weir-store/weir/tests/authenticator"
)

// Authenticator returns a security key that works with a Solo.
func Authenticator() *authenticator.Authenticator { return authenticator.New(solo.Site, solo.Origin) }
