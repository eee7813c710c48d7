// Package password checks new passwords against a policy, hashes passwords with Argon2id, and checks them against its own and
// imported hashes. It bounds the memory of all hashes that are computed at the same time.
package password

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"time"

	"golang.org/x/crypto/argon2"
	"golang.org/x/sync/semaphore"
	"golang.org/x/text/unicode/norm"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/server/password/attempt"
	"github.com/weir-store/weir/server/password/hashes"
)

// Cost has the parameters of Argon2id: memory in KiB, passes and lanes.
type Cost struct {
	Memory, Passes uint32
	Lanes          uint8
}

// DefaultCost takes about 0.1 s.
var DefaultCost = Cost{Memory: 64 << 10, Passes: 3, Lanes: 2}

const (
	saltSize = 16
	hashSize = 32
	// budget bounds the memory of all hashes that are computed at the same time, in KiB.
	budget = 512 << 10
	// queue is how many calls may wait for each one that computes a hash. Further ones would
	// time out before their turn.
	queue = 100
)

// Hasher implements auth.Passwords, account.Passwords and mfa.CodeVerifier.
type Hasher struct {
	Policy
	cost  Cost
	slots chan struct{}
	// memory is the part of the budget that is in use. A hash of another system can need more than the share of its slot.
	memory *semaphore.Weighted
	// admitted has the calls that wait or compute a hash.
	admitted chan struct{}
	delay    delay
}

// New returns a Hasher.
func New(cost Cost, policy Policy) *Hasher {
	slots := max(1, min(runtime.GOMAXPROCS(0), budget/int(cost.Memory)))
	return &Hasher{
		Policy: policy, cost: cost, slots: make(chan struct{}, slots), memory: semaphore.NewWeighted(budget), admitted: make(chan struct{}, slots*(1+queue)),
	}
}

// Hash returns the stored form of a password: $argon2id$v=19$m=...,t=...,p=...$salt$hash.
// Keyboards differ in how they compose accents, so the hash is computed from the composed form.
func (h *Hasher) Hash(ctx context.Context, password string) (string, error) {
	salt := make([]byte, saltSize)
	_, _ = rand.Read(salt) // never fails: see crypto/rand
	var sum []byte
	err := h.compute(ctx, h.cost.Memory, func() { sum = h.cost.sum(norm.NFC.String(password), salt) })
	if err != nil {
		return "", err
	}
	return h.cost.prefix() + encoding.EncodeToString(salt) + "$" + encoding.EncodeToString(sum), nil
}

// CheckHash returns the reason why Matches does not accept a hash.
func (*Hasher) CheckHash(hash string) error {
	_, err := hashes.Parse(hash)
	return err
}

// Matches reports whether a password has a hash, and whether the hash is outdated: it has another algorithm or cost, or it was
// computed of the password as typed and not of the composed form. An empty hash matches nothing. The attempt of the context gets
// the delay with which the time of a refusal does not depend on the hash.
func (h *Hasher) Matches(ctx context.Context, hash, password string) (ok, outdated bool, err error) {
	parsed := h.unusable()
	if hash != "" {
		if parsed, err = hashes.Parse(hash); err != nil {
			return false, false, fmt.Errorf("password: the stored hash %w", err)
		}
	}
	foreign := hash != "" && !strings.HasPrefix(hash, h.cost.prefix())
	composed := norm.NFC.String(password)
	current := attempt.Of(ctx)
	// Both forms use one slot, so that a full queue cannot end a check that is half done.
	err = h.compute(ctx, max(parsed.Memory, h.cost.Memory), func() {
		current.Begin()
		var wait time.Duration
		for _, form := range slices.Compact([]string{password, composed}) {
			var took time.Duration
			ok, took = h.check(parsed, form, foreign)
			wait += h.delay.after(took)
			if ok {
				outdated = foreign || form != composed
				break
			}
		}
		current.SetResult(attempt.Result{Wrong: !ok, Delay: wait})
	})
	return ok, outdated, err
}

// check checks one form of a password, and returns the time that a foreign hash has taken. A wrong password always costs one hash
// of the node's own.
func (h *Hasher) check(hash hashes.Hash, password string, foreign bool) (ok bool, took time.Duration) {
	if !foreign {
		return hash.Matches(password), 0
	}
	start := time.Now()
	ok = hash.Matches(password)
	took = time.Since(start)
	h.delay.observe(took, time.Now())
	if !ok {
		h.unusable().Matches(password)
	}
	return ok, took
}

// unusable returns a hash with the node's cost that no password matches.
func (h *Hasher) unusable() hashes.Hash {
	return hashes.Hash{Memory: h.cost.Memory, Matches: func(password string) bool {
		h.cost.sum(password, make([]byte, saltSize))
		return false
	}}
}

// compute runs a function that needs memory, in KiB. It waits for a slot and for the memory, unless too many calls wait already.
func (h *Hasher) compute(ctx context.Context, memory uint32, fn func()) error {
	select {
	case h.admitted <- struct{}{}:
		defer func() { <-h.admitted }()
	default:
		return busy()
	}
	select {
	case h.slots <- struct{}{}:
	case <-ctx.Done():
		return busy().Wrap(ctx.Err())
	}
	defer func() { <-h.slots }()
	if err := h.memory.Acquire(ctx, int64(memory)); err != nil {
		return busy().Wrap(err)
	}
	defer h.memory.Release(int64(memory))
	fn()
	return nil
}

func busy() *fault.Fault {
	return fault.New(fault.RateLimited, "too many passwords are being checked; try again shortly").With("retry_after", int64(5))
}

var encoding = base64.RawStdEncoding

// prefix returns the beginning of all hashes with this cost.
func (c Cost) prefix() string {
	return fmt.Sprintf("$argon2id$v=%d$m=%d,t=%d,p=%d$", argon2.Version, c.Memory, c.Passes, c.Lanes)
}

func (c Cost) sum(password string, salt []byte) []byte {
	return argon2.IDKey([]byte(password), salt, c.Passes, c.Memory, c.Lanes, hashSize)
}
