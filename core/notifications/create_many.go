package notifications

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/notifications/backlog"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
)

const (
	// MaxCreate is the maximum number of notifications in one command.
	MaxCreate = 500
	// messageLifetime limits the attempts of e-mails and webhook messages.
	messageLifetime = 3 * state.Day
)

// Recipient is a principal to notify, with the facts that apply cannot determine.
type Recipient struct {
	ID         urn.ID     `json:"id" op:"required" doc:"the principal"`
	HasAddress bool       `json:"has_address,omitempty" doc:"whether e-mail can reach it"`
	QuietUntil state.Time `json:"quiet_until,omitempty" doc:"the end of its quiet hours, if they have begun"`
}

// Match is one event for one rule or built-in notification.
type Match struct {
	EventID    urn.ID      `json:"event_id" op:"required,id=evt" doc:"the event"`
	Sequence   uint64      `json:"sequence" op:"required" doc:"its audit entry"`
	RuleID     urn.ID      `json:"rule_id,omitempty" op:"id=nrl" doc:"the rule"`
	BuiltIn    string      `json:"built_in,omitempty" doc:"the name of the built-in notification, if there is no rule"`
	Topic      string      `json:"topic,omitempty" doc:"the topic of the built-in notification"`
	Recipients []Recipient `json:"recipients" op:"required,max=500" doc:"the principals to notify"`
}

// Deferred is an event that waits for the rules of one account.
type Deferred struct {
	Queue    backlog.QueueID  `json:"queue" doc:"its queue"`
	EventID  urn.ID           `json:"event_id" op:"required,id=evt" doc:"the event"`
	Sequence uint64           `json:"sequence" op:"required" doc:"its audit entry"`
	Done     backlog.Progress `json:"done,omitzero" doc:"the part that is among the matches"`
}

// CreateManyInput is the input of CreateMany.
type CreateManyInput struct {
	From    Position `json:"from" doc:"the stored position; the command has no effect if it differs"`
	To      Position `json:"to" doc:"the new position"`
	Matches []Match  `json:"matches,omitempty" op:"max=500" doc:"the events between both, with at most 500 recipients in total"`

	Deferred []Deferred `json:"deferred,omitempty" op:"max=500,schema=2,since=11" doc:"the events between both that go into a backlog"`
}

func checkMatches(matches []Match) *fault.Fault {
	n := 0
	for _, m := range matches {
		n += len(m.Recipients)
	}
	if n > MaxCreate {
		return events.Invalid("matches", "must have at most 500 recipients in total")
	}
	return nil
}

// CreateManyOutput is the output of CreateMany.
type CreateManyOutput struct {
	Created int `json:"created" doc:"the number of new notifications"`
	Folded  int `json:"folded" doc:"the number of events that were folded into existing ones"`
	Dropped int `json:"dropped,omitempty" doc:"the number of events that did not fit into their backlog"`
}

// CreateMany creates notifications with their outbox rows, and moves the position.
var CreateMany = op.NewCommand(Ops, op.Spec[CreateManyInput, CreateManyOutput]{
	Name:     "create_many",
	Since:    feature.Notifications,
	Schema:   2,
	Summary:  "Create the notifications for a part of the audit trail.",
	Access:   op.Internal("notify"),
	Undo:     noHistory,
	Validate: func(in *CreateManyInput) *fault.Fault { return checkMatches(in.Matches) },
}, func(tx *op.Tx, in CreateManyInput) (CreateManyOutput, error) {
	c := creator{tx: tx}
	if stored, reading := PositionOf(tx); !reading || stored != in.From {
		return c.out, nil
	}
	c.matchAll(in.Matches)
	c.spend()
	for _, d := range in.Deferred {
		if !backlog.Add(tx, d.Queue, d.EventID, d.Sequence, d.Done) {
			c.out.Dropped++
		}
	}
	position.Put(tx.Tx, &in.To)
	if len(in.Matches) > 0 || c.out.Dropped > 0 {
		c.record()
	}
	return c.out, nil
})

// BuiltInChannels returns the channels of built-in notifications.
func BuiltInChannels() []string { return []string{rule.Email, rule.InApp} }

// creator creates the notifications of one command.
type creator struct {
	tx  *op.Tx
	out CreateManyOutput
	// charges are the recipients of each account.
	charges []charge
}

type charge struct {
	account    growth.Account
	recipients int
}

func (c *creator) charge(a growth.Account, recipients int) {
	if i := slices.IndexFunc(c.charges, func(x charge) bool { return x.account == a }); i >= 0 {
		c.charges[i].recipients += recipients
	} else {
		c.charges = append(c.charges, charge{a, recipients})
	}
}

// spend counts the charges towards the limits. Built-in notifications have the empty account, which has none.
func (c *creator) spend() {
	for _, x := range c.charges {
		growth.Recipients.Spend(c.tx, x.account, int64(x.recipients))
	}
}

