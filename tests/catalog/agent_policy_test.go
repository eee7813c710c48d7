package catalog_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
)

// TestAgentPolicies runs each command that agents can run, by an agent that is not confined to the organization.
func TestAgentPolicies(t *testing.T) {
	t.Parallel()
	commands := slices.DeleteFunc(catalog.Operations(), func(o *op.Operation) bool {
		return o.Kind != op.KindCommand || !op.Delegable(o)
	})

	eachOf(t, commands, func(t *testing.T, o *op.Operation, _ []step, sc scenario) {
		t.Parallel()
		p, call := playAsAgent(t, o, sc)

		for _, policy := range []string{tenancy.AgentsRead, tenancy.AgentsPropose} {
			p.script(`alice org.update {"id":"$tenant","agents":"` + policy + `"}`)

			id := p.recordOf(o, call)
			if id != "" && o.Name != "upload.append" && len(actionsOn(t, p.runner(call.as), id, o.Name)) > 0 {
				t.Errorf("with agents %s, access.actions lists %s on %s", policy, o.Name, id)
			}

			reply, err := p.run(call, "")
			if err == nil && o.Name == "object.import" && strings.Contains(string(reply.Output), "agents only") {
				continue // its rows fail separately
			}

			if f, ok := fault.Of(err); !ok || !strings.Contains(f.Detail, "agents only "+policy) {
				t.Fatalf("%s with agents %s = %v, want the refusal of the organization", o.Name, policy, err)
			}
		}

		p.script(`alice org.update {"id":"$tenant","agents":"write"}`)
		p.must(call)
	})
}

// playAsAgent is playInTenant with an agent of Alice as the caller of the call. Only its own uploads and changes are
// open to an agent, so it makes these first.
func playAsAgent(t *testing.T, o *op.Operation, sc scenario) (*scenarioStore, step) {
	t.Helper()
	p, call := playInTenant(t, o, sc)
	scopes := `["*.read","object.*","` + o.Noun + `.*","file.*","scope.*","upload.*"]`
	made := p.must(step{as: "alice", op: "agent.create", input: `{"name":"bot","scopes":` + scopes + `}`})
	p.tokens["bot"] = member(t, made, "token")
	call.as = "bot"

	switch o.Name {
	case "upload.append":
		p.script(`bot upload.create {"object_id":"$note","key":"b.txt","length":6} upload=id`)
	case "rollback.create":
		p.script(`bot object.patch {"id":"$note","patch":{"n":1}}
alice audit.entries {"target_id":"$note","action":"update"} entry=items.0.id`)
	}

	return p, call
}
