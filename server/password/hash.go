// Package password checks new passwords against a policy, and hashes passwords with Argon2id.
// It bounds the memory of all hashes that are computed at the same time.
package password

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"

	"golang.org/x/crypto/argon2"
	"golang.org/x/text/unicode/norm"

	"github.com/weir-store/weir/core/fault"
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

// Hasher implements auth.Passwords and mfa.CodeVerifier.
type Hasher struct {
	Policy
	cost  Cost
	slots chan struct{}
	// admitted has the calls that wait or compute a hash.
	admitted chan struct{}
	// unusable is a hash that no password matches, for users without a password.
	unusable string
}

// New returns a Hasher.
func New(cost Cost, policy Policy) *Hasher {
	slots := max(1, min(runtime.GOMAXPROCS(0), budget/int(cost.Memory)))
	h := &Hasher{Policy: policy, cost: cost, slots: make(chan struct{}, slots), admitted: make(chan struct{}, slots*(1+queue))}
	h.unusable = cost.phc(make([]byte, saltSize), make([]byte, hashSize))
	return h
}

// Hash returns the stored form of a password: $argon2id$v=19$m=...,t=...,p=...$salt$hash.
// Keyboards differ in how they compose accents, so the hash is computed from the composed form.
func (h *Hasher) Hash(ctx context.Context, password string) (string, error) {
	salt := make([]byte, saltSize)
	_, _ = rand.Read(salt) // never fails: see crypto/rand
	sum, err := h.sum(ctx, h.cost, norm.NFC.String(password), salt, hashSize)
	if err != nil {
		return "", err
	}
	return h.cost.phc(salt, sum), nil
}

// Matches reports whether a password has a hash, and whether the hash is outdated: it has
// another cost, or an earlier release computed it of the password as typed and not of the
// composed form. The time depends on the cost and the password only. An empty hash matches
// nothing and takes as long.
func (h *Hasher) Matches(ctx context.Context, hash, password string) (ok, outdated bool, err error) {
	missing := hash == ""
	if missing {
		hash = h.unusable
	}
	cost, salt, want, err := parse(hash)
	if err != nil {
		return false, false, err
	}
	composed := norm.NFC.String(password)
	for _, form := range slices.Compact([]string{password, composed}) {
		sum, err := h.sum(ctx, cost, form, salt, uint32(len(want)))
		if err != nil {
			return false, false, err
		}
		if subtle.ConstantTimeCompare(sum, want) == 1 && !missing {
			ok, outdated = true, cost != h.cost || form != composed
		}
	}
	return ok, outdated, nil
}

// sum computes a hash. It waits for memory, unless too many calls wait already.
func (h *Hasher) sum(ctx context.Context, c Cost, password string, salt []byte, size uint32) ([]byte, error) {
	select {
	case h.admitted <- struct{}{}:
		defer func() { <-h.admitted }()
	default:
		return nil, busy()
	}
	select {
	case h.slots <- struct{}{}:
	case <-ctx.Done():
		return nil, busy().Wrap(ctx.Err())
	}
	defer func() { <-h.slots }()
	return argon2.IDKey([]byte(password), salt, c.Passes, c.Memory, c.Lanes, size), nil
}

func busy() *fault.Fault {
	return fault.New(fault.RateLimited, "too many passwords are being checked; try again shortly").With("retry_after", int64(5))
}

var encoding = base64.RawStdEncoding

func (c Cost) phc(salt, sum []byte) string {
	return fmt.Sprintf("$argon2id$v=%d$m=%d,t=%d,p=%d$%s$%s", argon2.Version, c.Memory, c.Passes, c.Lanes, encoding.EncodeToString(salt), encoding.EncodeToString(sum))
}

// parse parses the result of phc. Its errors do not quote it.
func parse(hash string) (c Cost, salt, sum []byte, err error) {
	bad := errors.New("password: unknown hash format")
	parts := strings.Split(hash, "$")
	var version int
	if len(parts) != 6 || parts[0] != "" || parts[1] != "argon2id" {
		return c, nil, nil, bad
	}
	if _, err := fmt.Sscanf(parts[2], "v=%d", &version); err != nil || version != argon2.Version {
		return c, nil, nil, bad
	}
	if _, err := fmt.Sscanf(parts[3], "m=%d,t=%d,p=%d", &c.Memory, &c.Passes, &c.Lanes); err != nil {
		return c, nil, nil, bad
	}
	salt, err1 := encoding.DecodeString(parts[4])
	sum, err2 := encoding.DecodeString(parts[5])
	if err1 != nil || err2 != nil || len(sum) < 16 || c.Passes == 0 || c.Lanes == 0 || c.Memory > budget {
		return c, nil, nil, bad
	}
	return c, salt, sum, nil
}
