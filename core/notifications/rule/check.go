package rule

import (
	"cmp"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

const (
	// Security is the topic that is reserved for the cluster.
	Security     = "security"
	defaultTopic = "general"
	maxTopic     = 64
	// maxActive limits the rules of an owner, and the rules of a scope.
	maxActive = 100
)

// IsTopic reports whether a text has the form of a topic.
func IsTopic(text string) bool {
	return text != "" && len(text) <= maxTopic && strings.Trim(text, "abcdefghijklmnopqrstuvwxyz0123456789_") == ""
}

// TopicForm describes the texts that IsTopic accepts.
const TopicForm = "must have 1 to 64 characters from a-z, 0-9 and _"

// checkWords checks the topic and the channels of an input.
func checkWords(topic string, channels []string) *fault.Fault {
	switch {
	case topic == Security:
		return events.Invalid("topic", "security is reserved for the cluster; choose another topic")
	case topic != "" && !IsTopic(topic):
		return events.Invalid("topic", TopicForm)
	}
	for i, c := range channels {
		member := "channels/" + strconv.Itoa(i)
		switch c {
		case InApp, Email, Webhook:
		case "sms", "push":
			return events.Invalid(member, "is not built in; use the channel webhook, and forward its messages to your provider")
		default:
			return events.Invalid(member, "must be in_app, email or webhook")
		}
	}
	return nil
}

var needs = []op.Service{op.ServiceOf[mail.Renderer]()}

func checkTemplates(env op.Env, title, body string) error {
	r, names := op.Use[mail.Renderer](env), append(mail.EventNames(), mail.DataName)
	return cmp.Or(r.Check("title", title, names), r.Check("body", body, names)).ErrorOrNil()
}

// set returns the values sorted and without duplicates; nil if there are none.
func set[T cmp.Ordered](values []T) []T { return slices.Compact(slices.Sorted(slices.Values(values))) }

// complete fills in the defaults of a new or changed rule, and checks it. before is the zero Rule for a new one.
func (r *Rule) complete(tx *op.Tx, action string, before *Rule) error {
	if f := events.CheckEffects(r.Effects, r.EventTypes); f != nil {
		return f
	}

	r.Effects = set(r.Effects)
	r.EventTypes, r.TargetTypes = set(r.EventTypes), set(r.TargetTypes)
	r.Channels = slices.DeleteFunc([]string{InApp, Email, Webhook}, func(c string) bool { return !slices.Contains(r.Channels, c) })
	r.Recipients = Recipients{set(r.Recipients.Principals), set(r.Recipients.Roles)}
	r.Topic, r.Title, r.Body = cmp.Or(r.Topic, defaultTopic), cmp.Or(r.Title, DefaultTitle), cmp.Or(r.Body, DefaultBody)
	if len(r.Channels) == 0 {
		r.Channels = []string{InApp}
	}
	switch {
	case len(r.Recipients.Principals)+len(r.Recipients.Roles) == 0:
		return events.Invalid("recipients", "must name at least one principal or role")
	case len(r.Recipients.Roles) > 0 && r.ScopeID == "":
		return events.Invalid("recipients/roles", "requires scope_id")
	}
	if err := r.checkScope(tx, before); err != nil {
		return err
	}
	if err := r.checkAuthority(tx, action); err != nil {
		return err
	}
	return cmp.Or(r.checkRecipients(tx, before), r.checkWebhook(tx, before)).ErrorOrNil()
}

// checkScope checks a new scope, and sets the organization.
func (r *Rule) checkScope(tx *op.Tx, before *Rule) error {
	if r.ScopeID == "" || r.ScopeID == before.ScopeID {
		return nil
	}
	if err := tx.RequireLevel("read", op.Read, op.Scope(r.ScopeID)); err != nil {
		return err
	}
	org, _ := tenancy.OrgOf(tx, r.ScopeID)
	if r.OrgID != "" && org != r.OrgID {
		return fault.New(fault.OrgMismatch, "the scope is not in the organization of the rule; create another rule for it")
	}
	scope, _ := tenancy.Find(tx, r.ScopeID)
	r.ScopeID, r.OrgID = scope.ID, org
	if scope.Archived {
		return fault.New(fault.PreconditionFailed, "the scope is archived; choose another scope")
	}
	return nil
}

// checkAuthority returns an error if the rule notifies others than the caller, and the caller does not administer its scope.
func (r *Rule) checkAuthority(tx *op.Tx, action string) error {
	if r.OwnerID == tx.Caller.ID && r.OnlyForOwner() || owned.Administers(tx.View(), r.ScopeID) {
		return nil
	}
	target := op.Scope(r.ScopeID)
	if r.ScopeID == "" {
		target = op.Principal(tx.Caller.ID)
	}
	return &op.AccessDenied{
		Fault:  fault.New(fault.PermissionDenied, "a rule for other principals requires scope_id, and the admin level on that scope"),
		Action: action, Target: target, Decision: op.Decision{Visible: true},
	}
}

// OnlyForOwner reports whether the owner is the only recipient.
func (r *Rule) OnlyForOwner() bool {
	return len(r.Recipients.Roles) == 0 && slices.Equal(r.Recipients.Principals, []urn.ID{r.OwnerID})
}

// checkRecipients returns a fault that names a new recipient without access to the scope. It is the same for a principal
// that does not exist.
func (r *Rule) checkRecipients(tx *op.Tx, before *Rule) *fault.Fault {
	for _, id := range r.Recipients.Principals {
		if r.ScopeID == "" || r.ScopeID == before.ScopeID && slices.Contains(before.Recipients.Principals, id) {
			continue
		}
		state.Charge(tx, state.RecordWork)
		recipient, ok := ViewOf(tx.View(), id)
		recipient.IgnoresBlocks = true
		if !ok || !readsScope(recipient, r.ScopeID, id == tx.Caller.ID) {
			return events.Invalid("recipients/principals", "contains "+string(id)+", which cannot read the scope; add it to the scope first")
		}
	}
	return nil
}

// readsScope reports whether a recipient can read a scope. Unless it asks itself, a membership that was only offered to a group
// does not count, since the answer would reveal the members of the group.
func readsScope(v *op.View, scope urn.ID, self bool) bool {
	d := v.Decide("read", op.Read, op.Scope(scope))
	return d.Allowed && (self || slices.ContainsFunc(d.Reasons, func(way op.Reason) bool {
		if way.Level < op.Read || way.GroupID == "" {
			return way.Level >= op.Read
		}
		m, ok := tenancy.FindMembership(v.Now, way.MembershipID)
		return ok && m.IsAccepted(v.Now, v.Time)
	}))
}

// AcceptsTexts reports whether the rules of other principals in a scope may notify the caller: it has accepted a membership in the
// scope or above. A cluster permission is not enough, since any principal can create a scope.
func AcceptsTexts(v *op.View, scope urn.ID) bool {
	for h := range tenancy.Lineage(v.Now, scope) {
		if tenancy.Joined(v.Now, h.ID, v.Caller.ID, v.Time) {
			return true
		}
	}
	return consent.TrustsAll(v.Now)
}

// ViewOf returns v with a principal as its unrestricted caller. It returns false unless the principal is active.
func ViewOf(v *op.View, principal urn.ID) (*op.View, bool) {
	caller, ok := apikey.Restrictions{}.Caller(v.Now, principal, v.Time)
	view := *v
	view.Caller, view.Trace = caller, op.Trace{}
	return &view, ok
}

func (r *Rule) checkWebhook(tx *op.Tx, before *Rule) *fault.Fault {
	switch {
	case r.WebhookID == "" && slices.Contains(r.Channels, Webhook):
		return events.Invalid("webhook_id", "is required for the channel webhook")
	case r.WebhookID == "" || r.WebhookID == before.WebhookID:
		return nil
	}
	e, ok := webhook.Find(tx, r.WebhookID)
	if !ok || e.OwnerID != r.OwnerID || !e.Manageable(tx.View()) || e.StatusIn(tx) == webhook.Archived {
		return events.Invalid("webhook_id", "must be a webhook of the rule's owner that is not archived")
	}
	return nil
}

// checkRollback returns a fault unless the caller could create a rule with the restored settings.
func checkRollback(tx *op.Tx, r, before *Rule) error {
	switch {
	case r.Status == Archived, reflect.DeepEqual(r, before):
	case !tx.Caller.Holds(op.Administer) && r.checkAuthority(tx, "rollback") != nil:
		return fault.New(fault.PreconditionFailed, "the rule would notify other principals; ask an administrator of its scope to restore it")
	case rules.CheckRoom(tx, r, before) != nil:
		return fault.New(fault.PreconditionFailed, "the owner or the scope already has %d notification rules; archive one first", maxActive)
	}
	return nil
}
