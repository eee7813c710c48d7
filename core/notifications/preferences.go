package notifications

import (
	"cmp"
	"maps"
	"reflect"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// EntityPreferences is the entity of preferences. It uses the principal's ID.
const EntityPreferences = "notification_preferences"

// The settings of a channel.
const (
	Off       = "off"
	Immediate = "immediate"
	// Daily exists for e-mail only.
	Daily = "daily"
)

// OtherTopics is the topic whose settings apply where a topic has none.
const OtherTopics = "*"

// Channels contains the settings of one topic.
type Channels struct {
	InApp   string `cbor:"1,keyasint,omitempty" json:"in_app,omitempty" op:"enum=off|immediate" doc:"off or immediate"`
	Email   string `cbor:"2,keyasint,omitempty" json:"email,omitempty" op:"enum=off|immediate|daily" doc:"off, immediate, or daily for a digest"`
	Webhook string `cbor:"3,keyasint,omitempty" json:"webhook,omitempty" op:"enum=off|immediate" doc:"off or immediate"`
}

func (c Channels) of(channel string) string {
	switch channel {
	case rule.InApp:
		return c.InApp
	case rule.Email:
		return c.Email
	}
	return c.Webhook
}

// QuietHours is the part of each day in which e-mails and webhook messages wait.
type QuietHours struct {
	Start string `cbor:"1,keyasint" json:"start" op:"required" doc:"the local time at which they start, as HH:MM"`
	End   string `cbor:"2,keyasint" json:"end" op:"required" doc:"the local time at which they end, as HH:MM"`
}

// Preferences are the choices of one principal.
type Preferences struct {
	PrincipalID urn.ID              `cbor:"1,keyasint" json:"-"`
	Topics      map[string]Channels `cbor:"2,keyasint" json:"topics" doc:"the settings by topic; * applies where a topic has none, and the default is immediate"`
	DailyHour   int                 `cbor:"3,keyasint" json:"daily_hour" doc:"the local hour of the digest"`
	Timezone    string              `cbor:"4,keyasint" json:"timezone" doc:"the time zone of the digest and the quiet hours"`
	QuietHours  *QuietHours         `cbor:"5,keyasint,omitempty" json:"quiet_hours,omitempty" doc:"when e-mails and webhook messages wait"`
}

var preferences = state.NewTable(state.Spec[Preferences]{
	Space:      key.NotificationPreferences,
	Key:        (*Preferences).key,
	References: func(p *Preferences, to func(key.Key)) { to(state.Key(key.Principal, string(p.PrincipalID))) },
})

func (p *Preferences) key() key.Key {
	return state.Key(key.NotificationPreferences, string(p.PrincipalID))
}

func defaults(principal urn.ID) *Preferences {
	return &Preferences{PrincipalID: principal, Topics: map[string]Channels{}, DailyHour: 9, Timezone: "UTC"}
}

// PreferencesOf returns the preferences of a principal, or the defaults. Its topics must not be changed.
func PreferencesOf(v state.View, principal urn.ID) *Preferences {
	p := defaults(principal)
	if stored, ok := preferences.Get(v, p.key()); ok {
		state.Charge(v, len(stored.Topics)*4*state.StepWork)
		return stored
	}
	return p
}

// Setting returns Off, Immediate or Daily for a topic and a channel.
func (p *Preferences) Setting(topic, channel string) string {
	if topic == rule.Security {
		return Immediate
	}
	return cmp.Or(p.Topics[topic].of(channel), p.Topics[OtherTopics].of(channel), Immediate)
}

// StopEmail sets the e-mail of topics to Off for an existing principal, and records the change. It ignores the topic security.
func StopEmail(tx *op.Tx, principal urn.ID, topics ...string) {
	p := PreferencesOf(tx, principal)
	p.Topics = maps.Clone(p.Topics)
	for _, topic := range topics {
		c := p.Topics[topic]
		if topic != rule.Security {
			c.Email = Off
			p.Topics[topic] = c
		}
	}
	p.save(tx)
}

// store writes the preferences, and reports whether they have changed.
func (p *Preferences) store(tx *op.Tx) bool {
	if reflect.DeepEqual(p, PreferencesOf(tx, p.PrincipalID)) {
		return false
	}
	preferences.Put(tx.Tx, p)
	state.Wired[Wiring](tx).PlanDigest(tx, p.PrincipalID, false)
	return true
}

// save stores and records changed preferences.
func (p *Preferences) save(tx *op.Tx) {
	record := op.Record{Action: "update", Entity: EntityPreferences, TargetID: p.PrincipalID, After: p}
	if before, ok := preferences.Get(tx, p.key()); ok {
		record.Before = before
	}
	if p.store(tx) {
		tx.Record(record)
	}
}

var _ = op.NewEntity(Ops, op.Entity{
	Name: EntityPreferences, Since: feature.Notifications,
	Load: func(v state.View, id urn.ID) (op.EntityState, bool) {
		p, ok := preferences.Get(v, defaults(id).key())
		if !ok {
			return op.EntityState{}, false
		}
		return op.EntityState{Type: EntityPreferences, Ended: reflect.DeepEqual(p, defaults(id)), State: p, Content: p}, true
	},
	Rights: func(_ state.View, id urn.ID) (see, revert []op.Right) {
		own := []op.Right{{Target: op.Principal(id), Level: op.Own}, {Permission: op.Administer}}
		return own, own
	},
	Revert: func(tx *op.Tx, id urn.ID, past state.View) error {
		if !PreferencesOf(past, id).store(tx) {
			return op.NothingToRevert("the preferences are unchanged")
		}
		return nil
	},
})
