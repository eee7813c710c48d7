package notifications

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/weir-store/weir/core/calendar"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
)

const (
	maxTopics = 100
	// ClockLayout is the form of the times in QuietHours.
	ClockLayout = "15:04"
)

// PreferencesOutput contains the preferences of the caller.
type PreferencesOutput struct {
	Preferences
	Email string `json:"email" doc:"the status of your address: ok, suppressed, unverified or none; only ok receives notifications"`
}

var examplePreferences = PreferencesOutput{
	Preferences{Topics: map[string]Channels{"billing": {Email: Daily}}, DailyHour: 9, Timezone: "Europe/Berlin"}, mail.AddressOK,
}

// GetPreferences returns the preferences of the caller.
var GetPreferences = op.NewQuery(Ops, op.Spec[op.Nothing, PreferencesOutput]{
	Name:    "preferences",
	Summary: "Show your notification preferences, and whether e-mail can reach you.",
	Route:   "GET /v1/notifications/preferences",
	Access:  op.Anyone("read"),
	Result:  examplePreferences,
}, func(v *op.View, _ op.Nothing) (PreferencesOutput, error) {
	_, status := mail.AddressOf(v.Now, v.Sealer, v.Caller.ID)
	return PreferencesOutput{*PreferencesOf(v, v.Caller.ID), status}, nil
})

// SetPreferencesInput is the input of SetPreferences. Absent members get their defaults.
type SetPreferencesInput struct {
	Topics     map[string]Channels `json:"topics,omitempty" doc:"the settings of up to 100 topics; * applies where a topic has none, and the default is immediate"`
	DailyHour  *int                `json:"daily_hour,omitempty" op:"min=0,max=23" doc:"the local hour of the digest, 0 to 23; default 9"`
	Timezone   string              `json:"timezone,omitempty" op:"compared,max=64" doc:"an IANA time zone, such as Europe/Berlin; default UTC"`
	QuietHours *QuietHours         `json:"quiet_hours,omitempty" doc:"when e-mails and webhook messages wait"`
	Email      string              `json:"email,omitempty" op:"enum=ok|suppressed|unverified|none" doc:"ignored, so that you can send back the preferences that you have read"`
	// AddressStatus is prepared, because only the receiving node can decrypt identifiers.
	AddressStatus string `json:"address_status,omitempty" op:"prepared" doc:"the status of the caller's address"`
}

var pointerEscapes = strings.NewReplacer("~", "~0", "/", "~1")

func (in *SetPreferencesInput) validate() *fault.Fault {
	if len(in.Topics) > maxTopics {
		return events.Invalid("topics", "must have at most 100 fields; use * for the others")
	}
	for _, topic := range slices.Sorted(maps.Keys(in.Topics)) {
		c := in.Topics[topic]
		switch {
		case topic != OtherTopics && !rule.IsTopic(topic):
			return events.Invalid("topics/"+pointerEscapes.Replace(topic[:min(len(topic), 80)]), "is not a topic, which "+rule.TopicForm)
		case topic == rule.Security && (c.InApp == Off || c.Webhook == Off || cmp.Or(c.Email, Immediate) != Immediate):
			return events.Invalid("topics/"+topic, "accepts only immediate")
		}
	}
	switch q := in.QuietHours; {
	case q == nil:
	case !isClock(q.Start):
		return events.Invalid("quiet_hours/start", "must be a time from 00:00 to 23:59")
	case !isClock(q.End):
		return events.Invalid("quiet_hours/end", "must be a time from 00:00 to 23:59")
	case q.Start == q.End:
		return events.Invalid("quiet_hours/end", "must differ from start; to receive nothing, set the channels to off")
	}
	return nil
}

func isClock(text string) bool {
	_, err := time.Parse(ClockLayout, text)
	return err == nil && len(text) == len(ClockLayout)
}

func (in *SetPreferencesInput) prepare(env op.Env) error {
	if _, err := op.Use[calendar.Calendar](env).Zone(in.Timezone); err != nil {
		return err
	}
	return env.Look(func(v *op.View) { _, in.AddressStatus = mail.AddressOf(v, env, v.Caller.ID) })
}

// SetPreferences replaces the preferences of the caller.
var SetPreferences = op.NewCommand(Ops, op.Spec[SetPreferencesInput, PreferencesOutput]{
	Name:     "set_preferences",
	Since:    feature.Notifications,
	Summary:  "Replace your notification preferences.",
	Doc:      "Absent fields get their defaults. Preferences apply to all organizations, so the key of an organization cannot change them.",
	Route:    "PUT /v1/notifications/preferences",
	Access:   op.Anyone("update"),
	Faults:   []fault.Code{fault.PermissionDenied},
	Example:  SetPreferencesInput{Topics: examplePreferences.Topics, Timezone: examplePreferences.Timezone},
	Result:   examplePreferences,
	Undo:     op.Reversible("notification.set_preferences"),
	Validate: (*SetPreferencesInput).validate,
	Needs:    []op.Service{op.ServiceOf[calendar.Calendar]()},
	Prepare:  func(env op.Env, in *SetPreferencesInput) (string, error) { return "", in.prepare(env) },
}, func(tx *op.Tx, in SetPreferencesInput) (PreferencesOutput, error) {
	if err := tx.View().RequireClusterWide("update"); err != nil {
		return PreferencesOutput{}, err
	}
	p := defaults(tx.Caller.ID)
	maps.Copy(p.Topics, in.Topics)
	p.Timezone, p.QuietHours = cmp.Or(in.Timezone, p.Timezone), in.QuietHours
	p.DailyHour = optional.Or(in.DailyHour, p.DailyHour)
	p.save(tx)
	return PreferencesOutput{*p, in.AddressStatus}, nil
})
