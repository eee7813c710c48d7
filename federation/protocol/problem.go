package protocol

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
)

// Limits of a partner's problem.
const (
	maxDetail     = 1024
	maxCode       = 48
	maxRetryAfter = time.Minute
)

// Problem is an answer with a status other than 200.
type Problem struct { //nolint:errname // the noun of the protocol
	Status int
	// Code is empty if the answer had none.
	Code   fault.Code
	Detail string
	// Seen belongs to growth-mismatch, Epoch to gap and stale-epoch, Expected to gap, and Step to statement-invalid.
	Seen, Epoch, Expected, Step uint64
	// State belongs to not-active.
	State string
	// Statement belongs to revoked.
	Statement  *wire.Statement
	RetryAfter time.Duration
}

// Error implements error.
func (p *Problem) Error() string {
	return cmp.Or(string(p.Code), "status "+strconv.Itoa(p.Status)) + ": " + p.Detail
}

// statuses contains the codes of the protocol.
var statuses = map[fault.Code]int{
	fault.UnsupportedProtocol: 400, fault.MalformedRequest: 400, fault.UnknownLink: 404,
	fault.GrowthMismatch: 409, fault.Gap: 409, fault.StaleEpoch: 409, fault.NotActive: 409, fault.Superseded: 409,
	fault.InvitationUsed: 409, fault.InvitationExpired: 409, fault.TermsRefused: 409, fault.ProofInvalid: 409,
	fault.Unreachable: 409, fault.ClockSkew: 409,
	fault.Revoked: 410, fault.PayloadTooLarge: 413, fault.StatementInvalid: 422, fault.RateLimited: 429,
	fault.Internal: 500, fault.Paused: 503, fault.NoLeader: 503,
}

func newProblem(code fault.Code, format string, args ...any) *Problem {
	p := &Problem{Status: statuses[code], Code: code, Detail: fmt.Sprintf(format, args...)}
	if p.Status == http.StatusTooManyRequests || p.Status == http.StatusServiceUnavailable {
		p.RetryAfter = time.Second
	}
	return p
}

func unavailable() *Problem {
	return newProblem(fault.NoLeader, "this node cannot serve the request now; repeat it at another endpoint")
}

// ProblemOf returns the answer to a partner for an error. Only faults with a code of the protocol keep their
// detail, so that a partner learns nothing else about the cluster.
func ProblemOf(err error) *Problem {
	f, ok := fault.Of(err)
	if !ok {
		if p, ok := errors.AsType[*Problem](err); ok {
			filled := *p
			filled.Status = cmp.Or(p.Status, statuses[p.Code], http.StatusInternalServerError)
			return &filled
		}
		if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
			return unavailable()
		}
		f = fault.InternalOf(err)
	}
	switch {
	case f.Code == fault.ValidationFailed:
		return newProblem(fault.MalformedRequest, "%s", f.Detail)
	case f.Code == fault.NoLeader, statuses[f.Code] == 0 && f.Status() > http.StatusInternalServerError:
		return unavailable()
	case f.Code == fault.Internal, statuses[f.Code] == 0:
		return newProblem(fault.Internal, "an internal error occurred; the log of the node has the details")
	}
	p := newProblem(f.Code, "%s", f.Detail)
	for _, m := range f.Members {
		p.set(m)
	}
	return p
}

// set copies a member of a fault if the protocol has it.
func (p *Problem) set(m fault.Member) {
	var number uint64
	switch v := m.Value.(type) {
	case uint64:
		number = v
	case int64:
		number = uint64(max(v, 0))
	}
	switch m.Name {
	case "seen":
		p.Seen = number
	case "epoch":
		p.Epoch = number
	case "expected":
		p.Expected = number
	case "step":
		p.Step = number
	case "state":
		p.State, _ = m.Value.(string)
	case "retry_after":
		p.RetryAfter = time.Duration(number) * time.Second
	}
}

// body returns the JSON object of p. The members of its code are present even if they are 0.
func (p *Problem) body() map[string]any {
	b := map[string]any{"code": p.Code, "detail": p.Detail}
	switch p.Code {
	case fault.GrowthMismatch:
		b["seen"] = p.Seen
	case fault.Gap:
		b["epoch"], b["expected"] = p.Epoch, p.Expected
	case fault.StaleEpoch:
		b["epoch"] = p.Epoch
	case fault.StatementInvalid:
		b["step"] = p.Step
	case fault.NotActive:
		b["state"] = p.State
	}
	if p.Statement != nil {
		b["statement"] = p.Statement
	}
	return b
}

// decodeProblem returns the problem in a partner's answer.
func decodeProblem(status int, retryAfter string, body []byte) *Problem {
	var b struct {
		Code, Detail, State         string
		Seen, Epoch, Expected, Step uint64
		Statement                   *wire.Statement
	}
	p := &Problem{Status: status, Detail: "the answer is not a problem of the federation protocol"}
	if json.Unmarshal(body, &b) == nil {
		p = &Problem{
			Status: status, Code: fault.Code(printable(b.Code, maxCode)), Detail: printable(b.Detail, maxDetail), State: printable(b.State, maxCode),
			Seen: b.Seen, Epoch: b.Epoch, Expected: b.Expected, Step: b.Step, Statement: b.Statement,
		}
	}
	if seconds, err := strconv.ParseUint(retryAfter, 10, 32); err == nil {
		p.RetryAfter = min(time.Duration(seconds)*time.Second, maxRetryAfter)
	}
	return p
}
