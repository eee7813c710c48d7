// Package nemesis runs the nodes of a cluster and injects faults: crashes, pauses, partitions, full
// disks and wrong clocks.
package nemesis

import (
	"context"
	"net/http"
	"syscall"

	"github.com/weir-store/weir/jepsen/lan"
	"github.com/weir-store/weir/jepsen/volume"
)

// Cluster is a cluster with fault injection.
type Cluster interface {
	// Nodes returns the base URLs of the nodes.
	Nodes() []string
	// Name returns the id of a node.
	Name(i int) string
	// Start starts a node that is not running.
	Start(i int) error
	// Signal sends a signal to a node. For SIGKILL it waits until the node has exited.
	Signal(i int, s syscall.Signal) error
	// Gone returns a channel that is closed when the node has exited since its last start.
	Gone(i int) <-chan struct{}
	// Ready waits until a node is ready.
	Ready(ctx context.Context, i int) error
	// Means returns the available ways to inject faults other than signals.
	Means() *Means
	// Close kills all nodes and removes everything except their data and logs.
	Close() error
}

// Means are ways to inject faults that depend on how the nodes run. Those that are nil are not
// available.
type Means struct {
	// Transport connects clients to the nodes; nil is the default transport.
	Transport http.RoundTripper
	// Cut and Slow change the path of packets from one node to another. Cut can only drop packets,
	// Slow can also delay them.
	Cut, Slow func(from, to int, p lan.Path) error
	// Heal resets all paths.
	Heal func() error
	// Rules replaces the active failpoints of a node.
	Rules func(i int, rules string) error
	// Fill fills the disk of a node, and Free frees the space again.
	Fill, Free func(i int) error
	// Volume returns the disk of a node, which can hang and lose power.
	Volume func(i int) *volume.Volume
	// Data returns the data directory of a node.
	Data func(i int) string
	// Version selects the program for the next start of a node: the previous version, which is the
	// default, or the current one.
	Version func(i int, previous bool)
	// Readdress assigns other addresses to all nodes for their next start.
	Readdress func() error
	// Resolve maps the name of a node to an address; empty restores its own.
	Resolve func(i int, address string) error
	// Transfer transfers the leadership to another node.
	Transfer func(ctx context.Context) error
	// Remove removes a node from the cluster. It returns ErrRefused if the state of the cluster
	// does not allow it.
	Remove func(ctx context.Context, name string) error
	// Replicated waits until the cluster reports that all nodes have all chunks of files.
	Replicated func(ctx context.Context) error
}

// Options configures a cluster.
type Options struct {
	// Binary is the weir program.
	Binary string
	// Previous is the program of the previous version, with which the nodes start; empty for none.
	Previous string
	// Image is the container image for nodes in containers.
	Image string
	// Root and Host are the tokens of the first administrator and the first host; random if empty.
	Root, Host string
	// ClusterKey is the cluster key; random if empty.
	ClusterKey string
	// Dir contains the data and logs of the nodes.
	Dir   string
	Nodes int
	// Spare is the number of additional nodes, which can join later.
	Spare int
	// Failpoints reports that the program is built with failpoints.
	Failpoints bool
	// Rules are the failpoints with which all nodes start.
	Rules string
	// LogStore is the value of --log-store.
	LogStore string
	// Env contains additional environment variables of all nodes, as NAME=value.
	Env []string
	// Flags contains additional flags for each node that runs as a process, until SetFlags replaces them.
	Flags [][]string
	// Network runs each node in its own network namespace, with controllable paths between them.
	// Otherwise the nodes share the loopback interface.
	Network bool
	// Hosts lets the nodes address each other by names in a hosts file.
	Hosts bool
	// Disk is the size in bytes of a separate disk for each node; 0 uses the disk of the machine.
	Disk int64
	// Volumes puts these disks on loop devices. Otherwise they are in memory.
	Volumes bool
	// FirstCuts is the number of power cuts while the cluster forms. It requires Volumes.
	FirstCuts int
	// Seed determines which packets are dropped.
	Seed uint64
}
