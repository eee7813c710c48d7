package flow

import (
	"reflect"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// ScopeInput names a scope.
type ScopeInput struct {
	ID urn.ID `json:"id" op:"path,id=scp|org" doc:"ID of the scope"`
}

// SetChannelsInput contains the new channels of a scope.
type SetChannelsInput struct {
	ScopeInput
	Channels op.Patch[[]Channel] `json:"channels,omitzero" op:"required,max=100" doc:"the complete list; null accepts each share, and an empty list accepts none"`
}

var exampleChannels = ChannelList{sample.Scope, &[]Channel{{Name: "released", From: fromStage, ID: examplePipeline.ID, Stage: "approved"}}, 2}

// SetChannels replaces the channels of a scope.
var SetChannels = op.NewCommand(Channels, op.Spec[SetChannelsInput, ChannelList]{
	Name: "set", Since: feature.Pipelines, Summary: "Replace the channels of a scope.",
	Route: "PUT /v1/scopes/{id}/channels",
	Doc: "With a list of channels, a new share or a higher level needs a channel that matches. Existing shares stay, and the scopes below are " +
		"not affected. You must be able to see each scope, environment and pipeline in the list.",
	Access: op.May("scope_modify", op.Admin, func(in SetChannelsInput) op.Target { return op.Scope(in.ID) }),
	Faults: []fault.Code{fault.NotFound, fault.ValidationFailed, fault.VersionConflict, fault.ScopeFrozen, fault.OrgNotActive},
	Undo:   op.Reversible("channel.set"), Versioned: true,
	Validate: func(in *SetChannelsInput) *fault.Fault { return validateChannels(in.Channels.Or(nil)) },
	Example:  SetChannelsInput{ScopeInput{sample.Scope}, op.Put([]Channel{{Name: "notes", From: fromAny, Types: []string{"note"}}})}, Result: exampleChannels,
}, func(tx *op.Tx, in SetChannelsInput) (none ChannelList, _ error) {
	scope, ok := tenancy.Find(tx, in.ID)
	if !ok {
		return none, op.NotFound()
	}
	if f := tenancy.CheckOpenWithOrg(tx, scope.ID); f != nil {
		return none, f
	}
	l, existed := findChannels(tx, scope.ID)
	if f := tx.CheckVersion(l.Version, 0); f != nil {
		return none, f
	}
	for i, c := range in.Channels.Or(nil) {
		if err := c.checkSource(tx.View()); err != nil {
			return none, op.AtItem(err, "channels", i)
		}
	}
	if reflect.DeepEqual(l.Channels, in.Channels.Value) {
		return *l, nil
	}
	entry := op.Record{Action: "update", Entity: entityChannel, TargetID: scope.ID, ScopeID: scope.ID, After: l}
	if existed {
		entry.Before = new(*l)
	}
	l.replace(tx, in.Channels.Value)
	tx.Record(entry)
	return *l, nil
})

// GetChannels returns the channels of a scope.
var GetChannels = op.NewQuery(Channels, op.Spec[ScopeInput, ChannelList]{
	Name: "get", Summary: "Show the channels of a scope.", Route: "GET /v1/scopes/{id}/channels",
	Doc:     "Only the members of the scope can see them, except guests.",
	Access:  op.May("read", op.Read, func(in ScopeInput) op.Target { return op.Scope(in.ID) }),
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied},
	Example: ScopeInput{sample.Scope}, Result: exampleChannels,
}, func(v *op.View, in ScopeInput) (none ChannelList, _ error) {
	scope, ok := tenancy.Find(v, in.ID)
	if !ok {
		return none, op.NotFound()
	}
	if !(owned.Record{ScopeID: scope.ID}).Allows(v, owned.ScopeMember) {
		return none, fault.New(fault.PermissionDenied, "only the members of the scope can see its channels; ask an administrator of the scope for a role")
	}
	l, _ := findChannels(v, scope.ID)
	return *l, nil
})

// maxTypes limits the types in all channels of a scope, so that the list fits into one row.
const maxTypes = 2000

func validateChannels(channels []Channel) *fault.Fault {
	types := 0
	for i, c := range channels {
		at := "/channels/" + strconv.Itoa(i)
		if slices.ContainsFunc(channels[:i], func(other Channel) bool { return other.Name == c.Name }) {
			return fault.Invalid(at+"/name", "is the name of an earlier channel; choose another one")
		}
		types += len(c.Types)
		if types > maxTypes {
			return fault.Invalid(at+"/types", "exceeds the limit of 2,000 types in all channels; remove some")
		}
		if member, problem := c.problem(); problem != "" {
			return fault.Invalid(at+member, problem)
		}
	}
	return nil
}

// problem returns the pointer of an invalid member and its problem, or empty texts.
func (c *Channel) problem() (member, problem string) {
	switch {
	case c.From == fromScope && !urn.IsValid(c.ID, urn.PrefixScope, urn.PrefixOrg):
		return "/id", "must be the ID of a scope"
	case c.From == fromEnvironment && c.ID != "" && !urn.IsValid(c.ID, urn.PrefixEnvironment):
		return "/id", "must be the ID of an environment, or absent"
	case c.From == fromStage && !urn.IsValid(c.ID, pipelines.Prefix):
		return "/id", "must be the ID of a pipeline"
	case c.From == fromAny && c.ID != "":
		return "/id", "must be absent if from is any"
	case (c.From == fromStage) != (c.Stage != ""):
		return "/stage", "is required if from is stage, and must be absent otherwise"
	}
	if i := slices.IndexFunc(c.Types, func(name string) bool { return name == "" || len(name) > 128 }); i >= 0 {
		return "/types/" + strconv.Itoa(i), "must have 1 to 128 bytes"
	}
	return "", ""
}

// checkSource returns an error unless the caller can see the source of a channel. It is the same for unknown and hidden IDs.
func (c *Channel) checkSource(v *op.View) error {
	state.Charge(v, 2*state.RecordWork)
	seen := true
	switch {
	case c.From == fromStage:
		p, ok := FindPipeline(v, c.ID)
		if seen = ok && (owned.Record{ScopeID: p.ScopeID}).Allows(v, pipelines.See); seen && !p.HasStage(c.Stage) {
			return fault.Invalid("/stage", "must be the name of a stage of the pipeline")
		}
	case c.From == fromScope:
		h, ok := tenancy.Find(v, c.ID)
		seen = ok && v.Decide("read", op.Read, op.Scope(h.ID)).Allowed
	case c.ID != "": // an environment has a scope with the same digits
		h, ok := tenancy.Find(v, c.ID.WithPrefix(urn.PrefixScope))
		seen = ok && h.Kind == fromEnvironment && v.Decide("read", op.Read, op.Scope(h.ID)).Allowed
	}
	if !seen {
		f := op.NotFound()
		return f.At(fault.Item{Pointer: "/id", Code: string(f.Code), Detail: f.Detail})
	}
	return nil
}