func (c *creator) record() {
	facts := []fault.Member{{Name: "created", Value: int64(c.out.Created)}, {Name: "folded", Value: int64(c.out.Folded)}}
	if c.out.Dropped > 0 {
		facts = append(facts, fault.Member{Name: "dropped", Value: int64(c.out.Dropped)})
	}
	c.tx.Record(op.Record{Action: "notify", Entity: Entity, TargetID: Entity, Metadata: facts})
}

func (c *creator) matchAll(matches []Match) {
	var known map[urn.ID]*events.Event
	for _, m := range matches {
		if known[m.EventID] == nil {
			known = events.Untyped(c.tx, m.Sequence)
			state.Charge(c.tx, len(known)*state.RecordWork)
		}
		if e := known[m.EventID]; e != nil {
			c.match(m, e)
		}
	}
}

func (c *creator) match(m Match, e *events.Event) {
	v := c.tx.View()
	state.Charge(v, (2+len(m.Recipients))*state.RecordWork)
	row := Row{Header: Header{EventID: e.ID, OrgID: events.OrgOf(v, e), CreatedAt: v.Time, Status: StatusUnread}, Sequence: e.Sequence, BuiltIn: m.BuiltIn}
	s := rule.Settings{Topic: m.Topic, Channels: BuiltInChannels()}
	var r *rule.Rule
	var account growth.Account
	if m.RuleID != "" {
		var ok bool
		if r, ok = rule.Find(v, m.RuleID); ok {
			r, ok = r.Before(v, e.Revision)
		}
		if !ok {
			return
		}
		row.RuleID, s, account = &r.ID, r.Settings, r.Account()
	}
	row.Topic, row.ScopeID = s.Topic, cmp.Or(s.ScopeID, e.ScopeID)
	endpoint := endpointFor(v, r, e)
	onlyOwner := endpoint != nil && !knowsRecipients(v, endpoint.OwnerID, row.ScopeID, e)
	before, tenant := c.out.Created, outbox.TenantOf(v, cmp.Or(account.Org, account.Owner))
	for _, to := range m.Recipients {
		switch recipient, active := rule.ViewOf(v, to.ID); {
		case !active || !Reaches(recipient, r, e):
		case onlyOwner && to.ID != endpoint.OwnerID:
			c.create(row, to, s.Channels, nil, tenant)
		default:
			c.create(row, to, s.Channels, endpoint, tenant)
		}
	}
	c.charge(account, c.out.Created-before)
}

// endpointFor returns the endpoint of a rule, if they have the same owner and it can see an event; otherwise nil.
func endpointFor(v *op.View, r *rule.Rule, e *events.Event) *webhook.Endpoint {
	if r == nil || !slices.Contains(r.Channels, rule.Webhook) {
		return nil
	}
	endpoint, ok := webhook.Find(v, r.WebhookID)
	if !ok || endpoint.OwnerID != r.OwnerID || endpoint.StatusIn(v) == webhook.Archived || endpoint.Inherited(v) {
		return nil
	}
	if owner, allowed := endpoint.OwnerView(v); !allowed || !events.Visible(owner, e) {
		return nil
	}
	return endpoint
}

// create stores a row for a recipient, if one of the channels needs it.
func (c *creator) create(r Row, to Recipient, channels []string, endpoint *webhook.Endpoint, tenant urn.ID) {
	tx, p := c.tx, PreferencesOf(c.tx, to.ID)
	wants := func(channel, setting string) bool {
		return slices.Contains(channels, channel) && p.Setting(r.Topic, channel) == setting
	}
	email, hook := to.HasAddress && wants(rule.Email, Immediate), endpoint != nil && wants(rule.Webhook, Immediate)
	r.Unlisted, r.Daily = !wants(rule.InApp, Immediate), wants(rule.Email, Daily)
	if r.Unlisted && !r.Daily && !email && !hook {
		return
	}
	r.ID, r.RecipientID, r.Number = idOf(r.EventID, r.source(), to.ID), to.ID, tx.Revision()<<numberBits|uint64(c.out.Created)
	admitted, folded := admit(tx, &r)
	if folded {
		c.out.Folded++
	}
	if !admitted {
		return
	}
	c.out.Created++
	inboxOf(tx, to.ID).add(tx, &r)
	scheduleExpiry(tx, to.ID)
	message := outbox.Row{Reference: string(r.ID), OrgID: r.OrgID, DueAt: max(to.QuietUntil, tx.Time()), ExpiresAt: tx.Time() + messageLifetime}
	if hook {
		endpoint.Enqueue(tx, message)
	}
	if email {
		message.Kind, message.Destination, message.OwnerID, message.Bulk, message.Tenant = outbox.Mail, outbox.Mail, to.ID, true, tenant
		outbox.Add(tx, message)
	}
	if r.Daily {
		state.Wired[Wiring](tx).PlanDigest(tx, to.ID, true)
	}
}
