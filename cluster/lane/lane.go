// Package lane describes in which queue of the leader a command waits. It does not import Raft.
package lane

// Class describes a command, so that the leader can give it a turn. It only orders commands, and decides no outcome.
type Class struct {
	// Tenant and Lane select the queue.
	Tenant string
	Lane   Lane
	// Kind is equal for commands that call the same operations, and Items is the number of their operations. The time of a command
	// is predicted from the tenant's earlier ones of its kind.
	Kind  uint64
	Items int
}

// Lane is one of the queues of a tenant.
type Lane uint8

// The lanes.
const (
	// Cluster has the cluster's own commands, which have no tenant.
	Cluster Lane = iota
	Ordinary
	// Revocation and RevocationBatch go before Ordinary. They are apart so that slow batches cannot delay a single revocation.
	Revocation
	RevocationBatch
	// Step has the steps that background tasks take for a tenant. A task serves all tenants, so it must not wait behind the
	// commands of one.
	Step
)
