package client

import (
	"cmp"
	"net/netip"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// derive returns a client that shares the connections of c and has other defaults for its calls.
func (c *Client) derive(change func(d *op.Call)) *Client {
	d := *c
	change(&d.defaults)
	return &d
}

// deriveCaller is like derive, for another caller. After a restore, each caller must get its own refusal.
func (c *Client) deriveCaller(change func(d *op.Call)) *Client {
	d := c.derive(change)
	d.ownIncarnation = new(atomic.Pointer[string])
	return d
}

// deriveValid is like derive, but all calls fail with the given problem unless ok is true. So a zero
// value does not silently remove a condition.
func (c *Client) deriveValid(ok bool, problem string, change func(d *op.Call)) *Client {
	d := c.derive(change)
	if !ok && d.invalid == "" {
		d.invalid = problem
	}
	return d
}

// WithToken returns a client with another token that shares the connections.
func (c *Client) WithToken(token string) *Client {
	return c.deriveCaller(func(d *op.Call) { d.Token, d.ActAs = token, "" })
}

// ActingAs returns a client that acts for a user and shares the connections. Its token must belong to
// a host. With an empty ID, calls have the rights of the host itself, so check IDs that come from
// outside.
func (c *Client) ActingAs(id urn.ID) *Client {
	return c.deriveCaller(func(d *op.Call) { d.ActAs = id })
}

// Under returns a client that calls under an impersonation and shares the connections. Calls have
// the permissions that both the impersonated user and the caller have. The token must be the one
// that started the impersonation.
func (c *Client) Under(impersonation urn.ID) *Client {
	return c.deriveCaller(func(d *op.Call) { d.Impersonation = impersonation })
}

// InOrg returns a client whose calls are about one organization and shares the connections: they see
// only its objects, and new ones belong to it. op.Personal stands for objects without an
// organization.
func (c *Client) InOrg(org urn.ID) *Client {
	return c.derive(func(d *op.Call) { d.Trace.OrgID = org })
}

// InBranch returns a client whose calls are in a branch and shares the connections: they change outside objects as drafts, and read
// these in place of their originals. All its calls fail unless the ID belongs to a branch, since they would change live data.
func (c *Client) InBranch(branch urn.ID) *Client {
	isBranch := urn.IsValid(branch, urn.PrefixEnvironment) && branch.IsBranch()
	return c.deriveValid(isBranch, notBranch(branch), func(d *op.Call) { d.Trace.EnvironmentID = branch })
}

// notBranch returns the reason for which InBranch refuses an ID. It omits the ID, which may be a misplaced secret.
func notBranch(id urn.ID) string {
	switch {
	case id == "":
		return "InBranch needs the ID of a branch; the given one is empty"
	case urn.IsValid(id, urn.PrefixEnvironment):
		return "InBranch needs the ID of a branch; the given one belongs to a plain environment, whose calls change live data; create one with branch: true"
	}
	return "InBranch needs the ID of a branch, not a name or another ID; environment.list has it"
}

// At returns a client that reads the state at an earlier time, with current permissions:
//
//	lastWeek, err := objects.Get.Call(ctx, c.At(time.Now().AddDate(0, 0, -7)), in)
//
// Commands fail, because the past cannot be changed.
func (c *Client) At(t time.Time) *Client {
	return c.deriveValid(!t.IsZero(), "At needs a time; the given one is zero", func(d *op.Call) { d.At = t.UTC().Format(time.RFC3339Nano) })
}

// AtRevision returns a client that reads the state at an earlier revision, like At.
func (c *Client) AtRevision(revision uint64) *Client {
	return c.deriveValid(revision > 0, "AtRevision needs a revision of at least 1", func(d *op.Call) { d.At = strconv.FormatUint(revision, 10) })
}

// IfMatch returns a client whose commands succeed only if the target still has the given version:
//
//	_, err := objects.Update.Call(ctx, c.IfMatch(note.Version), in)
//	if fault.Is(err, fault.VersionConflict) { // read it again
//
// Operations without versions reject the condition.
func (c *Client) IfMatch(version uint64) *Client {
	return c.deriveValid(version > 0, "IfMatch needs the version that you read, which is at least 1; MustNotExist only creates", func(d *op.Call) { d.IfMatch = version })
}

// MustNotExist returns a client whose commands create their target and never change an existing one.
func (c *Client) MustNotExist() *Client {
	return c.derive(func(d *op.Call) { d.IfMatch = op.MustNotExist })
}

// WithIdempotencyKey returns a client for one command, which takes effect once however often it is
// called with this key within 24 hours, also by another process. The key has 16 to 255 visible ASCII
// characters, and at least 32 if the output contains a secret. Without a key, each call gets a random
// one for its own retries.
func (c *Client) WithIdempotencyKey(key string) *Client {
	return c.deriveValid(key != "", "WithIdempotencyKey needs a key; the given one is empty", func(d *op.Call) { d.IdempotencyKey = key })
}

// CausedBy returns a client whose calls name an audit entry as their cause. A cascading rollback of
// that entry includes their changes.
func (c *Client) CausedBy(entry urn.ID) *Client {
	return c.deriveValid(entry != "", "CausedBy needs the id of an audit entry; the given one is empty", func(d *op.Call) { d.Trace.ParentID = entry })
}

// WithoutLimitWaits returns a client whose calls return a fault with the status 429 at once, with its retry_after. A server
// needs this, so that the rate limit of one user holds none of its requests open. Other failures are retried as usual.
func (c *Client) WithoutLimitWaits() *Client {
	d := *c
	d.returnsLimits = true
	return &d
}

// ForwardedFor returns a client that calls for a visitor at an address. A node that has the program in --trusted-proxies
// counts wrong passwords and calls without a credential for this address.
func (c *Client) ForwardedFor(visitor netip.Addr) *Client {
	d := c.deriveValid(visitor.IsValid(), "ForwardedFor needs an IP address; the given one is zero", func(*op.Call) {})
	d.forwardedFor = visitor.Unmap().WithZone("").String()
	return d
}

// complete returns the call with the defaults of the client for everything that it does not set.
func (c *Client) complete(call *op.Call) (*op.Call, *fault.Fault) {
	if c.invalid != "" {
		return nil, fault.New(fault.MalformedRequest, "%s", c.invalid)
	}
	full, d := *call, &c.defaults
	if own := call.Trace.EnvironmentID; own != "" && d.Trace.EnvironmentID != "" && own != d.Trace.EnvironmentID {
		return nil, fault.New(fault.MalformedRequest, "the call names another environment than the branch of its client; use a client without InBranch")
	}
	full.Token = cmp.Or(call.Token, d.Token)
	full.ActAs = cmp.Or(call.ActAs, d.ActAs)
	full.Impersonation = cmp.Or(call.Impersonation, d.Impersonation)
	full.At = cmp.Or(call.At, d.At)
	full.IfMatch = cmp.Or(call.IfMatch, d.IfMatch)
	full.IdempotencyKey = cmp.Or(call.IdempotencyKey, d.IdempotencyKey)
	full.Trace = op.Trace{
		ScopeID:       cmp.Or(call.Trace.ScopeID, d.Trace.ScopeID),
		EnvironmentID: cmp.Or(call.Trace.EnvironmentID, d.Trace.EnvironmentID),
		ParentID:      cmp.Or(call.Trace.ParentID, d.Trace.ParentID),
		Client:        cmp.Or(call.Trace.Client, d.Trace.Client),
		OrgID:         cmp.Or(call.Trace.OrgID, d.Trace.OrgID),
	}
	return &full, nil
}
