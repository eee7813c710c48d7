package impersonation

import (
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

const (
	// defaultSeconds is the default duration of an impersonation.
	defaultSeconds = 900
	// minReason is the minimum length of a reason in characters.
	minReason = 10
	// maxOpen is the maximum number of concurrent impersonations by one principal.
	maxOpen = 20

	actionStart = "admin.impersonation.start"
)

// StartInput selects the user to impersonate.
type StartInput struct {
	UserID  urn.ID `json:"user_id" op:"required,id=principal" doc:"the user to impersonate"`
	Reason  string `json:"reason" op:"required,max=1024" doc:"reason for the impersonation, at least 10 characters"`
	Ticket  string `json:"ticket,omitempty" op:"max=128" doc:"the support ticket that it relates to"`
	Mode    string `json:"mode,omitempty" op:"enum=read|write" doc:"read (default) allows no changes"`
	Seconds int64  `json:"ttl_seconds,omitempty" op:"min=1,max=3600" doc:"duration in seconds; 900 if absent"`
	// Address and Agent describe the client of the request.
	Address op.Sealed `json:"address,omitempty" op:"prepared" doc:"IP address of the client, encrypted"`
	Agent   op.Sealed `json:"agent,omitempty" op:"prepared" doc:"client program, encrypted"`
}

// Start starts an impersonation.
var Start = op.NewCommand(Ops, op.Spec[StartInput, op.Impersonation]{
	Name:    "start",
	Since:   feature.Impersonation,
	Summary: "Start to act on behalf of a user for a limited time.",
	Doc: "Requests with the header Impersonation and the session or API key that started it see what the user sees. The response also sets " +
		"a cookie, which is valid only with that session or key. A session must have started within the last 30 minutes. Under an impersonation " +
		"you cannot read or change credentials, change permissions, administer the cluster, or start another impersonation.",
	Route:   "POST /v1/admin/impersonations",
	Aliases: []string{"POST /v1/admin/impersonate/start 204"},
	Status:  201,
	Access:  op.Holding(actionStart, op.Impersonate, op.Administer).Refused(op.ImpersonationDenied),
	Faults:  []fault.Code{fault.NotFound, fault.InvalidIDType, fault.PreconditionFailed, fault.PrincipalInactive, fault.StepUpRequired, fault.LimitExceeded},
	Example: StartInput{UserID: example.UserID, Reason: example.Reason, Ticket: example.Ticket, Mode: ModeRead, Seconds: 600},
	Result:  op.Impersonation{ID: example.ID, UserID: example.UserID, ExpiresAt: example.ExpiresAt},
	Undo:    op.Reversible("impersonation.revoke"),
	Alone:   true,
	Validate: func(in *StartInput) *fault.Fault {
		if utf8.RuneCountInString(strings.TrimSpace(in.Reason)) >= minReason {
			return nil
		}
		return fault.InvalidField("/reason", "too-short", "must have at least 10 characters")
	},
	Prepare: func(env op.Env, in *StartInput) (string, error) {
		address, agent := env.Origin()
		for _, x := range []struct {
			text string
			to   *op.Sealed
		}{{address, &in.Address}, {agent, &in.Agent}} {
			if x.text == "" {
				continue
			}
			known, err := env.Identifier(x.text)
			if err != nil {
				return "", err
			}
			*x.to = known.Sealed
		}
		return "", nil
	},
	Frozen: op.ByOperator,
}, func(tx *op.Tx, in StartInput) (op.Impersonation, error) {
	r := &Record{
		ActorID: tx.Caller.ID, CredentialID: tx.Caller.Credential, UserID: in.UserID, Mode: cmp.Or(in.Mode, ModeRead), Reason: in.Reason, Ticket: in.Ticket,
		Address: in.Address, Agent: in.Agent, Incarnation: system.IncarnationOf(tx),
	}
	in.Seconds = cmp.Or(in.Seconds, defaultSeconds)
	if err := r.check(tx); err != nil {
		return op.Impersonation{}, err
	}
	if f := r.checkLimit(tx); f != nil {
		return op.Impersonation{}, f
	}
	r.ID, r.StartedAt, r.ExpiresAt = tx.NewID(urn.PrefixImpersonation), tx.Time(), tx.Time()+state.Time(in.Seconds)*state.Second
	r.count(tx)
	records.Insert(tx.Tx, r)
	r.record(tx, "admin.impersonation.started", nil)
	return op.Impersonation{ID: r.ID, UserID: r.UserID, ExpiresAt: r.ExpiresAt}, nil
})

// check returns an error if the caller may not start the impersonation.
func (r *Record) check(tx *op.Tx) error {
	c := &tx.Caller
	user, known := identity.Find(tx, r.UserID)
	switch {
	case c.Impersonation != nil:
		return fault.New(fault.PreconditionFailed, "you are already impersonating a user; end that impersonation first")
	case c.Host != "":
		return Denied(fault.New(fault.PermissionDenied, "a host cannot start an impersonation on behalf of a user; use the user's own session or API key"), r.UserID)
	case !mayImpersonate(c, r.Mode):
		return Denied(fault.New(fault.PermissionDenied, "write mode requires another permission; omit mode for a read-only impersonation").
			With("missing_permissions", []string{string(op.ImpersonateWrite)}), r.UserID)
	case !known:
		return op.NotFound()
	case user.ID == c.ID:
		return fault.New(fault.PreconditionFailed, "you are already authenticated as this user; impersonation is not needed")
	case user.Kind != identity.KindUser:
		return fault.New(fault.InvalidIDType, "the principal is not a user; only users can be impersonated").
			At(fault.Item{Pointer: "/user_id", Code: string(fault.InvalidIDType), Detail: "is not a user"})
	case user.Lifecycle != identity.Active:
		return fault.New(fault.PrincipalInactive, "the user is not active, so it cannot be impersonated")
	}
	if slices.ContainsFunc(user.PermissionsAt(tx, tx.Time()), func(p op.Permission) bool { return !covers(c, p) }) {
		return Denied(fault.New(fault.PreconditionFailed, "the user has permissions that you do not have; ask a cluster administrator"), r.UserID)
	}
	return session.StepUp(tx)
}

// checkLimit returns a fault if the caller has too many impersonations. The entry that
// removes the caller's permissions must have room for the end of all of them.
func (r *Record) checkLimit(tx *op.Tx) *fault.Fault {
	n := 0
	for _, other := range listOpen(tx) {
		if other.ActorID != r.ActorID {
			continue
		}
		if reason := other.endReason(tx, tx.Time()); reason != "" {
			other.end(tx, reason)
			continue
		}
		n++
	}
	if n < maxOpen {
		return nil
	}
	return fault.New(fault.LimitExceeded, "the limit of %d concurrent impersonations is reached; end one of them first", n)
}

// Denied returns the error for a denied impersonation, which is recorded in the audit
// trail.
func Denied(f *fault.Fault, user urn.ID) error {
	return &op.AccessDenied{Fault: f, Action: actionStart, Target: op.Principal(user), Decision: op.Decision{Visible: true, AuditAction: op.ImpersonationDenied}}
}

// count sets the total numbers of impersonations.
func (r *Record) count(v state.View) {
	r.Reads, r.Writes = Totals(v)
	if r.Mode == ModeWrite {
		r.Writes++
	} else {
		r.Reads++
	}
}

// Totals returns the number of impersonations that were ever started, by mode.
func Totals(v state.View) (reads, writes uint64) {
	last := state.OrZero(state.First(records.Before(v, "")))
	return last.Reads, last.Writes
}

// record records a change of an impersonation in the audit trail.
func (r *Record) record(tx *op.Tx, action string, before *Record) {
	x := op.Record{Action: action, Entity: Entity, TargetID: r.ID, After: r, Metadata: []fault.Member{
		{Name: op.FactImpersonation, Value: string(r.ID)}, {Name: op.FactOnBehalfOf, Value: string(r.UserID)}, {Name: "mode", Value: r.Mode},
	}}
	x.Before = optional.Any(before)
	if r.EndReason != "" {
		x.Metadata = append(x.Metadata, fault.Member{Name: "reason", Value: r.EndReason})
	}
	tx.Record(x)
}
