package audit

import (
	"encoding/json"
	"strings"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/sample"
)

// Example values for the API documentation, from a fictitious log.
const (
	exampleOrigin = "weir/01890a5d0c1e4000a000000000000000/1"
	exampleHash   = "SBNJTRN+FjG7owHVrKtue7eqdM4RhdRWVl71HXN2d7I="
	exampleNote   = exampleOrigin + "\n41\n" + exampleHash + "\n\n" +
		"— " + exampleOrigin + " AZcAX5AVm+L7x7+Arth/BIA5gO/Pk8ir6MAYoOhxmTlCypv4aBjmsXKgThA584o/S4AUI3gKskCl9MY+VKj3iQCnOQc=\n"
)

var exampleKey = Key{
	Origin: exampleOrigin, VerifierKey: exampleOrigin + "+0197005f+AUQpkwZQBKoeTEj03QFYGUwCNJvMZkzZbkAOommRio1R",
	RegisteredAt: sample.Time, Sequence: 2,
}

var example = Entry{
	Entry: chain.Entry{
		Sequence: 42, ID: "aud_01890a5d0c1e7000a000000000000006", Revision: 97, Timestamp: "2026-01-01T00:00:00.000000Z",
		Action: "create", Operation: "object.create", Outcome: chain.OK, ActorID: "alice",
		CredentialID: "pat_01890a5d0c1e7000a000000000000002", RequestID: "4b1c", Entity: "object", TargetType: "note",
		TargetID: sample.Object, AfterDigest: strings.Repeat("a1", 32),
		Metadata: json.RawMessage(`{"after_version":1}`), Salt: strings.Repeat("0b", 16), Previous: strings.Repeat("5e", 32),
	},
	Hash: strings.Repeat("c4", 32), Opening: strings.Repeat("7d", 16),
}

var exampleRead = Read{
	Sequence: 42, Timestamp: "2026-01-01T00:00:00.000000Z", Minute: sample.Time, ActorID: "alice",
	CredentialID: "pat_01890a5d0c1e7000a000000000000002", Operation: "object.get", Entity: "object", TargetType: "note",
	TargetID: sample.Object, Count: 3,
}

// exampleLeaf is an encoded entry.
const exampleLeaf = `{"action":"create","actor_id":"alice","entity":"object","operation":"object.create","outcome":"success",` +
	`"revision":57,"sequence":41,"target_id":"obj_01890a5d0c1e7000a000000000000003","timestamp":"2026-03-01T09:30:00.000000Z"}`
