package backup_test

import (
	"testing"

	"github.com/weir-store/weir/tests/testkit/story"
)

// modelBeforeBackup leaves one reference build ready, and one unfinished.
const modelBeforeBackup = `root principal.permit {"id":"$pat","permission":"data.read"}
root principal.permit {"id":"$pat","permission":"data.write"}
root scope.create {"name":"Staff","model_key":"crm/staff"} staff=id
root rule.create {"name":"r","rule_type":"redaction","effect":"deny","model_key":"crm/hide",` +
	`"conditions":{"object_type":"contact","redactions":{"data.mobile":{}}},` +
	`"targets":[{"target_type":"principal","target_id":"$pat"}]} rule=id
otto@org object.create {"type":"contact","data":{"n":1,"phone":"hush"}} a=id
zoe object.create {"type":"contact","data":{"n":2}} b=id
otto@org object.create {"type":"call","data":{"to":"$a"}}
zoe object.create {"type":"visit","data":{"to":"$b"}}
root contract.set {"type":"contact","schema":{},"renamed":{"data.phone":"data.mobile"},"model_key":"crm/contact"}
root contract.set {"type":"call","schema":{},` + builtReference + `}
link
root contract.set {"type":"visit","schema":{},` + builtReference + `} -> references.0.build.status=building
zoe object.create {"type":"note","data":{"n":2}} note=id
pat%before object.patch {"id":"$note","patch":{"n":20},"all_data":true}`

const builtReference = `"references":[{"path":"data.to","type":"contact","on_delete":"restrict","existing":true}]`

const modelAfterRestore = `root cluster.resume {}
pat object.list {"type":"contact","all_data":true} -> items.*.data.n=1,2 !~hush
pat object.count {"type":"contact","all_data":true,"filter":"data.phone = 'hush'"} -> count=0
root object.list {"type":"contact","all_data":true} -> permission-denied
pat object.patch {"id":"$a","patch":{"n":10},"all_data":true} -> data.n=10 !~hush
pat rollback.create {"request_id":"before","all_data":true} -> rolled_back.#=1
zoe object.get {"id":"$note"} -> data.n=2
otto object.patch {"id":"$a","patch":{"mobile":"other"}} -> validation-failed ~renamed

root scope.list {"model_key":"crm/staff"} -> items.*.id=$staff
root rule.list {"model_key":"crm/"} -> items.*.id=$rule
root contract.get {"type":"contact"} -> model_key=crm/contact
root scope.create {"name":"Other","model_key":"crm/staff"} -> already-exists

root contract.get {"type":"call"} -> references.0.build.status=ready references.0.build.has_dangling=false
otto object.delete {"id":"$a"} -> precondition-failed
root contract.get {"type":"visit"} -> references.0.build.status=building
link
root contract.get {"type":"visit"} -> references.0.build.status=ready references.0.build.has_dangling=false
zoe object.delete {"id":"$b"} -> precondition-failed`

func TestRestoreKeepsTheModelAndAllData(t *testing.T) {
	t.Parallel()

	users := []string{"pat", "otto", "zoe"}
	n := newSealed(t)
	before := story.New(t, n.Solo)
	before.Play(modelBeforeBackup)

	for _, name := range users {
		before.Play(name + ` key.create {"id":"$` + name + `","name":"k"} ` + name + `_key=token`)
	}

	restored := n.restoreBeside(n.pass(0))

	after := story.Unseeded(t, restored.Solo)
	after.Names = before.Names
	for _, name := range users {
		after.Callers[name] = restored.As(before.Names[name+"_key"])
	}

	after.Play(modelAfterRestore)
	after.Comply()
}
