package review

import (
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// WhoInput selects an object and, optionally, a period.
type WhoInput struct {
	ID    urn.ID     `json:"id" op:"path,id=obj" doc:"the object"`
	Since state.Time `json:"since,omitzero" op:"query" doc:"list everyone with access at some time from then on"`
	Until state.Time `json:"until,omitzero" op:"query" doc:"list everyone with access at some time until then"`
	op.Paging
}

func (in *WhoInput) validate() *fault.Fault {
	if f := checkPeriod(in.Since, in.Until); f != nil {
		return f
	}
	_, _, f := parsePosition(in.Cursor)
	return f
}

// Reader is a principal that can read an object.
type Reader struct {
	PrincipalID urn.ID      `json:"principal_id" doc:"the principal"`
	Level       op.Level    `json:"level" doc:"its level on the object: read, write, admin or owner; the highest one of a period"`
	From        state.Time  `json:"from,omitzero" doc:"when the access began, or the start of the period; only with since or until"`
	Until       state.Time  `json:"until,omitzero" doc:"when the access ended; absent if it lasted until the end of the period"`
	Why         []op.Reason `json:"why" doc:"the reasons for the access, as of its beginning"`
}

// Readers lists the principals that can read an object.
var Readers = op.NewQuery(Ops, op.Spec[WhoInput, op.Page[Reader]]{
	Name:    "who",
	Summary: "List the principals that can see an object, with their levels and the reasons.",
	Doc: "Lists each principal for which access.check allows read once, including groups and their members. With since or until, the list contains all principals that had access " +
		"at some time in the period, with the times; a principal whose access was interrupted is listed once for each part. " +
		"This requires the admin level on the object, cluster administrator rights or the permission audit.read, and is recorded in the audit trail.",
	Route:    "GET /v1/objects/{id}/access",
	Access:   op.Anyone[WhoInput]("access_check"),
	Faults:   []fault.Code{fault.NotFound, fault.PermissionDenied, fault.MalformedRequest, fault.InvalidCursor, fault.StateCompacted},
	Example:  WhoInput{ID: exampleObject},
	Result:   op.NewPage([]Reader{exampleReader}, ""),
	Validate: func(in *WhoInput) *fault.Fault { return in.validate() },
}, func(v *op.View, in WhoInput) (op.Page[Reader], error) {
	if err := checkAuditor(v, in.ID); err != nil {
		return op.Page[Reader]{}, err
	}
	v.AuditRead(op.Record{
		Action: "access_check", Entity: op.EntityObject, TargetType: op.EntityObject, TargetID: in.ID,
		Metadata: []fault.Member{{Name: "asked_action", Value: "read"}, {Name: "as_of", Value: strconv.FormatUint(v.Revision(), 10)}},
	})
	start, rest, f := parsePosition(in.Cursor)
	if f != nil {
		return op.Page[Reader]{}, f
	}
	if in.Since == 0 && in.Until == 0 {
		return in.readers(v, start), nil
	}
	p, f := newPeriod(v, in.Since, in.Until)
	if f != nil {
		return op.Page[Reader]{}, f
	}
	return in.pastReaders(v, p, start, rest), nil
})

// checkAuditor returns an error unless the caller may ask which principals have access to an object.
// It is the same for an object that the caller cannot see as for one that does not exist.
func checkAuditor(v *op.View, object urn.ID) error {
	target := op.Object(object)
	if !v.Caller.HoldsAny(op.Administer, op.ReadAudit) {
		return v.RequireLevel("access_check", op.Admin, target)
	}
	if _, ok := objects.Find(v.Now, object); !ok || !v.InOrg(target) {
		return system.MissingTarget(v, "access_check", target)
	}
	return nil
}

// readers returns a page of the principals that can read the object, after a position.
func (in *WhoInput) readers(v *op.View, start path) op.Page[Reader] {
	var items []Reader
	var next op.Cursor
	seen := 0
	r := op.Request{Action: "read", Target: op.Object(in.ID), Need: op.Read, Time: v.At, Past: v.Past(), Environment: v.Trace.EnvironmentID}
	search := sources{view: v.View, at: v.At, object: in.ID}
	search.visit = func(p path, c candidate) bool {
		seen++
		if d, ok := c.decide(v.Authorizer, v.View, r); ok {
			items = append(items, Reader{PrincipalID: c.principal, Level: d.Level, Why: d.Reasons})
		}
		if len(items) == in.Size() || seen == op.PageScan {
			next = p.cursor()
		}
		return next == ""
	}
	search.after(start)
	return op.NewPage(items, next)
}

// decide decides the request for the candidate. It returns true if the request is allowed and the way
// of the candidate is the first that gives it access. So a search finds each principal once, without
// a list of those that it has found.
func (c *candidate) decide(a op.Authorizer, v state.View, r op.Request) (op.Decision, bool) {
	if c.principal == "" {
		return op.Decision{}, false
	}
	r.Principal = c.principal
	d := a.Decide(v, r)
	if !d.Allowed {
		return d, false
	}
	first := way{}
	for i := range d.Reasons {
		if w := wayOf(&d.Reasons[i]); d.Reasons[i].Level > op.None && (first == way{} || w.compare(first) < 0) {
			first = w
		}
	}
	return d, first == c.way
}

const exampleObject urn.ID = "obj_01890a5d0c1e7000a000000000000003"

var exampleReader = Reader{
	PrincipalID: "bob", Level: op.Read,
	Why: []op.Reason{{Via: op.ViaMembership, ScopeID: "scp_01890a5d0c1e7000a000000000000004", Role: "viewer", Level: op.Read}},
}
