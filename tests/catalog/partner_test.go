package catalog_test

import (
	"strings"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

var bothWays = connector.TermsInput{Send: []string{"invoice"}, Receive: []string{"order"}}

// partnerSteps are the steps of the caller "partner". They act on both sides of Una's connector. Their result is {$request} in later steps.
var partnerSteps = map[string]func(p *scenarioStore, here, there *testkit.Side) any{
	"start":   func(_ *scenarioStore, here, _ *testkit.Side) any { return here.Announcement() },
	"invited": func(_ *scenarioStore, here, _ *testkit.Side) any { return here.Invite(bothWays) },
	"pending": func(_ *scenarioStore, here, _ *testkit.Side) any { here.Pair(bothWays); return nil },
	"active":  func(_ *scenarioStore, here, _ *testkit.Side) any { here.Connect(bothWays); return nil },
	"renewal": func(_ *scenarioStore, here, _ *testkit.Side) any { return here.Heartbeat() },
	"received": func(p *scenarioStore, _, there *testkit.Side) any {
		id := there.Share("order", `{"n":1}`)
		there.Send(id)
		p.names["original"] = string(id)
		return nil
	},
	"updated":   changeOriginal("object.update", `{"id":%q,"data":{"n":2}}`),
	"withdrawn": changeOriginal("object.delete", `{"id":%q}`),
	"restored":  changeOriginal("object.restore", `{"id":%q}`),
	"sent": func(p *scenarioStore, here, _ *testkit.Side) any {
		id := here.Share("invoice", `{"n":1}`)
		here.Send(id)
		p.names["sent"] = string(id)
		return nil
	},
	"files": func(p *scenarioStore, here, there *testkit.Side) any {
		terms := bothWays
		terms.Files = new(true)
		here.Connect(terms)

		p.names["sent"] = string(announceFile(p, here, "invoice"))
		p.names["original"] = string(announceFile(p, there, "order"))
		p.names["outgoing"] = string(here.Row().OutgoingScopeID())

		return nil
	},
	"changes": func(_ *scenarioStore, here, _ *testkit.Side) any {
		return here.Changes(here.Share("invoice", `{"n":1}`))
	},
	"invitation": func(p *scenarioStore, _, there *testkit.Side) any {
		file := there.Invite(bothWays)
		p.secrets = append(p.secrets, member(p.t, file, "secret"))
		return file
	},
	"identity": func(p *scenarioStore, _, there *testkit.Side) any {
		i := testkit.Must(there, connector.ShowIdentity.Call, connector.IdentityInput{})
		p.names["words"] = i.Words
		return i
	},
	"acceptance": func(p *scenarioStore, here, there *testkit.Side) any {
		offer, f := wire.OpenInvitation(here.Invite(bothWays))
		if f != nil {
			p.t.Fatal(f)
		}
		i := testkit.Must(there, connector.ShowIdentity.Call, connector.IdentityInput{})
		offer.Draft.Acceptor = wire.Party{LogKey: i.LogKey, Name: "Beta AG"}
		return connector.PairInput{ID: here.ID, Identity: *i.Statement, Agreement: wire.Encode(offer.Draft)}
	},
	"approval": func(_ *scenarioStore, _, there *testkit.Side) any {
		there.Approve()
		in, _ := there.Control(wire.MaxStatements)
		return in
	},
	"revocation": func(_ *scenarioStore, here, there *testkit.Side) any {
		testkit.Must(there, connector.Revoke.Call, connector.Input{ID: there.ID})
		in, _ := there.Control(1)
		return connector.RecordRevocationInput{ID: here.ID, Statement: in.Statements[0]}
	},
	"batch": func(p *scenarioStore, here, there *testkit.Side) any {
		there.Store.System(exchange.Commit.Operation, there.Changes(there.Share("order", `{"n":1}`)))
		in, err := here.Seal(there.Batch())
		if err != nil {
			p.t.Fatal(err)
		}
		return in
	},
	"receipt": func(p *scenarioStore, here, there *testkit.Side) any {
		in, err := there.Receive(here.Batch())
		if err != nil {
			p.t.Fatal(err)
		}
		return in
	},
	"restart": func(_ *scenarioStore, here, _ *testkit.Side) any {
		return exchange.RestartInput{Step: exchange.StepOf(here.Flow()), Reason: exchange.Diverged}
	},
	"contradiction": func(_ *scenarioStore, here, there *testkit.Side) any {
		return connector.ContradictInput{ID: here.ID, LogKey: here.Row().Partner.LogKey, Stored: here.Flow().Log.Note, Checkpoint: there.Head().Note, Growth: &wire.Growth{}}
	},
	"cosignature": func(p *scenarioStore, here, there *testkit.Side) (in any) {
		there.View(func(v *op.View) {
			head := here.Head()
			line, err := there.Keys.Cosign(v, there.Row(), &head, v.Time)
			if err != nil {
				p.t.Fatal(err)
			}
			in = connector.WitnessInput{ID: here.ID, Checkpoint: head.Note, Size: head.Size, Line: line}
		})
		return in
	},
}

// announceFile sends a new object, and the item of a file without its bytes. It returns the object.
func announceFile(p *scenarioStore, from *testkit.Side, typ string) urn.ID {
	id := from.Share(typ, `{"n":1}`)
	put := op.Call{Op: "file.put", Body: strings.NewReader("scan"), BodySize: 4}
	file := testkit.Call(p.t, from.Owner, put, map[string]any{"id": id, "key": "scan"})["id"].(string)

	from.Send(id)
	from.Send(urn.ID(file))

	return id
}

// changeOriginal returns a step in which the partner changes the object of the last step "received", and sends that.
func changeOriginal(operation, input string) func(p *scenarioStore, here, there *testkit.Side) any {
	return func(p *scenarioStore, _, there *testkit.Side) any {
		there.Store.Call(there.Owner, operation, input, p.names["original"])
		there.Send(urn.ID(p.names["original"]))
		return nil
	}
}

// federate runs a step of the partner, and sets the names org, con and agreement. Only scenarios with such a step pay for a second store.
func (p *scenarioStore) federate(name string) (err error) {
	p.t.Helper()
	if p.side == nil {
		p.runner("una")
		p.side, _ = testkit.NewSides(p.Solo, p.tokens["una"])
	}
	p.request, err = op.Marshal(partnerSteps[name](p, p.side, p.side.Other))
	p.names["org"], p.names["con"] = string(p.side.OrgID), string(p.side.ID)
	if c := p.side.Row(); c != nil {
		p.names["agreement"] = c.Offered
	}
	return err
}
