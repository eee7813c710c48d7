package server

import (
	"log/slog"
	"net/netip"
	"time"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/cluster/trust"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/storage/backup/bucket"
	"github.com/weir-store/weir/transport/middleware"
	"github.com/weir-store/weir/worker/backup"
)

// Config has the settings of a node. Addresses are host:port.
type Config struct {
	// NodeID is the name of the node in its cluster; Data is its data directory.
	NodeID, Data string
	// Listen is the address for clients.
	Listen string
	// ClusterListen and GossipListen are empty for a store of one node.
	ClusterListen, GossipListen string
	// Advertise is the host by which others reach the node; empty if it is the one that
	// the node listens on.
	Advertise       string
	Join            []string
	BootstrapExpect int
	// Keys are the cluster's keys. KeyFile is the file that they were read from, which is
	// watched while the node runs; empty if they came from elsewhere.
	Keys    trust.Keys
	KeyFile string
	// FormerKeys is true if some of Keys are from lines that only earlier versions accept
	// as keys; see trust.ReadKeys.
	FormerKeys bool
	// Granted is true for a node without a cluster key: a member grants it a certificate,
	// at first in exchange for JoinToken.
	Granted   bool
	JoinToken string
	// Certificates are the operator's certificates for the cluster port; derived from
	// Keys if empty.
	Certificates trust.Files
	Keyring      keyring.Settings
	// RootKey and HostKey are the tokens of the first administrator and of the first
	// host; generated if empty.
	RootKey, HostKey string
	// SearchMemory limits the cache of queries, in bytes; 0 means 256 MiB.
	SearchMemory int64
	Report
	Web
	People People
	Places
	Log *slog.Logger
	// LogLevel changes the level of Log; nil if it can't be changed.
	LogLevel *slog.LevelVar
	Tuning   cluster.Tuning
}

// Places are where the node keeps data besides its state.
type Places struct {
	Files   Files
	Backups backup.Settings
}

// Files selects the backend for the bytes of files.
type Files struct {
	// Bucket is nil for the local backend.
	Bucket *bucket.Prefix
	// DetectedFrom is the flag, variable or line of a file that chose the backend; empty for the default.
	DetectedFrom string
}

// Report configures where a node reports on itself.
type Report struct {
	// OpsListen is the address for operators, without authentication, and ProfileListen
	// that for profiles of the Go runtime; each empty for none.
	OpsListen, ProfileListen string
	// TraceEndpoint is the URL of an OpenTelemetry collector that receives traces over
	// HTTP. If it is empty, the environment variables of OpenTelemetry apply.
	TraceEndpoint string
}

// Web configures HTTP; see transport.Config.
type Web struct {
	// AcceptFrom delays the connections of clients until it is closed; nil for no delay.
	AcceptFrom <-chan struct{}
	// TLSCert and TLSKey are files. The node serves plain HTTP without them.
	TLSCert, TLSKey string
	Origins         middleware.Origins
	Proxies         middleware.Proxies
	StrictTransport middleware.StrictTransport
	Console         bool
	// RequestTimeout and BodyTimeout bound requests of clients, ClientTimeout requests
	// that the node sends to destinations outside of its cluster.
	RequestTimeout, BodyTimeout, ClientTimeout time.Duration
	// CallMemory limits the bodies, parsed content and replies of calls, in bytes; 0 means 512 MiB.
	CallMemory int64
	// MaxStreams limits the open streams of events and notifications; 0 means 1,000.
	MaxStreams int
	// OutboundAllow are the private networks that users may configure as destinations.
	OutboundAllow []netip.Prefix
	// IdleTimeout is how long a connection stays open without a request.
	IdleTimeout time.Duration
	// FederationListen is the address for partners; empty for none. FederationAdvertise is the
	// one that they are given; empty to derive it from Advertise and the listener.
	FederationListen, FederationAdvertise string
}
