// Package costly builds batches that need far more work than their size suggests, for benchmarks and tests of fairness between tenants.
// The last operation of each batch fails, so the batch changes nothing and can be repeated.
package costly

import (
	"fmt"
	"slices"
	"strings"
)

const (
	// Repeats is the number of costly operations in a batch, and so the index of the one that fails with not-found.
	Repeats = 99

	// The documented limits that the batches use up.
	maxOperations = 100
	maxObjects    = 500
	maxPromoted   = 200
	maxGates      = 20
	maxPending    = 20
)

// Kind is a kind of costly batch.
type Kind struct {
	Name  string
	build func(s *setup) Batch
}

// Kinds returns all kinds.
func Kinds() []Kind {
	return []Kind{{"deployments", deployments}, {"rollbacks", rollbacks}, {"promotions", promotions}}
}

// Prepare creates the records that the batch needs, and returns the batch. It must be sent by the same principal.
func (k Kind) Prepare(send Send) (Batch, error) {
	s := &setup{send: send}
	batch := k.build(s)
	if s.err != nil {
		return nil, fmt.Errorf("prepare %s: %w", k.Name, s.err)
	}
	return append(batch, operation("deployment.create", `{"id":"tgt_01890a5d0c1e7000a000000000000001"}`)), nil
}

// deployments checks each of the most objects against each of the most gates.
func deployments(s *setup) (batch Batch) {
	scope, pipeline := s.pipeline()
	var shares, moves Batch
	for _, o := range s.objects(maxObjects, "") {
		shares = append(shares, operation("scope.project", `{"id":%q,"object_id":%q}`, scope, o.ID))
		moves = append(moves, operation("pipeline.move", `{"id":%q,"object_id":%q,"to":"ready"}`, pipeline, o.ID))
	}
	for part := range slices.Chunk(slices.Concat(shares, moves), maxOperations) {
		s.run(part...)
	}
	var gates []string
	for n := range maxGates {
		gates = append(gates, fmt.Sprintf(`{"name":"gate%d","pipeline_id":%q,"stage":"ready"}`, n, pipeline))
	}
	for len(batch) < Repeats {
		target := s.run(operation("target.create", `{"name":"target%d","scope_id":%q,"gates":[%s]}`, len(batch), scope, strings.Join(gates, ",")))
		batch = append(batch, slices.Repeat(Batch{operation("deployment.create", `{"id":%q}`, target.ID)}, maxPending)...)
	}
	return batch[:Repeats]
}

// rollbacks previews the rollback of a call that created the most objects.
func rollbacks(s *setup) Batch {
	created := s.objects(maxObjects, "")
	if s.err != nil {
		return nil
	}
	preview := s.run(operation("rollback.create", `{"actor_id":%q,"since":%q,"dry_run":true}`, created[0].OwnerID, created[0].CreatedAt))
	if s.err != nil {
		return nil
	}
	return slices.Repeat(Batch{operation("rollback.create", `{"entry_id":%q,"cascade":true,"dry_run":true}`, preview.WouldRollback[0])}, Repeats)
}

// promotions previews the promotion of the most objects into a scope and a stage.
func promotions(s *setup) Batch {
	scope, pipeline := s.pipeline()
	environment := s.run(operation("environment.create", `{"name":"costly"}`)).ID
	var ids []string
	for _, o := range s.objects(maxPromoted, environment) {
		ids = append(ids, `"`+o.ID+`"`)
	}
	const input = `{"id":%q,"object_ids":[%s],"scope_id":%q,"pipeline_id":%q,"stage":"ready","dry_run":true}`
	return slices.Repeat(Batch{operation("environment.promote", input, environment, strings.Join(ids, ","), scope, pipeline)}, Repeats)
}
