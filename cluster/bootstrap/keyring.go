package bootstrap

import (
	"context"
	"errors"

	"github.com/weir-store/weir/core/fault"
)

// Keyring stores the secrets that all members share.
type Keyring interface {
	// Missing reports whether the node has to fetch the keyring from a member.
	Missing() bool
	// Create stores the keyring of a new cluster. The data directory has the id of the cluster by then.
	Create(ctx context.Context) error
	// Encode returns the keyring for another member, which passes it to Accept.
	Encode() ([]byte, error)
	Accept(ctx context.Context, encoded []byte) error
}

// needsKeyring reports whether the keyring still has to be fetched.
func (b *Bootstrapper) needsKeyring() bool { return b.Keyring != nil && b.Keyring.Missing() }

// fetchKeyring asks the members in turn until one of them answers.
func (b *Bootstrapper) fetchKeyring(ctx context.Context) error {
	err := errors.New("cluster: no member to fetch the keyring from")
	for _, s := range b.Group.Servers() {
		if s.ID == b.Group.Self {
			continue
		}
		var ring []byte
		if ring, err = b.Client.Call(ctx, string(s.ID), MethodKeyring, nil); err == nil {
			return b.Keyring.Accept(ctx, ring)
		}
	}
	return err
}

// HandleKeyring returns the keyring to another member.
func (b *Bootstrapper) HandleKeyring(context.Context, string, []byte) ([]byte, error) {
	if b.Keyring == nil {
		return nil, fault.New(fault.NotFound, "this node has no keyring")
	}
	return b.Keyring.Encode()
}
