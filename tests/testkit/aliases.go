package testkit

import (
	"github.com/weir-store/weir/server/seal"
	"github.com/weir-store/weir/server/solo"
)

type (
	// Clock is a clock that tests control.
	Clock = solo.Clock
	// Keyring is the keyring of every Solo.
	Keyring = solo.Keyring
	// Random is a seeded source of random bytes.
	Random = solo.Random
	// Seeds implements witness.Seeds without a secret.
	Seeds = solo.Seeds
)

// Server is the server ID of a Solo.
const Server = solo.Server

// Start is the initial time of a Solo's clock.
var Start = solo.Start

// NewRandom returns a source with a seed.
func NewRandom(seed uint64) *Random { return solo.NewRandom(seed) }

// EpochKey returns the key that Keyring has for an epoch.
func EpochKey(number uint64) *seal.EpochKey { return solo.EpochKey(number) }
