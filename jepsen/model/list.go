package model

import (
	"fmt"

	"github.com/weir-store/weir/jepsen/history"
)

// ListStep is the kind of call in a history of lists.
type ListStep string

// Calls that concern the items of a list. In the result of a query, an update can also create or delete an item.
const (
	Create ListStep = "create"
	Delete ListStep = "delete"
	List   ListStep = "list"
)

// ListInput is a call that concerns one list. Values are unique.
type ListInput struct {
	List  string   `json:"list"`
	Step  ListStep `json:"step"`
	Value string   `json:"value,omitempty"`
}

// ListOutput contains the values in all pages of a list.
type ListOutput struct {
	Values []string `json:"values,omitempty"`
}

type listed = history.Operation[ListInput, ListOutput]

// happened reports whether a call certainly took effect, and might whether it possibly did.
func happened(o *listed) bool { return o.Outcome == history.OK || settled(o) }

func might(o *listed) bool { return o.Outcome == history.OK || o.Outcome == history.Unknown }

// settled reports whether a call with unknown outcome took effect according to the audit trail.
func settled(o *listed) bool { return o.Outcome == history.Unknown && o.Revision > 0 }

// lifetime contains the creation and deletion of an item.
type lifetime struct{ created, deleted *listed }

// Complete returns violations of lists: missing items that existed during the whole call, items
// that did not exist at any time during the call, and duplicates. Pages may have different
// revisions.
func Complete(ops []listed) (wrong []string) {
	lives := map[string]map[string]*lifetime{}
	for i := range ops {
		o := &ops[i]
		things := lives[o.Input.List]
		if things == nil {
			things = map[string]*lifetime{}
			lives[o.Input.List] = things
		}
		if o.Input.Step == List {
			continue
		}
		l := things[o.Input.Value]
		if l == nil {
			l = &lifetime{}
			things[o.Input.Value] = l
		}
		if o.Input.Step == Create {
			l.created = o
		} else if l.deleted == nil || !happened(l.deleted) {
			l.deleted = o
		}
	}
	for i := range ops {
		if o := &ops[i]; o.Input.Step == List && o.Outcome == history.OK {
			wrong = append(wrong, incomplete(o, lives[o.Input.List])...)
		}
	}
	return wrong
}

func incomplete(o *listed, things map[string]*lifetime) (wrong []string) {
	say := func(what, value string) {
		wrong = append(wrong, fmt.Sprintf("%s from %d to %d %s %s", o.Input.List, o.Call, o.Return, what, value))
	}
	shown := map[string]bool{}
	for _, value := range o.Output.Values {
		l := things[value]
		switch {
		case shown[value]:
			say("shows twice", value)
		case l == nil || l.created == nil || !might(l.created) || l.created.Call > o.Return:
			say("shows what was not created:", value)
		case l.deleted != nil && happened(l.deleted) && l.deleted.Return < o.Call:
			say("shows what was deleted:", value)
		}
		shown[value] = true
	}
	for value, l := range things {
		there := l.created != nil && happened(l.created) && l.created.Return < o.Call
		going := l.deleted != nil && might(l.deleted) && l.deleted.Call < o.Return
		if there && !going && !shown[value] {
			say("misses", value)
		}
	}
	return wrong
}
