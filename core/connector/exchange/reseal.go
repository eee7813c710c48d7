package exchange

import (
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Resealing is the position of the leader's search for imports that have the shared key of their connector. It is not
// stored, since a search skips the others. The zero Resealing starts at the beginning.
type Resealing struct {
	connector, origin urn.ID
}

// withSharedKey returns a connector whose imports are to get their own keys.
func withSharedKey(v state.View) (*connector.Row, bool) {
	if !feature.PartnerRecords.Enabled(v) {
		return nil, false
	}

	for _, c := range connector.Open(v) {
		if objects.HasContentKey(v, c.KeyRef) {
			return c, true
		}
	}

	return nil, false
}

// NeedsResealing reports whether Resealing.Next has work.
func NeedsResealing(v state.View) bool {
	_, ok := withSharedKey(v)

	return ok
}

// Next returns the next step; nil if it has only advanced. It passes an import only in a state in which that has no
// version to move, so a step that has had no effect is planned again. v must have the keyring.
func (r *Resealing) Next(v *op.View) (*objects.RewriteInput, error) {
	c, ok := withSharedKey(v)
	if !ok {
		return nil, nil
	}

	if r.connector != c.ID {
		*r = Resealing{connector: c.ID}
	}

	step, err := objects.NewImportSealing(v, c.KeyRef)
	if keys.IsLost(err) { // the partner sends the objects again
		return &objects.RewriteInput{SharedKey: c.KeyRef}, nil
	}

	if err != nil {
		return nil, err
	}

	rows := state.Take(importsAfter(v, c.ID, r.origin), stepRows)
	for _, row := range rows {
		fits, err := step.Add(row.ObjectID)
		if err != nil {
			return nil, err
		}

		if !fits {
			break
		}

		if len(step.Items) == 0 {
			r.origin = row.OriginID
		}
	}

	switch {
	case len(step.Items) > 0:
		return &objects.RewriteInput{Imports: step.Items}, nil
	case len(rows) < stepRows:
		return &objects.RewriteInput{SharedKey: c.KeyRef}, nil
	}

	return nil, nil
}
