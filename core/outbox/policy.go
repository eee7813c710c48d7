package outbox

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"strings"
	"time"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Policy defines how the rows of a kind are retried. Pauses and attempts affect how the log is applied, so they can
// change only with the feature level.
type Policy struct {
	Kind string
	// The pause after a failure grows by Factor, from First to Longest.
	First, Longest time.Duration
	Factor         int
	// Attempts is the number of attempts after which a row is dead; 0 if only its expiry ends them.
	Attempts int
	// Period extends the attempts until the row has this age, from feature.RetryPeriods on.
	Period time.Duration
	// Concurrency and PerDestination limit the attempts that run at the same time.
	Concurrency, PerDestination int
}

// The kinds of rows.
const (
	Mail    = "mail"
	Webhook = "webhook"
)

var policies = []Policy{
	// Security mail leaves in order, because only the newest link that an address received is valid.
	{Kind: Mail, First: 5 * time.Second, Factor: 2, Longest: 10 * time.Minute, Concurrency: 4, PerDestination: 1},
	{Kind: Webhook, First: 10 * time.Second, Factor: 4, Longest: 6 * time.Hour, Attempts: 8, Period: 72 * time.Hour, Concurrency: 64, PerDestination: 4},
}

// Policies returns the policies of all kinds.
func Policies() []Policy { return slices.Clone(policies) }

// PolicyOf returns the policy of a kind. It panics if there is no such kind.
func PolicyOf(kind string) Policy {
	return policies[slices.IndexFunc(policies, func(p Policy) bool { return p.Kind == kind })]
}

// IsBulk reports whether the Destination of a Queue is for notifications and digests.
func IsBulk(destination string) bool { return strings.HasSuffix(destination, bulkSuffix) }

// Limit returns the number of attempts that can run at the same time for the Destination of a Queue.
func (p Policy) Limit(destination string) int {
	if IsBulk(destination) {
		return p.Concurrency
	}
	return p.PerDestination
}

// Pause returns the pause after a failed attempt; the first attempt is 1. It varies by up to 10 % in both directions, so
// that rows that failed together are not retried together.
func (p Policy) Pause(id urn.ID, attempt int) time.Duration {
	pause := p.First
	for n := 1; n < attempt && pause < p.Longest; n++ {
		pause = min(pause*time.Duration(p.Factor), p.Longest)
	}
	sum := sha256.Sum256(binary.BigEndian.AppendUint64([]byte(id), uint64(attempt)))
	permille := 900 + int64(binary.BigEndian.Uint32(sum[:])%201)
	return time.Duration(int64(pause) / 1000 * permille)
}

func later(t state.Time, d time.Duration) state.Time { return t + state.Time(d.Microseconds()) }
