package model

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/tenancy"
)

// writeScope creates or updates a scope, but leaves wider public access to publish.
func (a applier) writeScope(c *Change) error {
	if c.Action == Update {
		return a.updateScope(c)
	}

	if c.stored != nil {
		if err := a.update(tenancy.Update.Operation, c.stored, object{"model_key": nil}); err != nil {
			return err
		}
	}

	return a.create(c.identity, c.to)
}

func (a applier) updateScope(c *Change) error {
	changes := c.changed()
	if c.WidensAccess {
		changes["public"] = commonPublic(c.from["public"], c.to["public"])
		if equal(changes["public"], c.from["public"]) {
			delete(changes, "public")
		}
	}

	if len(changes) == 0 {
		return nil
	}

	if changes["metadata"] != nil {
		changes["metadata"] = metadataPatch(c.from, c.to)
	}

	output, err := a.changeScope(merged(changes, object{"id": c.stored.id, "version": c.stored.version}))
	c.stored.wrote(output)

	return err
}

// metadataPatch returns the member metadata for the update of a scope, in which null removes a key.
func metadataPatch(from, to object) object {
	patch := object{}
	for name := range asObject(from["metadata"]) {
		patch[name] = nil
	}

	return merged(patch, asObject(to["metadata"]))
}

func (a applier) publish(c *Change) error {
	if !c.WidensAccess {
		return nil
	}

	_, err := a.changeScope(object{"id": a.scopeIDs[c.Name], "public": c.to["public"]})

	return err
}

// changeScope updates a scope. A rule of the application can deny that, as each one against write in the scope does. It
// is then unbound and bound again in one batch with the update, so that no other call finds the scope without it.
func (a applier) changeScope(input object) (object, error) {
	output, err := a.call(tenancy.Update.Operation, input)
	steps := []step{{tenancy.Update.Operation, input}}

	var passed []string
	for rule := a.ownDenier(err); rule != "" && !slices.Contains(passed, rule); rule = a.ownDenier(err) {
		passed = append(passed, rule)
		binding := object{"id": rule, "target_type": rules.TargetScope, "target_id": input["id"]}
		steps = slices.Concat([]step{{rules.Unbind.Operation, binding}}, steps, []step{{rules.Bind.Operation, binding}})

		var outputs []any
		if outputs, err = a.batch(steps); err == nil {
			output = asObject(outputs[len(passed)])
		}
	}

	return output, err
}

// ownDenier returns the ID of the application's rule that has caused an error, or an empty text.
func (a applier) ownDenier(err error) string {
	f, ok := fault.Of(err)
	if !ok {
		return ""
	}

	for _, m := range f.Members {
		if m.Name != "denied_by" {
			continue
		}

		rule, _ := a.call(rules.Get.Operation, object{"id": m.Value}) // the caller returns the denial instead
		if strings.HasPrefix(asText(rule["model_key"]), a.App+"/") {
			return asText(rule["id"])
		}
	}

	return ""
}
