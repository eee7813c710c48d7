package review

import (
	"strconv"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/tenancy/share"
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
	PrincipalID   urn.ID      `json:"principal_id" doc:"the principal; for public access, the same as audience"`
	Audience      string      `json:"audience,omitempty" doc:"all users or anyone, if the item stands for the public of a scope instead of a principal"`
	Level         op.Level    `json:"level" doc:"its level on the object: read, write, admin or owner; the highest one of a period"`
	From          state.Time  `json:"from,omitzero" doc:"when the access began, or the start of the period; only with since or until"`
	Until         state.Time  `json:"until,omitzero" doc:"when the access ended; absent if it lasted until the end of the period"`
	Why           []op.Reason `json:"why" op:"brief=via" doc:"the reasons for the access, as of its beginning"`
	DependsOnData bool        `json:"depends_on_data,omitempty" doc:"true if a rule with the condition when can deny its updates or deletions; absent with since or until"`
}

// TableColumns implements op.Listed.
func (Reader) TableColumns() []string {
	return []string{"principal_id", "level!", "from?!", "until?!", "why", "depends_on_data?"}
}

// ReaderPage is a page of the readers of an object, with the other ways to its content.
type ReaderPage struct {
	op.Page[Reader]
	ShareLinks     []share.Share `json:"share_links" op:"title=share links,show=id|relation|created_by|expires_at" doc:"the share links that work, without tokens, newest first; with since or until, those that existed in the period and had not ended before it"`
	MoreShareLinks bool          `json:"more_share_links,omitempty" doc:"whether there may be others: the list has at most 200 of the newest 1,000 links"`
	AuditRead      bool          `json:"audit_read" doc:"whether holders of the cluster permission audit.read can read the content; false only for imports"`
}

// Counted returns the page with the length of the whole list.
func (a ReaderPage) Counted(total int64) any {
	a.Total = &total
	return a
}

// Signed returns the page with a signed cursor.
func (a ReaderPage) Signed(sign func(op.Cursor) op.Cursor) any {
	a.Page, _ = a.Page.Signed(sign).(op.Page[Reader])
	return a
}

// Readers is Review for callers that need only the principals, for example with client.Pages.
var Readers = op.Query[WhoInput, op.Page[Reader]](Review)

// Review lists the principals and share links that can read an object.
var Review = op.NewQuery(Ops, op.Spec[WhoInput, ReaderPage]{
	Name:    "who",
	Summary: "List the principals that can see an object, with their levels and the reasons.",
	Doc: "Lists each principal for which access.check allows read once, including groups and, unless their access is only offered, their members. " +
		"Public access is the first item, all users or anyone, and is not repeated for each principal. With since or until, the list contains all principals that had access " +
		"at some time in the period, with the times; a principal whose access was interrupted is listed once for each part. " +
		"For principals with the admin level on the object, owners and auditors of its organization, cluster administrators and holders of audit.read. " +
		"The request is recorded in the audit trail.",
	Route:    "GET /v1/objects/{id}/access",
	Access:   op.Anyone("access_check"),
	Faults:   []fault.Code{fault.NotFound, fault.PermissionDenied, fault.MalformedRequest, fault.InvalidCursor, fault.StateCompacted},
	Example:  WhoInput{ID: sample.Object},
	Result:   ReaderPage{Page: op.NewPage([]Reader{exampleReader}, ""), ShareLinks: []share.Share{}, AuditRead: true},
	Validate: func(in *WhoInput) *fault.Fault { return in.validate() },
}, func(v *op.View, in WhoInput) (ReaderPage, error) {
	if err := checkAuditor(v, in.ID); err != nil {
		return ReaderPage{}, err
	}
	v.AuditRead(op.Record{
		Action: "access_check", Entity: op.EntityObject, TargetType: op.EntityObject, TargetID: in.ID,
		Metadata: []fault.Member{{Name: "asked_action", Value: "read"}, {Name: "as_of", Value: strconv.FormatUint(v.Revision(), 10)}},
	})
	start, rest, f := parsePosition(in.Cursor)
	if f != nil {
		return ReaderPage{}, f
	}
	if in.Since == 0 && in.Until == 0 {
		return in.audience(v, in.readers(v, start), period{}), nil
	}
	p, f := newPeriod(v, in.Since, in.Until)
	if f != nil {
		return ReaderPage{}, f
	}
	return in.audience(v, in.pastReaders(v, p, start, rest), p), nil
})

