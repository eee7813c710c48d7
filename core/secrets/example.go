package secrets

import (
	"strings"

	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/secrets/reference"
	"github.com/weir-store/weir/core/secrets/values"
	"github.com/weir-store/weir/core/urn"
)

// ExampleID is the ID of the secret in examples.
const ExampleID urn.ID = "sec_01890a5d0c1e7000a0000000000000b0"

const (
	exampleRefID urn.ID = "sref_01890a5d0c1e7000a0000000000000b1"
	exampleValue string = "example"
)

var (
	exampleInput = Input{ID: ExampleID}
	example      = exampleAt(1, false)
	exampleRef   = ReferenceStatus{
		Reference: Reference{ID: exampleRefID, SecretID: ExampleID, HolderID: "bob", GrantedBy: "alice", CreatedAt: sample.Time}, Status: reference.Active,
		Accepted: new(true),
	}
	exampleToken   = string(exampleRefID) + "_" + strings.Repeat("x", reference.TokenLength)
	exampleReaders = values.Readers{Readers: []urn.ID{"bob"}}
	exampleRead    = Value{SecretID: ExampleID, Name: example.Name, Version: 1, Value: exampleValue}
)

func exampleAt(version uint64, archived bool) StoredSecret {
	s := Row{
		ID: ExampleID, Name: "db", OwnerID: "alice", Content: Content{Classification: Standard, Archived: archived},
		ActiveVersion: version, NewestVersion: version, LastRotatedAt: sample.Time, CreatedAt: sample.Time, UpdatedAt: sample.Time,
	}
	return StoredSecret{Metadata: s.metadata(), Accepted: new(true)}
}

func exampleVersion(state string) Version {
	return Version{SecretID: ExampleID, Version: 1, State: state, CreatedBy: "alice", CreatedAt: sample.Time}
}
