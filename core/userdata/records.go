package userdata

import (
	"reflect"

	"github.com/weir-store/weir/core/erasure"
	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/setting"
	"github.com/weir-store/weir/storage/key"
)

// source describes how the rows of a table that an erasure clears are shown. Rows that it cannot show are counted.
type source struct {
	kind string
	// one adds a row, and reports whether the caller may read it.
	one func(p *page, v *op.View, kind string, row any) (allowed bool, err error)
	// all adds the next of the user's rows by a query for all of them, and reports whether the caller may run that.
	all func(p *page, kind string) (allowed bool, err error)
}

// sources has the sources by the names of their tables. Other tables have no query, so their rows are counted under these names.
var sources = map[string]source{
	"principal":                {kind: "principal", one: byID("principal.get", "principal.admin_get")},
	"relationship":             {kind: "relationship", one: byID("relationship.get")},
	"credential":               {kind: "key", one: byID("key.get")},
	"impersonation":            {kind: "impersonation", one: byID("impersonation.get")},
	"identifier":               {kind: "identifier", all: (*page).identifiers},
	"session":                  {kind: "session", all: (*page).sessions},
	"account":                  {kind: "factors", all: ofCaller("mfa.list")},
	"issuer_link":              {kind: "provider_links", all: ofCaller("oidc.links")},
	"invitation":               {kind: "invitation", one: byID("invitation.get")},
	"outbox":                   {kind: "mail", one: byID("mail.get")},
	"scope":                    {kind: "scope", one: byID("scope.get")},
	"scope_setting":            {kind: "setting", one: (*page).setting},
	"rule":                     {kind: "rule", one: byID("rule.get")},
	"environment":              {kind: "environment", one: byID("environment.get")},
	"pipeline":                 {kind: "pipeline", one: byID("pipeline.get")},
	"channel":                  {kind: "channels", one: (*page).channels},
	"object_stage":             {kind: "stage", one: (*page).stage},
	"object_move":              {kind: "move", one: (*page).stage},
	"target":                   {kind: "target", one: byID("target.get")},
	"deployment":               {kind: "deployment", one: byID("deployment.get")},
	"job":                      {kind: "job", one: byID("job.get")},
	"schedule":                 {kind: "schedule", one: byID("schedule.get")},
	"secret":                   {kind: "secret", one: byID("secret.get")},
	"event_data":               {kind: "event", one: byID("event.get")},
	"webhook":                  {kind: "webhook", one: byID("webhook.get")},
	"inbox_source":             {kind: "inbox_source", one: byID("inbox.get")},
	"notification":             {kind: "notification", one: byID("notification.get")},
	"notification_rule":        {kind: "notification_rule", one: byID("notification_rule.get")},
	"notification_preferences": {kind: "notification_preferences", all: ofCaller("notification.preferences")},
	"listing":                  {kind: "listing", one: byID("listing.get")},
	"listing_installer":        {kind: "review", one: (*page).review},
}

// scanRows is the number of rows that one step reads in a table.
const scanRows = 5000

// recordSections returns a section for each table that an erasure clears.
func recordSections(v state.View) (all []section) {
	for _, table := range personal.Tables(v) {
		name := table.Space().Name
		s, ok := sources[name]
		if !ok {
			s.kind = name
		}
		all = append(all, section{"table " + name, func(p *page) (bool, error) { return p.records(table, s) }})
	}
	return all
}

// records adds the next rows of a table.
func (p *page) records(table personal.Table, s source) (ended bool, err error) {
	if s.all != nil && p.at.Row == nil {
		if allowed, err := s.all(p, s.kind); allowed || err != nil {
			return p.at.Cursor == "", err
		}
	}
	v := p.then
	if table.Space().Volatile { // it has no past
		v = p.now
	}
	p.at.Row = table.Find(erasure.SubjectOf(p.now, p.user), p.at.Row, scanRows, func(k key.Key) bool {
		row, existed := table.Row(v, k)
		if !existed {
			return true
		}
		allowed := false
		if s.one != nil {
			allowed, err = s.one(p, v, s.kind, row)
		}
		if !allowed {
			p.withhold(s.kind)
		}
		return err == nil && !p.full()
	})
	return p.at.Row == nil, err
}

// field returns a field of a row. Many types of rows are not exported.
func field(row any, name string) any {
	return reflect.ValueOf(row).Elem().FieldByName(name).Interface()
}

// byID shows a row by the first of some queries that answers the caller.
func byID(queries ...string) func(*page, *op.View, string, any) (bool, error) {
	return func(p *page, v *op.View, kind string, row any) (allowed bool, err error) {
		for _, name := range queries {
			if allowed, err = p.get(v, kind, name, input{"id": field(row, "ID")}); allowed || err != nil {
				break
			}
		}
		return allowed, err
	}
}

// ofCaller shows the rows of a table by a query that is always about its caller.
func ofCaller(query string) func(*page, string) (bool, error) {
	return func(p *page, kind string) (bool, error) {
		if !p.isOwn() {
			return false, nil
		}
		return p.get(p.then, kind, query, input{})
	}
}

// login adds the address with which users log in, and their roles.
func (p *page) login() (bool, error) {
	const kind = "login"
	allowed, err := ofCaller("auth.me")(p, kind)
	if !allowed {
		p.withhold(kind)
	}
	return true, err
}

func (p *page) identifiers(kind string) (bool, error) {
	return p.list(kind, "identifier.list", input{"id": p.user})
}

func (p *page) sessions(kind string) (bool, error) {
	if p.isOwn() {
		return p.list(kind, "session.list", input{})
	}
	return p.list(kind, "session.list_of", input{"id": p.user})
}

func (p *page) setting(v *op.View, kind string, row any) (bool, error) {
	s := row.(*setting.Setting)
	return p.addIfAllowed(v, kind, s, "setting.list", input{"id": s.ScopeID, "limit": 1})
}

func (p *page) channels(v *op.View, kind string, row any) (bool, error) {
	return p.get(v, kind, "channel.get", input{"id": row.(*flow.ChannelList).ScopeID})
}

func (p *page) stage(v *op.View, kind string, row any) (bool, error) {
	s := row.(*flow.ObjectStage)
	return p.addIfAllowed(v, kind, s, "pipeline.history", input{"id": s.PipelineID, "object_id": s.ObjectID, "limit": 1})
}

// addIfAllowed adds a row itself if the caller may run the list that has it.
func (p *page) addIfAllowed(v *op.View, kind string, row any, list string, members input) (bool, error) {
	listed, err := ask(v, list, members)
	if listed == nil {
		return false, err
	}
	return true, p.addValue(kind, row)
}

func (p *page) review(_ *op.View, kind string, row any) (bool, error) {
	if !p.isOwn() {
		return false, nil
	}
	return true, p.addValue(kind, map[string]any{"listing_id": field(row, "ListingID"), "review": field(row, "Review")})
}

// memberships adds the next memberships, including ended ones.
func (p *page) memberships() (bool, error) {
	const kind = "membership"
	for m := range tenancy.OfAfter(p.then, p.user, p.at.ScopeID, p.at.MembershipID) {
		if p.full() {
			return false, nil
		}
		p.at.ScopeID, p.at.MembershipID = m.ScopeID, m.ID
		allowed, err := p.get(p.then, kind, "membership.get", input{"id": m.ID})
		if err != nil {
			return false, err
		}
		if !allowed {
			p.withhold(kind)
		}
	}
	return true, nil
}
