package deployments

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// BlockingObject is an object that causes an item of blocked_by.
type BlockingObject struct {
	ID    urn.ID `json:"id" doc:"ID of the object"`
	Cause string `json:"cause" doc:"the item of blocked_by: the name of a stage gate, object-unavailable or rule-denied"`
}

// obstacles are the things that keep a deployment from starting.
type obstacles struct {
	// names are the items of blocked_by.
	names []string
	// objects has the objects that cause an item, including those that the caller cannot read.
	objects map[string][]urn.ID
}

func (o *obstacles) addIf(blocked bool, name string, objects ...urn.ID) {
	if !blocked {
		return
	}
	if o.objects == nil {
		o.objects = map[string][]urn.ID{}
	}
	o.names, o.objects[name] = append(o.names, name), objects
}

// namer selects the objects that the caller of a view may be told about. It decides once about each.
type namer struct {
	view    *op.View
	allowed map[urn.ID]bool
}

func newNamer(v *op.View) namer { return namer{v, map[urn.ID]bool{}} }

// readable returns the objects that the caller can read.
func (n namer) readable(ids []urn.ID) []urn.ID {
	if state.InCommand(n.view.Now) && !feature.BlockingObjects.Enabled(n.view.Now) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(ids), func(id urn.ID) bool {
		if _, known := n.allowed[id]; !known {
			n.allowed[id] = n.view.Decide("read", op.Read, op.Object(id)).Allowed
		}
		return !n.allowed[id]
	})
}

// blocking returns up to maxObjects readable objects with their causes, in the order of blocked_by.
func (n namer) blocking(o obstacles) (all []BlockingObject) {
	for _, name := range o.names {
		for _, id := range n.readable(o.objects[name]) {
			if len(all) == maxObjects {
				return all
			}
			all = append(all, BlockingObject{id, name})
		}
	}
	return all
}

// explain adds the obstacles to the fault of a start.
func (o *obstacles) explain(v *op.View, f *fault.Fault) *fault.Fault {
	f = f.With("blocked_by", o.names)
	ids := slicesx.Map(newNamer(v).blocking(*o), func(b BlockingObject) string { return string(b.ID) })
	if len(ids) == 0 {
		return f
	}
	slices.Sort(ids)
	return f.With("object_ids", slices.Compact(ids))
}
