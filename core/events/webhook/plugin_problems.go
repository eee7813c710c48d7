package webhook

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// PluginProblem is a reason why a hook does not run, or why its requests are refused.
type PluginProblem struct {
	Reason string `json:"reason" doc:"not-active, copied, paused, not-granted, secret-not-set, secret-not-granted, access-ended, no-access, not-accepted, unreadable-events or no-matching-type"`
	Grant  string `json:"grant,omitempty" doc:"the hook or the permission that it concerns; absent if it concerns the whole plugin"`
	Detail string `json:"detail" doc:"the cause, and how to remove it"`
}

const objectCreated = "object.created"

const (
	// examinedEvents is the number of recent events by which a hook is judged.
	examinedEvents = 20
	// examinedObjects is the number of a plugin's own objects among which it looks for another.
	examinedObjects = 100
	// examinedScopes limits the scopes in which the target of each event is looked up.
	examinedScopes = 20
	// examinedHooks limits the searches in the audit trail for one call.
	examinedHooks = 20
)

// problemsOf returns the problems of a plugin that the caller manages. They follow from its settings, from the access of its principal,
// and from events that the caller can list, so they show nothing that is hidden from both.
func problemsOf(caller *op.View, p *integrations.Row) []PluginProblem {
	if p.Status == integrations.Uninstalled {
		return []PluginProblem{{Reason: "not-active", Detail: "the plugin is uninstalled; install it again"}}
	}
	v := op.NewView(*caller, nil)
	v.View, v.At = v.Now, v.Time
	all := problemsOfSettings(p)
	e, _ := ofPlugin(v, p.ID)
	if len(e.hooks) == 0 {
		return all
	}
	if p.Status == integrations.Active && p.Inherited(v) {
		all = append(all, PluginProblem{Reason: Copied, Detail: "this cluster is a copy, and the plugin was activated in its original; check its configuration, and activate it again"})
	}
	if _, paused := system.Paused(v); paused {
		all = append(all, PluginProblem{Reason: Paused, Detail: "the cluster runs no after-hooks while it is paused; ask an administrator for weir cluster resume"})
	}
	principal, allowed := e.OwnerView(v)
	if !allowed {
		return append(all, PluginProblem{Reason: AccessEnded, Detail: "the principal of the plugin cannot list events; " +
			"check that it is an active guest of an active organization, and that no rule denies it list"})
	}
	all = append(all, problemsOfSecrets(principal, p)...)
	d := &diagnosis{endpoint: e, caller: v, principal: principal}
	d.readScopes()
	for _, h := range e.hooks[:min(len(e.hooks), examinedHooks)] {
		if reason, detail := d.examine(h); reason != "" {
			all = append(all, PluginProblem{Reason: reason, Grant: h.Grant(), Detail: detail})
		}
	}
	return all
}

func problemsOfSettings(p *integrations.Row) (all []PluginProblem) {
	if p.Status != integrations.Active {
		all = append(all, PluginProblem{Reason: "not-active", Detail: fmt.Sprintf("the plugin is %s, so no hook runs; run weir plugin activate %s", p.Status, p.ID)})
	}
	for _, grant := range p.Ungranted() {
		isNarrower := func(g string) bool { return strings.HasPrefix(g, grant+":") }
		if !slices.ContainsFunc(p.Grants, isNarrower) {
			all = append(all, PluginProblem{Reason: "not-granted", Grant: grant, Detail: "the manifest asks for it, and it has no effect without a grant; " +
				"add it to the list in weir plugin update " + string(p.ID) + " --grants"})
		}
	}
	for _, name := range p.UnsetSecrets() {
		all = append(all, PluginProblem{Reason: "secret-not-set", Detail: fmt.Sprintf("requests with the secret %s are refused; name it in weir plugin update %s --secrets", name, p.ID)})
	}
	return all
}

// problemsOfSecrets returns the secrets that the principal of a plugin cannot read. A missing secret has the same problem as a hidden one.
func problemsOfSecrets(principal *op.View, p *integrations.Row) (all []PluginProblem) {
	for _, name := range slices.Sorted(maps.Keys(p.Secrets)) {
		if id := p.Secrets[name]; !secrets.IsHeld(principal, id) {
			all = append(all, PluginProblem{Reason: "secret-not-granted", Detail: fmt.Sprintf("requests with the secret %s are refused, since the plugin has no "+
				"reference to it; run weir secret grant %s --holder-id %s", name, id, p.PrincipalID())})
		}
	}
	return all
}

// diagnosis examines the access of a plugin's principal to the events of its hooks.
type diagnosis struct {
	endpoint          *Endpoint
	caller, principal *op.View
	// scopes are the first scopes whose contents the principal can read, besides its own.
	scopes []urn.ID
	// accepted is set if one of these memberships is more than an offer.
	accepted bool
}

