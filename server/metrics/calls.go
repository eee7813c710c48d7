package metrics

import (
	"bytes"
	"context"
	"slices"
	"sync/atomic"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/quota"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/tenancy/billing"
)

// Calls runs the calls of clients and counts their outcomes.
type Calls struct {
	runner   op.Runner
	running  atomic.Int64
	outcomes [outcomes]atomic.Uint64
	// replayed counts commands that returned a stored result.
	replayed atomic.Uint64
	// exceeded counts commands that a quota rejected, and warned those that passed beyond one,
	// in the order of quotas.
	exceeded, warned [len(quotas)]atomic.Uint64
	// usage counts the events of usage.record, in the order of usageResults.
	usage [len(usageResults)]atomic.Uint64
	// resolves counts calls of secret.resolve, in the order of resolveOutcomes.
	resolves [len(resolveOutcomes)]atomic.Uint64
	// moved and unmoved count the calls of pipeline.move that succeeded and failed.
	moved, unmoved atomic.Uint64
	// environments counts the successful calls of environmentCommands.
	environments [len(environmentCommands)]atomic.Uint64
	// settings counts the successful calls of settingOperations.
	settings [len(settingOperations)]atomic.Uint64
}

// CountCalls returns a runner that counts the calls of another one.
func CountCalls(runner op.Runner) *Calls { return &Calls{runner: runner} }

// Running returns the number of calls that have not returned.
func (c *Calls) Running() int64 { return c.running.Load() }

// The outcomes that are counted separately.
const (
	succeeded           = iota
	failed              // for any other reason
	unauthenticated     // the credentials are invalid
	denied              // permission denied
	rateLimited         // a rate limit is exceeded
	idempotencyConflict // the idempotency key was used for another command
	lockedOut           // too many wrong passwords
	flowBlocked         // no channel accepts a share
	outcomes
)

// quotas are the metrics of the quotas that are counted.
var quotas = [...]string{quota.Members, quota.Invitations, quota.Keys, quota.Objects, quota.StoredObjects, quota.StoredBytes, application}

// application stands for all metrics of applications, whose names are private and unbounded.
const application = "application"

// usageResults are the values of the label result of weir_usage_events_total.
var usageResults = [...]string{billing.Recorded, billing.Duplicate, billing.Failed}

// environmentCommands are the values of the label operation of weir_environment_commands_total.
var environmentCommands = [...]string{"environment.create", "environment.restore", "environment.promote", "environment.merge", "environment.discard"}

// settingOperations are the values of the label operation of weir_setting_calls_total.
var settingOperations = [...]string{"setting.set", "setting.delete", "flag.evaluate"}

// resolveOutcomes are the values of the label outcome of secret_resolves_total.
var resolveOutcomes = [...]string{"ok", "denied", "expired", "unavailable", "failed"}

func resolveOutcomeOf(err error) string {
	switch {
	case err == nil:
		return "ok"
	case fault.Is(err, fault.SecretAccessDenied), outcomeOf(err) == denied:
		return "denied"
	case fault.Is(err, fault.SecretRefExpired):
		return "expired"
	case fault.Is(err, fault.DependencyUnavailable):
		return "unavailable"
	}
	return "failed"
}

// Run implements op.Runner.
func (c *Calls) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	c.running.Add(1)
	defer c.running.Add(-1)
	reply, err := c.runner.Run(ctx, call)
	c.outcomes[outcomeOf(err)].Add(1)
	if call.Op == secrets.Resolve.Name {
		c.resolves[slices.Index(resolveOutcomes[:], resolveOutcomeOf(err))].Add(1)
	}
	if i := slices.Index(environmentCommands[:], call.Op); i >= 0 && err == nil && !reply.Replayed {
		c.environments[i].Add(1)
	}
	if i := slices.Index(settingOperations[:], call.Op); i >= 0 && err == nil && !reply.Replayed {
		c.settings[i].Add(1)
	}
	if call.Op == flow.Move.Name && err != nil {
		c.unmoved.Add(1)
	} else if call.Op == flow.Move.Name && !reply.Replayed {
		c.moved.Add(1)
	}
	if err == nil && reply.Replayed {
		c.replayed.Add(1)
	}
	c.countQuotas(call, reply, err)
	if call.Op == billing.Record.Name && err == nil && !reply.Replayed && !bytes.Contains(reply.Output, []byte(`"dry_run":true`)) {
		for i, result := range usageResults { // cheaper than decoding; quotes in texts are escaped
			c.usage[i].Add(uint64(bytes.Count(reply.Output, []byte(`"status":"`+result+`"`))))
		}
	}
	return reply, err
}

func (c *Calls) countQuotas(call *op.Call, reply *op.Reply, err error) {
	count := func(counters *[len(quotas)]atomic.Uint64, names func(metric string) bool) {
		for i, metric := range quotas {
			if names(metric) || metric == application && call.Op == billing.Record.Name {
				counters[i].Add(1)
			}
		}
	}
	if f, ok := fault.Of(err); ok && f.Code == fault.QuotaExceeded {
		count(&c.exceeded, func(metric string) bool {
			return slices.Contains(f.Members, fault.Member{Name: "metric", Value: metric})
		})
	} else if err == nil && len(reply.Exceeded) > 0 {
		count(&c.warned, func(metric string) bool {
			return slices.ContainsFunc(reply.Exceeded, func(e op.Excess) bool { return e.Metric == metric })
		})
	}
}

func outcomeOf(err error) int {
	if err == nil {
		return succeeded
	}
	f, ok := fault.Of(err)
	if !ok {
		return failed
	}
	switch f.Code {
	case fault.Unauthenticated, fault.APIKeyInvalid, fault.TokenExpired, fault.SessionRevoked:
		return unauthenticated
	case fault.PermissionDenied, fault.InsufficientScope:
		return denied
	case fault.RateLimited:
		return rateLimited
	case fault.IdempotencyKeyReused:
		return idempotencyConflict
	case fault.AccountLocked:
		return lockedOut
	case fault.FlowBlocked:
		return flowBlocked
	}
	return failed
}

// authenticated returns the number of calls with valid credentials.
func (c *Calls) authenticated() (sum uint64) {
	for i := range c.outcomes {
		if i != unauthenticated {
			sum += c.outcomes[i].Load()
		}
	}
	return sum
}
