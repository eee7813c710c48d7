package keys

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/key"
)

// Copy is the keyring of one member, as the member last reported it.
type Copy struct {
	ServerID    string       `cbor:"1,keyasint" json:"server_id" op:"required,max=128" doc:"the member"`
	Epochs      []Epoch      `cbor:"2,keyasint,omitempty" json:"epochs,omitempty" op:"max=64" doc:"the epoch keys that it has stored"`
	Fingerprint string       `cbor:"3,keyasint,omitempty" json:"fingerprint,omitempty" op:"max=128" doc:"the fingerprint of its keyring"`
	Wrappers    []Wrapper    `cbor:"4,keyasint,omitempty" json:"wrappers,omitempty" op:"max=64" doc:"the wrappers of its keyring file"`
	Versions    []KeyVersion `cbor:"5,keyasint,omitempty" json:"key_versions,omitempty" op:"max=64,schema=2,since=11" doc:"the keys that its wrappers have used"`
	Recovery    bool         `cbor:"6,keyasint,omitempty" json:"recovery,omitempty" op:"schema=3,since=11" doc:"whether its keyring file has a recovery recipient"`
	Rewritten   uint64       `cbor:"7,keyasint,omitempty" json:"rewritten,omitempty" op:"schema=3,since=11" doc:"the epoch that was current when it last rewrote its tables and its log"`
}

// KeyVersion is the key of a key management system under which a member has wrapped its keyring.
type KeyVersion struct {
	Wrapper    string     `cbor:"1,keyasint" json:"wrapper" op:"required,max=4096" doc:"the name of the wrapper"`
	Version    string     `cbor:"2,keyasint" json:"version" op:"required,max=4096" doc:"the version in Transit, or the ARN of the key in AWS KMS"`
	WrappedAt  state.Time `cbor:"3,keyasint,omitempty" json:"wrapped_at,omitzero" doc:"when the member wrapped it; absent if an earlier release did"`
	Superseded bool       `cbor:"4,keyasint,omitempty" json:"superseded,omitempty" doc:"whether the member has found a newer version, but failed to use it"`
}

// Wrapper is a key management system or a key file that encrypts a keyring file.
type Wrapper struct {
	Name     string `cbor:"1,keyasint" json:"name" op:"required,max=4096" doc:"the wrapper, as in --keyring-wrap"`
	KMS      bool   `cbor:"2,keyasint,omitempty" json:"kms" doc:"whether it is a key management system"`
	Outdated bool   `cbor:"3,keyasint,omitempty" json:"outdated" doc:"whether it cannot open the file, or the file is wrapped under an older version of its key"`
}

// nodeOf returns the node ID of a server. A server that replaces another one also replaces its row.
func nodeOf(server string) string {
	if i := strings.LastIndexByte(server, '.'); i >= 0 {
		return server[:i]
	}
	return server
}

var copies = state.TableOn(key.KeyringCopy, func(c *Copy) []any { return []any{nodeOf(c.ServerID)} })

// CopyOf returns the last report of a server, or an empty one.
func CopyOf(v state.View, server string) *Copy {
	if c, ok := copies.Find(v, nodeOf(server)); ok && c.ServerID == server {
		return c
	}
	return &Copy{ServerID: server}
}

// WithoutKMS returns the IDs of the nodes among members that have not reported a working wrapper of a
// key management system. Members come from Service.Members, so only Prepare and queries can call it.
func WithoutKMS(v state.View, members []string) (nodes []string) {
	for _, server := range members {
		if !slices.ContainsFunc(CopyOf(v, server).Wrappers, func(w Wrapper) bool { return w.KMS && !w.Outdated }) {
			nodes = append(nodes, nodeOf(server))
		}
	}
	return nodes
}

// Holds reports whether the member has stored the key of an epoch.
func (c *Copy) Holds(e Epoch) bool { return slices.Contains(c.Epochs, e) }

// Equal reports whether two reports are the same.
func (c *Copy) Equal(other *Copy) bool {
	return c.ServerID == other.ServerID && c.Fingerprint == other.Fingerprint && slices.Equal(c.Epochs, other.Epochs) &&
		slices.Equal(c.Wrappers, other.Wrappers) && slices.Equal(c.Versions, other.Versions) && c.Recovery == other.Recovery && c.Rewritten == other.Rewritten
}

// Holders returns the members that have reported the key of an epoch.
func Holders(v state.View, members []string, e Epoch) []string {
	return slices.DeleteFunc(slices.Clone(members), func(server string) bool { return !CopyOf(v, server).Holds(e) })
}
