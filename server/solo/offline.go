package solo

import (
	"context"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/urn"
)

// Offline is the connector.Network of a store that has no partners.
type Offline struct{}

// Probe implements connector.Network.
func (Offline) Probe(context.Context, *wire.Identity) error { return connector.NotServing() }

// Pair implements connector.Network.
func (Offline) Pair(context.Context, *connector.Pairing) (wire.PairAnswer, error) {
	return wire.PairAnswer{}, connector.NotServing()
}

// Progress implements connector.Network.
func (Offline) Progress(context.Context) map[urn.ID]connector.Progress { return nil }

// Examine implements connector.Network.
func (Offline) Examine(context.Context, *connector.Connector) ([]connector.Finding, error) {
	return nil, connector.NotServing()
}
