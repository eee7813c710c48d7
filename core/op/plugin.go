package op

import (
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/urn"
)

// deniedToPlugin reports whether the caller is a plugin that cannot run an operation, whatever its grants are: the operation
// concerns credentials or the values of secrets, ignores its caller, or does not have one request and one reply in JSON.
func (c *Caller) deniedToPlugin(o *Operation) bool {
	return c.PluginID != "" && (o.credentials || o.Secret || Discloses(o) || o.Open || o.Inbound != nil ||
		o.Kind != KindCommand && o.Kind != KindQuery || o.Intake != nil || o.Download || o.Tus || o.Waiting != nil)
}

// Ungranted returns the denial of an operation that is outside the permission scopes of the caller's key, or the grants of a plugin; nil for others.
func Ungranted(c *Caller, o *Operation) *Decision {
	switch {
	case c.deniedToPlugin(o):
		return &Decision{Visible: true, NotForPlugins: true}
	case !c.keyPermits(o):
		return &Decision{Visible: true, MissingScope: keyscope.Scope(o.Name)}
	}
	return nil
}

// Annotate adds an ID to the metadata of the last audit entry, unless it is there. The members are named name_1, name_2 and so on.
func (tx *Tx) Annotate(name string, id urn.ID) {
	if len(tx.records) > 0 {
		tx.records[len(tx.records)-1].annotate(name, id)
	}
}

// AnnotateLater is Annotate for the entry about a target that the handler has not recorded yet.
func (tx *Tx) AnnotateLater(target urn.ID, name string, id urn.ID) {
	tx.AfterHandler(func() error {
		for i := len(tx.records) - 1; i >= 0; i-- {
			if tx.records[i].TargetID == target {
				tx.records[i].annotate(name, id)
				break
			}
		}
		return nil
	})
}

func (r *Record) annotate(name string, id urn.ID) {
	n := 1
	for _, m := range r.Metadata {
		if m.Name != name+"_"+strconv.Itoa(n) {
			continue
		}
		n++
		if m.Value == string(id) {
			return
		}
	}
	r.Metadata = append(slices.Clip(r.Metadata), fault.Member{Name: name + "_" + strconv.Itoa(n), Value: string(id)})
}