func (d *diagnosis) readScopes() {
	v, own := d.principal, d.endpoint.ID.WithPrefix(urn.PrefixScope)
	subject := tenancy.SubjectOf(v, v.Caller.ID)
	subject.EachHeld(v, func(h tenancy.Holding) bool {
		if h.ScopeID != own && h.Live(v.Time) && h.Role.Cap() >= op.Read && !h.InEnvironment {
			d.scopes = append(d.scopes, h.ScopeID)
			d.accepted = d.accepted || h.IsAccepted(v, v.Time)
		}
		return len(d.scopes) < examinedScopes
	})
}

// examine returns the reason why a granted hook gets no events, with its detail; empty if none is known.
func (d *diagnosis) examine(h integrations.Binding) (reason, detail string) {
	recent := d.recentEvents(h)
	if slices.ContainsFunc(recent, d.wouldRun) {
		return "", ""
	}
	entity, _, _ := strings.Cut(h.Name, ".")
	ofObjects, ofScopes := entity == op.EntityObject || entity == "*", entity == "custom" || entity == "inbound"
	remedy := d.endpoint.Plugin.AccessRemedy()
	switch {
	case len(d.scopes) == 0 && (ofScopes || ofObjects && !d.readsObject(h.Type)):
		return "no-access", "the hook runs only for targets that the plugin can read, and it is a member of no scope but its own; " + remedy
	case ofScopes && !d.accepted:
		return "not-accepted", "the memberships of the plugin are offers, which bring no custom or inbound events; ask a cluster administrator to " + remedy
	case len(recent) > 0 && h.Name == objectCreated:
		return "unreadable-events", fmt.Sprintf("the plugin could not read the objects of the latest events, such as %s; "+
			"share them into one of its scopes as they are created (weir object create --share), and check the rules that deny it read", recent[0].ID)
	case len(recent) > 0:
		return "unreadable-events", fmt.Sprintf("the plugin cannot read the targets of the latest events, such as %s; check the rules that deny it read, or %s", recent[0].ID, remedy)
	case entity == op.EntityObject && h.Type != "" && h.Type != objects.FileType && !d.readsObject(h.Type) && d.readsObject(""):
		return "no-matching-type", "the plugin can read objects, but none of this type yet; check the spelling of the type, or " + remedy
	}
	return "", ""
}

// wouldRun reports whether the hook would run if an event occurred now. A share that follows the creation of an object comes too late.
func (d *diagnosis) wouldRun(event events.Event) bool {
	if !d.endpoint.receives(d.caller, &event) {
		return false
	}
	sharedThen := func(scope urn.ID) bool { return events.InScope(d.principal, &event, scope) }
	return event.Type != objectCreated || slices.ContainsFunc(d.scopes, sharedThen) || sawThen(d.principal, &event)
}

// recentEvents returns the newest events since the installation that match a hook, and that the caller can list.
func (d *diagnosis) recentEvents(h integrations.Binding) []events.Event {
	p := d.endpoint.Plugin
	in := events.ListInput{Filter: events.Filter{Type: h.Name, TargetType: h.Type, Since: p.CreatedAt + 1}, Order: "-sequence", Paging: op.Paging{Limit: examinedEvents}}
	v := *d.caller
	if p.OrgID != "" {
		v.Trace.OrgID = p.OrgID
	}
	if !op.Authorize(events.List.Operation, v, in).Allowed {
		return nil
	}
	out, err := events.List.Answer(&v, in)
	if err != nil {
		return nil // the hook is then judged without events
	}
	return slices.DeleteFunc(out.(op.Page[events.Event]).Items, func(event events.Event) bool {
		return event.TargetID == p.ID || causedByPlugins(v.Now, event.Entry, p.ID)
	})
}

// readsObject reports whether the principal can read an object of a type, or of any type, that it has not created.
func (d *diagnosis) readsObject(typ string) bool {
	v := d.principal
	walk := v.Authorizer.Visible(v.Now, (&objects.ListInput{Type: typ}).VisibleTo(v))
	defer walk.Close()
	for range examinedObjects {
		if !walk.Next() {
			return walk.More()
		}
		if h, ok := objects.Find(v, walk.ID()); ok && h.CreatedBy != v.Caller.ID {
			return true
		}
	}
	return true // others can change its own objects
}

// receives reports whether the owner of an endpoint would get an event that matches its filters.
func (e *Endpoint) receives(v *op.View, event *events.Event) bool {
	owner, allowed := e.OwnerView(v)
	return allowed && Sees(owner, e.ID, event) && e.Wants(owner, event)
}