// audience completes a page. The period is zero for a question about one time.
func (in *WhoInput) audience(v *op.View, page op.Page[Reader], p period) ReaderPage {
	links := share.Live(v, in.ID, p.start.at, p.until)
	h, ok := objects.Find(v.Now, in.ID)
	return ReaderPage{Page: page, ShareLinks: links.Items, MoreShareLinks: links.HasMore, AuditRead: ok && !h.IsImport()}
}

// checkAuditor returns an error unless the caller may ask which principals have access to an object.
// It is the same for an object that the caller cannot see as for one that does not exist.
func checkAuditor(v *op.View, object urn.ID) error {
	target := op.Object(object)
	if !v.Caller.HoldsAny(op.Administer, op.ReadAudit) && !org.Reviews(v, target) {
		return access.RequireReviewer(v, target)
	}
	if _, ok := objects.Find(v.Now, object); !ok || !v.InOrg(target) {
		return system.MissingTarget(v, "access_check", target)
	}
	return nil
}

// readers returns a page of the principals that can read the object, after a position.
func (in *WhoInput) readers(v *op.View, start path) op.Page[Reader] {
	page := op.EagerBuilder[Reader]{Paging: in.Paging, MaxRows: op.PageScan}
	r := op.Request{Action: "read", Target: op.Object(in.ID), Need: op.Read, Time: v.At, Past: v.Past(), Environment: v.Environment()}
	r.HiddenScopes = access.HiddenScopes(v, in.ID)
	concealed := access.ConcealedIn(v, v.View, in.ID)
	concealed.Restrict(&r)

	search := sources{v: v, view: v.View, at: v.At, object: objects.Granting(v.Now, in.ID), hidden: r.HiddenScopes}
	search.byData.add(v, v.View, search.object, false)
	search.visit = func(p path, c candidate) bool {
		d, ok := c.decide(v, r)
		reader := newReader(c.principal)
		reader.Level, reader.Why = d.Level, d.Why
		reader.DependsOnData = ok && writesDependOnData(v, r, c.principal, d.Level)

		return page.Add(reader, ok, p.cursor())
	}
	search.after(start)

	out := page.Page()
	out.Warning = warningIf(concealed.Partial)

	return out
}

// warningIf returns the warning of a list that is partial.
func warningIf(partial bool) string {
	if !partial {
		return ""
	}

	return "the list omits the access by grants and by inherit that you may not review; " +
		"ask an owner or an auditor of the organization, or a holder of audit.read"
}

// writesDependOnData reports whether a rule with when can deny a principal a change that its level allows.
func writesDependOnData(v *op.View, r op.Request, principal urn.ID, level op.Level) bool {
	depends := func(action string, need op.Level) bool {
		r.Principal = principal
		r.Action = action

		return level >= need && access.DependsOnData(v.View, r, nil)
	}

	return depends("update", op.Write) || depends("delete", op.Admin)
}

// decide decides the request for the candidate. It returns true if the request is allowed and the way
// of the candidate is the first that gives it access. So a search finds each principal once, without
// a list of those that it has found.
func (c *candidate) decide(v *op.View, r op.Request) (access.Verdict, bool) {
	if c.principal == "" {
		return access.Verdict{}, false
	}
	r.Principal = c.principal
	q := access.Question{PrincipalID: c.principal, Action: r.Action, ObjectID: r.Target.ID}
	if c.way.stage == stagePublic {
		d := audienceAnswer(v, v.View, r.Time, q)
		return d, d.Allowed
	}
	full := v.Authorizer.Decide(v.View, r)
	d := withoutHidden(v, v.View, &q, access.Verdict{Allowed: full.Allowed, Level: full.Level, Why: full.Reasons})
	if !d.Allowed {
		return d, false
	}
	first := way{}
	for i := range d.Why {
		if w := wayOf(&d.Why[i]); d.Why[i].Level > op.None && (first == way{} || w.compare(first) < 0) {
			first = w
		}
	}
	return d, first == c.way
}

var exampleReader = Reader{
	PrincipalID: "bob", Level: op.Read,
	Why: []op.Reason{{Via: op.ViaMembership, ScopeID: sample.Scope, Role: "viewer", Level: op.Read}},
}
