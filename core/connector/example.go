package connector

import (
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/urn"
)

// ExampleID is the connector in the API documentation.
const ExampleID urn.ID = "con_01890a5d0c1e7000a000000000000070"

const (
	exampleOrg    urn.ID = "org_01890a5d0c1e7000a000000000000010"
	exampleDigest string = "5e884898da28047151d0e56f8dc6292773603d0d6aabbdd62a11ef721d1542d8"
)

// ExampleStatement is the statement in the API documentation.
var ExampleStatement = wire.Statement{
	Entry: `{"action":"connector_approve",…}`, Proof: "c2sp.org/tlog-proof@v1\nindex 41\n…", Body: `{"agreement":"5e88…"}`,
	Opening: "0a1b2c3d4e5f60718293a4b5c6d7e8f9",
}

var exampleIdentity = wire.Identity{
	Endpoints: []string{"b1.example:8423"}, LogKey: "weir/4c9a0a5d0c1e4000a000000000000000/1+7f3a09d1+AQABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f",
	Protocols: []uint64{wire.Protocol}, TLSKeys: []string{exampleDigest},
}

var example = exampleIn(Active)

func exampleIn(state string) Connector {
	limits := Limits{defaultObjects, defaultBytes}
	terms := ShownTerms{Send: []string{"invoice"}, Receive: []string{"order"}, Limits: limits, ReceiveLimits: limits, LeaseSeconds: defaultLease}
	agreed := state == Active || state == Suspended || state == Revoked
	c := Connector{
		ID: ExampleID, OrgID: exampleOrg, Name: "Beta AG", Status: Status{State: state, Status: state},
		OutgoingScopeID: ExampleID.WithPrefix(urn.PrefixScope), IncomingScopeID: "scp_01890a5d0c1e7000a000000000000071",
		Details: Details{
			Link: "7d1f0a5d0c1e4000a000000000000000", Role: Inviter, Words: wire.Words(""), AgreementDigest: exampleDigest, AgreementVersion: 1,
			Agreement:   &ShownAgreement{Version: 1, Digest: exampleDigest, ShownTerms: terms, Approved: Sides{agreed, agreed}, Text: `{"acceptor":…}`},
			PrincipalID: ExampleID.WithPrefix(urn.PrefixService), CreatedAt: sample.Time, CreatedBy: "alice",
		},
	}
	if state != Invited {
		i := &exampleIdentity
		c.Partner = &ShownPartner{Partner{Name: "Beta AG", LogKey: i.LogKey, TLSKeys: i.TLSKeys, Endpoints: i.Endpoints}, wire.Words(i.LogKey)}
	}
	if state == Active {
		c.Status.Status, c.LeaseLeft, c.Terms = Flowing, 52, &terms
	}
	return c
}
