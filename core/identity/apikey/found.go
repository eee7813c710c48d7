package apikey

import (
	"encoding/hex"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// FoundInput contains the initial settings of a cluster, chosen by its first node.
type FoundInput struct {
	ClusterID string `json:"cluster_id" op:"required,min=32,max=32" doc:"ID of the cluster: 32 random hex digits"`
	// KeyID and Digest belong to the first administrator's key.
	KeyID  urn.ID `json:"key_id" op:"required,id=pat" doc:"ID of the first administrator's key"`
	Digest string `json:"digest" op:"required,min=64,max=64" doc:"SHA-256 hash of its secret, in hex"`
	// HostKeyID and HostDigest belong to the first host's key. They are optional.
	HostKeyID   urn.ID `json:"host_key_id,omitempty" op:"id=pat" doc:"ID of the first host's key"`
	HostDigest  string `json:"host_digest,omitempty" op:"min=64,max=64" doc:"SHA-256 hash of its secret, in hex"`
	Level       uint64 `json:"level,omitempty" op:"schema=3" doc:"initial feature level, which every node must support; 1 if absent"`
	SealContent bool   `json:"seal_content,omitempty" op:"schema=4,since=11" doc:"encrypt the content of objects from the start"`
	DataAccess  bool   `json:"data_access,omitempty" op:"schema=5,since=13" doc:"give the first administrator data.read and data.write, for development"`
}

// FoundOutput identifies the new cluster and its first principals.
type FoundOutput struct {
	ClusterID string `json:"cluster_id" doc:"the cluster"`
	RootID    urn.ID `json:"root_id" doc:"the first administrator"`
	HostID    urn.ID `json:"host_id,omitempty" doc:"the first host"`
}

// The ids of the first administrator and the first host.
const (
	Root urn.ID = "root"
	Host urn.ID = "host"
)

// Found initializes the cluster with its settings, the first administrator with all cluster
// permissions, the first host with the permission to act for users, and their keys.
var Found = op.NewCommand(Ops, op.Spec[FoundInput, FoundOutput]{
	Name:    "found",
	Schema:  5,
	Summary: "Initialize the cluster with its first administrator and its first host.",
	Access:  op.Internal("create"),
	Faults:  []fault.Code{fault.AlreadyExists},
	Example: FoundInput{ClusterID: "01890a5d0c1e4000a000000000000000", KeyID: example.ID, Digest: "5e884898da28047151d0e56f8dc6292773603d0d6aabbdd62a11ef721d1542d8"},
	Result:  FoundOutput{ClusterID: "01890a5d0c1e4000a000000000000000", RootID: Root},
	Undo:    op.Final(fault.Reason("a cluster is founded once", "a cluster is initialized only once")),
	Validate: func(in *FoundInput) *fault.Fault {
		if (in.HostKeyID == "") != (in.HostDigest == "") || in.HostKeyID == in.KeyID {
			return fault.New(fault.ValidationFailed, "the first host needs a key ID and a digest of its own")
		}
		for _, digest := range []string{in.Digest, in.HostDigest} {
			if _, err := hex.DecodeString(digest); err != nil {
				return fault.New(fault.ValidationFailed, "a digest does not have 64 hex digits")
			}
		}
		return nil
	},
}, func(tx *op.Tx, in FoundInput) (FoundOutput, error) {
	s, err := system.Initialize(tx, in.ClusterID, in.Level)
	if err != nil {
		return FoundOutput{}, err
	}
	if in.SealContent {
		s.SealFromStart(tx)
	}
	if err := registry.RegisterPermissions(tx); err != nil {
		return FoundOutput{}, err
	}

	out := FoundOutput{ClusterID: s.ClusterID, RootID: Root}
	if f := addInitial(tx, identity.Principal{
		ID: Root, Kind: "administrator", DisplayName: "First administrator", Permissions: in.rootPermissions(),
	}, in.KeyID, in.Digest); f != nil {
		return FoundOutput{}, f
	}

	if in.HostKeyID == "" {
		return out, nil
	}
	if f := addInitial(tx, identity.Principal{
		ID: Host, Kind: "service", DisplayName: "First host", Permissions: []op.Permission{op.ActAsHost},
	}, in.HostKeyID, in.HostDigest); f != nil {
		return FoundOutput{}, f
	}
	out.HostID = Host
	return out, nil
})

// initialPermissions returns the permissions of the first administrator. They must not
// change, so that existing logs stay valid; op.Administer includes or can grant all later permissions.
func initialPermissions() []op.Permission {
	return []op.Permission{op.ReadAudit, op.Administer, op.ActAsHost, op.WriteTuples}
}

// rootPermissions returns initialPermissions, and for a development cluster also the access to all data.
func (in *FoundInput) rootPermissions() []op.Permission {
	if !in.DataAccess {
		return initialPermissions()
	}

	return slicesx.SortUnique(append(initialPermissions(), op.ReadData, op.WriteData))
}

// addInitial adds one of the first principals and its key.
func addInitial(tx *op.Tx, p identity.Principal, id urn.ID, digest string) *fault.Fault {
	made, f := identity.Add(tx, p)
	if f != nil {
		return f
	}
	b, err := hex.DecodeString(digest)
	if err != nil {
		return fault.New(fault.ValidationFailed, "a digest is not valid hex")
	}
	return Add(tx, &Credential{
		ID: id, PrincipalID: made.ID, Name: string(made.ID), Digest: [32]byte(b),
		CreatedAt: tx.Time(), CreatedBy: op.System,
	})
}
