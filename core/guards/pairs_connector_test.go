package guards_test

import (
	"testing"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

// connectorCaller is the name of the connector's principal, and of the caller that runs the steps of a partner.
const connectorCaller = "partner"

var notesBothWays = connector.TermsInput{Send: []string{"note"}, Receive: []string{"note"}}

// partner is a second cluster that can be connected to the organization of a story.
type partner struct {
	s           *story.Store
	here, there *testkit.Side
	// original is the partner's object of the last step create, and version counts the steps update.
	original urn.ID
	version  int
}

// addPartner adds the caller partner, whose operations are the steps of partner.run. Only a script with such a step
// pays for a second store. Until then, $con and $outgoing name records that do not exist.
func addPartner(t *testing.T, s *story.Store) {
	t.Helper()
	p := &partner{s: s}
	s.Names["con"] = "con_01890a5d0c1e7000a0000000000000ff"
	s.Names["outgoing"] = "scp_01890a5d0c1e7000a0000000000000ff"
	s.Callers[connectorCaller] = story.Func(func(call *op.Call) any {
		if p.here == nil {
			p.here, p.there = testkit.NewSides(s.Solo, s.Solo.Token(testkit.OrgOwner))
			p.here.Owner = s.Callers["una"]
			p.here.OrgID = urn.ID(s.Names["org"])
		}

		output := p.run(t, call.Op)
		if c := p.here.Row(); c != nil {
			s.Names["con"] = string(c.ID)
			s.Names["agreement"] = c.Offered
			s.Names["outgoing"] = string(c.OutgoingScopeID())
			s.Names["incoming"] = string(c.IncomingScopeID)
			s.Names[connectorCaller] = string(c.PrincipalID())
		}

		return output
	})
}

// transfer is the output of a step that moves an object between the clusters.
type transfer struct {
	Applied bool   `json:"applied"`
	Import  urn.ID `json:"import"`
}

func (p *partner) run(t *testing.T, step string) any {
	t.Helper()
	switch step {
	case "announce":
	case "invite":
		return p.there.Invite(notesBothWays)
	case "pair":
		p.here.Pair(notesBothWays)
	case "connect":
		p.here.Connect(notesBothWays)
	case "identity":
		return testkit.Must(p.there, connector.ShowIdentity.Call, connector.IdentityInput{})
	case "fetch":
		note := urn.ID(p.s.Names["note"])
		p.here.Send(note)
		_, arrived := p.there.Imports()[note]

		return transfer{Applied: arrived}
	case "create":
		p.original = p.there.Share("note", `{"n":1,"ssn":"123"}`)

		return p.send()
	case "update":
		p.version++
		p.there.Store.Call(p.there.Owner, "object.patch", `{"id":%q,"patch":{"n":%d}}`, p.original, 1+p.version)

		return p.send()
	case "delete":
		p.there.Store.Call(p.there.Owner, "object.delete", `{"id":%q}`, p.original)

		return p.send()
	default:
		t.Fatalf("the partner has no step %s", step)
	}

	return nil
}

// send delivers the state of the original. The import is empty if una cannot read it.
func (p *partner) send() transfer {
	before := p.here.Flow().In.Outcomes
	p.there.Send(p.original)
	after := p.here.Flow().In.Outcomes
	applied := after[wire.Applied] > before[wire.Applied] || after[wire.Withdrawn] > before[wire.Withdrawn]

	return transfer{Applied: applied, Import: p.here.Imports()[p.original].ID}
}

// importStory connects the organization to a partner, and lets zoe read the first import.
const importStory = `una org.add_member {"id":"$org","usr_id":"$zoe","role":"member"}
	partner connect {}
	partner create {} note=import -> applied=true
	una scope.add_member {"id":"$incoming","principal_id":"$zoe","role":"viewer"}`

// A rule with the reach organization covers the objects that a connector imports, for the owners too.
func TestReachCoversImports(t *testing.T) {
	t.Parallel()
	const (
		boundToOrg = `"scope_id":"$org","targets":[{"target_type":"scope","target_id":"$org"}]`
		deny       = `una rule.create {"name":"r","rule_type":"access","effect":"deny",` + boundToOrg
		redact     = `una rule.create {"name":"r","rule_type":"redaction","effect":"deny",` + boundToOrg +
			`,"conditions":{"redactions":{"data.ssn":{"strategy":"omit"}}}`
	)

	for name, script := range map[string]string{
		"read": deny + `,"conditions":{"action":"read"}} rule=id
			zoe object.get {"id":"$note"} -> data.n=1
			una rule.update {"id":"$rule","reach":"organization"}
			zoe object.get {"id":"$note"} -> not-found
			una object.get {"id":"$note"} -> not-found
			zoe object.list {} -> items.#=0
			zoe object.list {"type":"note","filter":"data.n = 1"} -> items.#=0
			zoe object.count {"type":"note"} -> count=0
			zoe object.export {"type":"note"} -> items.#=0
			zoe access.check {"action":"read","object_id":"$note"} -> allowed=false
			una rule.archive {"id":"$rule"}
			zoe object.list {} -> items.#=1`,
		"redaction": redact + `,"reach":"organization"}
			zoe object.get {"id":"$note"} -> data.n=1 data.ssn=
			una object.get {"id":"$note"} -> data.n=1 data.ssn=
			zoe object.list {} -> items.#=1 items.0.data.ssn=
			zoe object.export {"type":"note"} -> items.#=1 items.0.data.ssn=`,
		"create": deny + `,"conditions":{"action":"create"},"reach":"organization"}
			partner update {} -> applied=true
			partner create {} -> applied=false
			zoe object.list {} -> items.#=1`,
		"update": deny + `,"conditions":{"action":"update"},"reach":"organization"}
			partner update {} -> applied=false
			zoe object.get {"id":"$note"} -> data.n=1
			partner create {} -> applied=true`,
		"the partner can withdraw its object": deny + `,"conditions":{"action":"delete"},"reach":"organization"}
			partner delete {} -> applied=true
			zoe object.list {} -> items.#=0`,
		"another organization": `eve rule.create {"name":"r","rule_type":"access","effect":"deny",` +
			`"scope_id":"$rival","targets":[{"target_type":"scope","target_id":"$rival"}],"reach":"organization"}
			partner update {} -> applied=true
			zoe object.get {"id":"$note"} -> data.n=2`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := story.New(t, testkit.New(t))
			addPartner(t, s)
			s.Play(importStory)
			s.Play(script)
		})
	}
}
