package flow

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Channels are the operations on channels.
var Channels = &op.Set{Noun: entityChannel, Group: "Release", Short: "Restrict the objects that a scope accepts", InOrgs: true, Doc: "Channels restrict from " +
	"where objects may be shared into a scope. They give no access."}

const entityChannel = "channel"

// The values of Channel.From.
const (
	fromScope       = "scope"
	fromEnvironment = "environment"
	fromStage       = "stage"
	fromAny         = "any"
)

// Channel is one way by which objects may be shared into a scope.
type Channel struct {
	Name  string   `cbor:"1,keyasint" json:"name" op:"required,compared,min=1,max=128" doc:"its name, which is unique in the list"`
	From  string   `cbor:"2,keyasint" json:"from" op:"required,enum=scope|environment|stage|any" doc:"scope: the object is shared there; environment: it is promoted from there; stage: it is at a stage, and neither it nor its files have changed since; or any"`
	ID    urn.ID   `cbor:"3,keyasint,omitempty" json:"id,omitempty" op:"id=scp|org|env|pip" doc:"the scope, the environment or the pipeline; without it, environment accepts each promotion"`
	Stage string   `cbor:"4,keyasint,omitempty" json:"stage,omitempty" op:"compared,min=1,max=64" doc:"for stage, the name of the stage"`
	Types []string `cbor:"5,keyasint,omitempty" json:"types,omitempty" op:"compared=object_type,min=1,max=100" doc:"only objects of these types; all if absent"`
}

// ChannelList contains the channels of a scope.
type ChannelList struct {
	ScopeID urn.ID `cbor:"1,keyasint" json:"scope_id" doc:"ID of the scope"`
	// Channels is a pointer, since an empty list differs from none.
	Channels *[]Channel `cbor:"2,keyasint" json:"channels" doc:"null if the scope accepts each share; an empty list accepts none"`
	Version  uint64     `cbor:"3,keyasint" json:"version" doc:"increases with each change; 1 before the first"`
}

// ETagVersion returns the version for the ETag header.
func (l ChannelList) ETagVersion() uint64 { return l.Version }

var channelSpace = key.Declare(key.Space{ID: 0xE219, Layer: layer, Name: "channel", Hot: true})

var channelLists = state.NewTable(state.Spec[ChannelList]{
	Space:      channelSpace,
	Parts:      func(l *ChannelList) []any { return []any{l.ScopeID} },
	References: func(l *ChannelList, to func(key.Key)) { to(state.Key(key.Scope, l.ScopeID)) },
})

// findChannels returns the row of a scope, or a row without a list. That row has a version too, so the first PUT is not a creation.
func findChannels(v state.View, scope urn.ID) (*ChannelList, bool) {
	if urn.IsValid(scope, urn.PrefixScope, urn.PrefixOrg) {
		if l, ok := channelLists.Find(v, scope); ok {
			return l, true
		}
	}
	return &ChannelList{ScopeID: scope, Version: 1}, false
}

func (l *ChannelList) replace(tx *op.Tx, channels *[]Channel) {
	l.Channels = channels
	l.Version++
	channelLists.Put(tx.Tx, l)
}

// CheckShare returns an error unless the channels of a scope accept an object.
func CheckShare(tx *op.Tx, scope urn.ID, object *objects.Header) error {
	return checkChannels(tx, scope, object, "")
}

// blocked is the same for all channels, so it reveals nothing about the scopes and pipelines that they name.
var blocked = fault.Reason("flow-blocked-by-channels", "no channel of the scope accepts this object; see weir channel get")

// checkChannels returns flow-blocked unless a scope accepts a new share of an object, or a higher level. Call it before the share
// is stored. environment is the ID of the environment that the object is promoted from, or empty.
func checkChannels(tx *op.Tx, scope urn.ID, object *objects.Header, environment urn.ID) error {
	if !urn.IsValid(scope, urn.PrefixScope, urn.PrefixOrg) {
		return nil
	}
	l, ok := channelLists.Peek(tx, channelLists.Key(scope))
	if !ok || l.Channels == nil || slices.ContainsFunc(*l.Channels, func(c Channel) bool { return c.matches(tx, object, environment) }) {
		return nil
	}
	return fault.New(fault.FlowBlocked, "%s", blocked)
}

func (c *Channel) matches(tx *op.Tx, object *objects.Header, environment urn.ID) bool {
	state.Charge(tx, state.StepWork+len(c.Types)*state.ByteWork)
	if len(c.Types) > 0 && !slices.Contains(c.Types, object.Type) {
		return false
	}
	switch c.From {
	case fromScope:
		state.Charge(tx, sourceWork)
		return isShared(tx, c.ID, object.ID) && isInEffect(tx, c.ID)
	case fromEnvironment:
		return environment != "" && (c.ID == "" || c.ID == environment)
	case fromStage:
		state.Charge(tx, sourceWork)
		return c.hasAtStage(tx.View(), object)
	}
	return c.From == fromAny
}

// sourceWork is the price of looking for the share or the stage that a channel names. Most objects have none.
const sourceWork = state.RecordWork / 3

// hasAtStage reports whether an object is unchanged at the stage of the channel. A share includes the files, so they must be unchanged too.
func (c *Channel) hasAtStage(v *op.View, object *objects.Header) bool {
	if s, ok := stages.Peek(v, stages.Key(c.ID, object.ID)); !ok || s.Stage != c.Stage || !s.visit().holdsFor(v, object) {
		return false
	}
	state.Charge(v, 2*state.RecordWork)
	_, _, inEffect := StageOf(v, c.ID, object.ID)
	return inEffect
}
