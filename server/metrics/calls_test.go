package metrics

import (
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

func TestUsageAndQuotasAreCounted(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	admin, ann := CountCalls(s.Admin()), CountCalls(s.User("usr_01890a5d0c1e7000a000000000000004"))
	type object = map[string]any
	org := testkit.Call(t, ann, op.Call{Op: "org.create"}, object{"owns_objects": true})["org"].(object)["id"]
	testkit.Call(t, admin, op.Call{Op: "plan.set"}, object{"name": "default", "currency": "EUR", "limits": []object{
		{"metric": "emails", "window": "month", "limit": 1}, {"metric": "stored_objects", "limit": 1}, {"metric": "stored_bytes", "limit": 1, "soft": true},
	}})
	event := func(key string, amount int) object { return object{"metric": "emails", "key": key, "amount": amount} }
	record := op.Call{Op: "usage.record"}
	testkit.Call(t, admin, record, object{"id": org, "events": []object{event("a", 1)}, "dry_run": true})
	testkit.Call(t, admin, record, object{"id": org, "events": []object{event("a", 1), event("b", 1), event("c", 1), event("a", 1), event("b", 1), event("a", 2)}})
	testkit.Refused(t, fault.QuotaExceeded, admin, record.Op, object{"id": org, "events": []object{event("d", 1)}, "enforce": true})
	note := object{"type": "note", "data": object{}}
	testkit.Call(t, ann, op.Call{Op: "object.create"}, note)
	testkit.Refused(t, fault.QuotaExceeded, ann, "object.create", note)

	testkit.EqualText(t, []uint64{admin.usage[0].Load(), admin.usage[1].Load(), admin.usage[2].Load()}, "[3 2 1]")
	counted := map[string][4]uint64{}
	for i, metric := range quotas {
		if n := [4]uint64{admin.exceeded[i].Load(), admin.warned[i].Load(), ann.exceeded[i].Load(), ann.warned[i].Load()}; n != [4]uint64{} {
			counted[metric] = n
		}
	}
	testkit.EqualText(t, counted, "map[application:[1 1 0 0] stored_bytes:[0 0 0 1] stored_objects:[0 0 1 0]]")
}
