// Package setting declares the settings of a node. Flags, environment variables, the configuration
// file and the documentation are derived from the declarations.
package setting

import (
	"net/netip"
	"strings"
	"time"

	"github.com/weir-store/weir/cluster/raftlog"
	"github.com/weir-store/weir/cmd/weir/failure"
)

// Server contains the settings of a node.
type Server struct {
	NodeID          string
	Data            string
	Listen          string
	ClusterListen   string
	GossipListen    string
	Advertise       string
	Join            []string
	BootstrapExpect int
	ClusterKeyFile  string
	ClusterKey      string
	JoinToken       Text
	ClusterTLSCert  string
	ClusterTLSKey   string
	ClusterTLSCA    string
	TLSCert, TLSKey string
	Keyring
	Tokens
	Report
	Stop
	Web
	Limits
	Checks
	People
	// Warnings are problems that a node accepts for compatibility with earlier versions.
	Warnings []*failure.UsageError
}

// Warn adds a warning.
func (s *Server) Warn(key, problem, fix string) {
	s.Warnings = append(s.Warnings, &failure.UsageError{Key: key, Problem: problem, Fix: fix})
}

// Tokens are the initial tokens of the first administrator and the first host.
type Tokens struct{ RootKey, HostKey string }

// Federation contains the address for partners of connectors, and the one under which they reach it.
type Federation struct{ FederationListen, FederationAdvertise string }

// Report configures logs, metrics, profiles and traces.
type Report struct {
	LogFormat, LogLevel string
	// OpsListen serves metrics and health checks without authentication.
	OpsListen, ProfileListen string
	// TraceEndpoint is the URL of an OpenTelemetry collector.
	TraceEndpoint string
}

// Stop contains the time to keep accepting requests after a signal, and the time limit for stopping
// afterwards.
type Stop struct{ Delay, Grace time.Duration }

// Web configures HTTP and outbound requests.
type Web struct {
	Federation
	AllowPlainHTTP bool
	// Origins are the sites allowed by CORS, and Credentials allows cookies and client certificates
	// from them.
	Origins     []string
	Credentials bool
	// Proxies are the networks of trusted proxies.
	Proxies []netip.Prefix
	// HSTSSubdomains includes subdomains in Strict-Transport-Security.
	HSTSSubdomains bool
	// Console serves the web console.
	Console bool
	// The time limits of a request, of receiving its body, and of outbound requests.
	RequestTimeout, BodyTimeout, ClientTimeout time.Duration
	// OutboundAllow are internal networks that the node may call on behalf of users.
	OutboundAllow []netip.Prefix
	// IdleTimeout is the time after which idle connections are closed.
	IdleTimeout time.Duration
}

// Limits configures the use of disk, clock and memory.
type Limits struct {
	Files   Files
	Backups Backups
	// SearchMemory is 0 for a quarter of the memory limit.
	SearchMemory int64
	// CallMemory is 0 for a quarter of the memory limit, but at most 2 GiB.
	CallMemory int64
	// MaxStreams is the number of open streams of events and notifications.
	MaxStreams int
	// LogStore is the format of the Raft log; LogBytes and LogEntries limit its size.
	LogStore             raftlog.Kind
	LogBytes, LogEntries int64

	MinFreeBytes   int64
	MinFreeShare   float64
	ReserveBytes   int64
	MaxClockOffset time.Duration
	SlowSync       time.Duration

	// HugePages is auto, on or off.
	HugePages string
	// TimerSlack is 0 to keep the slack that the process has inherited.
	TimerSlack time.Duration
}

// Checks contains the intervals of background checks; 0 disables them.
type Checks struct {
	ScrubEvery   time.Duration
	ScrubRate    int64
	CompareEvery time.Duration
}

// Text is a value or the file that contains it.
type Text struct{ File, Text string }

// Setting is the declaration of one setting.
type Setting struct {
	// Name is the name of the flag and in the file; Also is an alias in the file.
	Name, Also string
	// Value is the placeholder of the value in documentation; empty for a boolean.
	Value   string
	Default string
	// Doc is the description.
	Doc string
	// Secret settings can only be set in the environment, because flags appear in process lists and
	// files are copied.
	Secret bool
	// Node settings do not apply to weir dev.
	Node bool
	// Repeatable flags add to their list each time they are given.
	Repeatable bool
	// verbatim reports whether a text in the file is a value including its quotes and #; nil if no
	// value contains them.
	verbatim func(text string) bool
	set      func(s *Server, text string) *failure.UsageError
}

// Env returns the environment variable of the setting.
func (s *Setting) Env() string {
	return "WEIR_" + strings.ToUpper(strings.ReplaceAll(s.Name, "-", "_"))
}

// Switch reports whether the setting is a boolean.
func (s *Setting) Switch() bool { return s.Value == "" }

// Path reports whether the value is the path of a file or a directory.
func (s *Setting) Path() bool { return s.Value == "FILE" || s.Value == "DIR" || s.Value == "PATH" }

// All returns all settings in the order of the documentation.
func All() []*Setting { return all }

var general = []*Setting{
	{
		Name: "node-id", Value: "NAME", Node: true, set: field(nodeID, func(s *Server) *string { return &s.NodeID }),
		Doc: "The name of the node. It must be unique in the cluster and never changes.",
	},
	{
		Name: "data", Value: "DIR", set: field(text, func(s *Server) *string { return &s.Data }),
		Doc: "The data directory of the node. It must be on a local disk and not be shared with other nodes.",
	},
	{
		Name: "listen", Value: "HOST:PORT", Default: "127.0.0.1:8420", set: field(address, func(s *Server) *string { return &s.Listen }),
		Doc: "The HTTP address of the API. An address that is not loopback requires tls-cert or allow-plain-http.",
	},
	{
		Name: "cluster-listen", Value: "HOST:PORT", Default: "127.0.0.1:8421", Node: true, set: field(address, func(s *Server) *string { return &s.ClusterListen }),
		Doc: "The address for other nodes of the cluster, protected by mutual TLS.",
	},
	{
		Name: "gossip-listen", Value: "HOST:PORT", Default: "127.0.0.1:8422", Node: true, set: field(address, func(s *Server) *string { return &s.GossipListen }),
		Doc: "The gossip address, over TCP and UDP, through which nodes find each other.",
	},
	{
		Name: "advertise", Value: "HOST", Node: true, set: field(host, func(s *Server) *string { return &s.Advertise }),
		Doc: "The host that other nodes use to reach this node, if it differs from the host that the node listens on.",
	},
	{
		Name: "join", Value: "HOST:PORT,...", Node: true, set: field(list(peer), func(s *Server) *[]string { return &s.Join }),
		Doc: "Gossip addresses of other nodes. The list may include this node.",
	},
	{
		Name: "bootstrap-expect", Value: "N", Default: "0", Node: true, set: field(expect, func(s *Server) *int { return &s.BootstrapExpect }),
		Doc: "The number of empty nodes that form a new cluster once they have found each other; 0 only joins an existing cluster.",
	},
	{
		Name: "cluster-key-file", Value: "FILE", Node: true, set: field(text, func(s *Server) *string { return &s.ClusterKeyFile }),
		Doc: "The file with the cluster key: 32 or more printable characters on one line; lines that begin with # are comments. The node uses the first key and accepts all. It reloads the file when it changes.",
	},
	{
		Name: "cluster-key", Value: "KEY", Secret: true, Node: true, set: field(secret, func(s *Server) *string { return &s.ClusterKey }),
		Doc: "The cluster key, as an alternative to cluster-key-file.",
	},
	{
		Name: "join-token-file", Value: "FILE", Node: true, set: field(text, func(s *Server) *string { return &s.JoinToken.File }),
		Doc: "The file with a join token, for a node without the cluster key. The token is used once; the node keeps the credentials that it receives in its data directory.",
	},
	{
		Name: "join-token", Value: "TOKEN", Secret: true, Node: true, set: field(secret, func(s *Server) *string { return &s.JoinToken.Text }),
		Doc: "The join token, as an alternative to join-token-file.",
	},
	{
		Name: "cluster-tls-cert", Value: "FILE", Node: true, set: field(text, func(s *Server) *string { return &s.ClusterTLSCert }),
		Doc: "Your own certificate for the cluster port in PEM, with the URI weir:node:NAME. By default it is derived from the cluster key.",
	},
	{
		Name: "cluster-tls-key", Value: "FILE", Node: true, set: field(text, func(s *Server) *string { return &s.ClusterTLSKey }),
		Doc: "The private key of cluster-tls-cert in PEM.",
	},
	{
		Name: "cluster-tls-ca", Value: "FILE", Node: true, set: field(text, func(s *Server) *string { return &s.ClusterTLSCA }),
		Doc: "The CA certificates that issue the certificates of all nodes, in PEM.",
	},
	{
		Name: "keyring-file", Value: "FILE", Node: true, set: field(text, func(s *Server) *string { return &s.KeyringFile }),
		Doc: "The keyring of the cluster, if it is not in the data directory. The node never writes this file; it keeps the epoch keys in the data directory, encrypted.",
	},
	{
		Name: "keyring-wrap", Value: "WRAPPER,...", Repeatable: true, set: keyringWrap,
		Doc: "The keys that encrypt the keyring on disk: file:PATH, transit:URL/KEY (OpenBao, Vault) or awskms:ARN. A node needs one of them to start. " +
			"Transit reads VAULT_TOKEN or VAULT_TOKEN_FILE, VAULT_NAMESPACE, VAULT_CACERT, VAULT_TLS_SERVER_NAME, VAULT_CLIENT_CERT and VAULT_CLIENT_KEY.",
	},
	{
		Name: "keyring-recovery", Value: "RECIPIENT", set: keyringRecovery,
		Doc: "A public key of age (age1…) whose private key opens the keyring if all wrappers are lost; see weir keyring recover.",
	},
	{
		Name: "tls-cert", Value: "FILE", set: field(text, func(s *Server) *string { return &s.TLSCert }),
		Doc: "The certificate for HTTPS in PEM. The node reloads it when it changes.",
	},
	{
		Name: "tls-key", Value: "FILE", set: field(text, func(s *Server) *string { return &s.TLSKey }),
		Doc: "The private key of tls-cert in PEM.",
	},
	{
		Name: "allow-plain-http", Default: "false", set: field(toggle, func(s *Server) *bool { return &s.AllowPlainHTTP }),
		Doc: "Allow HTTP without TLS on an address that is not loopback, if the network is protected by other means.",
	},
	{
		Name: "cors-origins", Value: "ORIGIN,...", set: field(list(origin(isOrigin)), func(s *Server) *[]string { return &s.Origins }),
		Doc: "Sites whose pages may call the API from a browser, such as https://app.example.org; https://*.example.org allows all subdomains with one label, and * every site.",
	},
	{
		Name: "cors-credentials", Default: "false", set: field(toggle, func(s *Server) *bool { return &s.Credentials }),
		Doc: "Allow browsers to send cookies and client certificates with calls from the sites in cors-origins. It cannot be combined with *.",
	},
	{
		Name: "trusted-proxies", Value: "NETWORK,...", set: field(list(network), func(s *Server) *[]netip.Prefix { return &s.Proxies }),
		Doc: "Addresses or networks of trusted proxies, such as 10.0.0.0/8. The node uses X-Forwarded-For (client address) and X-Forwarded-Prefix (path of the API) only from these.",
	},
	{
		Name: "console", Default: "true", set: field(toggle, func(s *Server) *bool { return &s.Console }),
		Doc: "Whether the node serves the web console at /console.",
	},
	{
		Name: "hsts-subdomains", Default: "true", set: field(toggle, func(s *Server) *bool { return &s.HSTSSubdomains }),
		Doc: "Whether browsers that reached the node over TLS must use HTTPS for all subdomains of its host, too. Set it to false if a subdomain serves plain HTTP.",
	},
	{
		Name: "request-timeout", Also: "http.request_timeout", Value: "DURATION", Default: "30s", set: field(duration, func(s *Server) *time.Duration { return &s.RequestTimeout }),
		Doc: "The time limit of a request. After it the node returns status 504.",
	},
	{
		Name: "body-timeout", Also: "http.body_timeout", Value: "DURATION", Default: "15s", set: field(duration, func(s *Server) *time.Duration { return &s.BodyTimeout }),
		Doc: "The time limit for receiving the body of a request. After it the node returns status 408. It does so earlier if, after 10 seconds, the body has arrived at less than 4 KiB per second.",
	},
	{
		Name: "idle-timeout", Also: "http.idle_timeout", Value: "DURATION", Default: "620s", set: field(duration, func(s *Server) *time.Duration { return &s.IdleTimeout }),
		Doc: "How long an idle connection stays open. Use a longer time than the idle timeout of your load balancer, which otherwise sends requests to closed connections.",
	},
	{
		Name: "client-timeout", Also: "http.client_timeout", Value: "DURATION", Default: "10s", set: field(duration, func(s *Server) *time.Duration { return &s.ClientTimeout }),
		Doc: "The time limit of requests from the node to other services, such as witnesses of the audit trail. With the default, webhooks get 15s.",
	},
	{
		Name: "outbound-allow", Value: "CIDR,...", set: field(list(network), func(s *Server) *[]netip.Prefix { return &s.OutboundAllow }),
		Doc: "Internal networks that the node may call on behalf of users, such as 10.20.0.0/16 for the identity providers of organizations. Other destinations of users need a public address and https://. Link-local addresses and the ports of the cluster are never allowed.",
	},
	{
		Name: "federation-listen", Value: "HOST[:PORT]", set: field(federationAddress, func(s *Server) *string { return &s.FederationListen }),
		Doc: "The address for the partners of connectors, protected by mutual TLS with pinned keys. The default port is 8423. Without it, the node accepts no connections from partners.",
	},
	{
		Name: "federation-advertise", Value: "HOST[:PORT]", set: field(federationAddress, func(s *Server) *string { return &s.FederationAdvertise }),
		Doc: "The address at which partners and the nodes of this cluster reach federation-listen, such as a layer 4 load balancer. The default port is 8423. Without it, the node uses the host of advertise or of federation-listen, and the port of federation-listen.",
	},
	{
		Name: "shutdown-delay", Value: "DURATION", Default: "5s", set: field(delay, func(s *Server) *time.Duration { return &s.Delay }),
		Doc: "How long a stopping node continues to accept requests while /readyz reports that it stops, so that load balancers notice.",
	},
	{
		Name: "shutdown-grace", Also: "shutdown.grace", Value: "DURATION", Default: "20s", set: field(duration, func(s *Server) *time.Duration { return &s.Grace }),
		Doc: "The time limit after shutdown-delay for transferring leadership, finishing requests and closing files. The process then ends even if a step hangs.",
	},
	{
		Name: "root-key", Value: "TOKEN", Secret: true, set: field(token, func(s *Server) *string { return &s.RootKey }),
		Doc: "The token of the first administrator, which must be the same on all nodes. By default the cluster generates one and writes it to root.key.",
	},
	{
		Name: "host-key", Value: "TOKEN", Secret: true, set: hostKey,
		Doc: "The token of the first host, an application that acts for users. It must be the same on all nodes. By default the cluster generates one and writes it to host.key.",
	},
	{
		Name: "min-free-bytes", Value: "SIZE", Default: "2GiB", set: field(size, func(s *Server) *int64 { return &s.MinFreeBytes }),
		Doc: "The free disk space below which the node accepts only changes that revoke access or free space; at most a quarter of the disk.",
	},
	{
		Name: "min-free-share", Value: "SHARE", Default: "0.1", set: field(fraction, func(s *Server) *float64 { return &s.MinFreeShare }),
		Doc: "The same limit as a fraction of the disk, from 0 to 0.9. The larger of the two applies. Setting both to 0 disables the check; a full disk then stops the node.",
	},
	{
		Name: "reserve-bytes", Value: "SIZE", Default: "256MiB", set: field(size, func(s *Server) *int64 { return &s.ReserveBytes }),
		Doc: "Disk space reserved in DATA/reserve for revocations on a full disk; at most a sixteenth of the disk.",
	},
	{
		Name: "huge-pages", Value: "auto|on|off", Default: "auto", set: field(choice("auto", "on", "off"), func(s *Server) *string { return &s.HugePages }),
		Doc: "Whether the heap uses huge pages. They make writes faster on virtual machines where new memory is slow. With auto, the node measures this at startup, and uses none with less than 3 GiB of memory.",
	},
	{
		Name: "timer-slack", Value: "DURATION", Default: "1ms", set: field(slack, func(s *Server) *time.Duration { return &s.TimerSlack }),
		Doc: "How late Linux may wake the sleeping threads of the node, at most 2ms. It saves CPU time when there are few calls. 0 or off keeps the value of the system.",
	},
	{
		Name: "slow-sync", Value: "DURATION", Default: "500ms", Node: true, set: field(duration, func(s *Server) *time.Duration { return &s.SlowSync }),
		Doc: "The mean time to sync the log above which the node considers its disk slow and transfers the leadership.",
	},
	{
		Name: "max-clock-offset", Value: "DURATION", Default: "500ms", Node: true, set: field(duration, func(s *Server) *time.Duration { return &s.MaxClockOffset }),
		Doc: "The maximum difference between the clock of a node and the clocks of the majority. Beyond it the node assigns no timestamps and transfers the leadership.",
	},
	{
		Name: "scrub-every", Value: "DURATION", Default: "24h", set: field(interval, func(s *Server) *time.Duration { return &s.ScrubEvery }),
		Doc: "The interval between scrubs, in which the node verifies the checksums of all its data; 0 disables them.",
	},
	{
		Name: "scrub-rate", Value: "SIZE", Default: "32MiB", set: field(size, func(s *Server) *int64 { return &s.ScrubRate }),
		Doc: "The maximum read rate of a scrub, in bytes per second.",
	},
	{
		Name: "compare-every", Value: "DURATION", Default: "10m", Node: true, set: field(interval, func(s *Server) *time.Duration { return &s.CompareEvery }),
		Doc: "The interval between comparisons of the states of all nodes, as configured on the leader; 0 also disables the comparison of applied entries.",
	},
	{
		Name: "log-format", Value: "json|text", Default: "json", set: field(choice("json", "text"), func(s *Server) *string { return &s.LogFormat }),
		Doc: "The log format.",
	},
	{
		Name: "log-level", Value: "LEVEL", Default: "info", set: field(choice("debug", "info", "warn", "error"), func(s *Server) *string { return &s.LogLevel }),
		Doc: "The minimum level of log messages: debug, info, warn or error.",
	},
	{
		Name: "log-store", Value: "bolt|wal", set: field(choice("bolt", "wal"), func(s *Server) *string { return (*string)(&s.LogStore) }),
		Doc: "The storage of the Raft log: one file (bolt), or append-only segments (wal). The node converts an existing log at startup. By default it keeps the existing format; new nodes use bolt.",
	},
	{
		Name: "files", Value: "local|s3://BUCKET/PREFIX", set: field(filesPlace, func(s *Server) *string { return &s.Files.Place }),
		Doc: "Where the bytes of files are stored: in the data directories of the nodes (local, the default), or in a bucket. All nodes need the same value. The credentials come from the same environment variables as for backups.",
	},
	{
		// Only checked with --files: the environment of a node may have any WEIR_S3_ENDPOINT for backups.
		Name: "s3-endpoint", Value: "URL", set: field(text, func(s *Server) *string { return &s.Files.Endpoint }),
		Doc: "The S3-compatible service for files and scheduled backups (default: AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL, or Amazon S3).",
	},
	{
		Name: "s3-region", Value: "NAME", set: field(text, func(s *Server) *string { return &s.Files.Region }),
		Doc: "The region of the buckets for files and backups (default: AWS_REGION).",
	},
	{
		Name: "s3-iam-role", Default: "false", set: field(toggle, func(s *Server) *bool { return &s.Files.IAMRole }),
		Doc: "Request the credentials for files and backups from the metadata service of the machine or container.",
	},
	{
		Name: "s3-allow-plain-http", Default: "false", set: field(toggle, func(s *Server) *bool { return &s.Files.AllowPlain }),
		Doc: "Allow an s3-endpoint without TLS on another machine.",
	},
	{
		Name: "search-memory", Value: "SIZE", Default: "0", set: field(size, func(s *Server) *int64 { return &s.SearchMemory }),
		Doc: "The memory for the values and words of queried objects. 0 is a quarter of the lowest of GOMEMLIMIT, the container's limit and the machine's memory.",
	},
	{
		Name: "call-memory", Value: "SIZE", Default: "0",
		set: field(callMemory, func(s *Server) *int64 { return &s.CallMemory }),
		Doc: "The memory for the bodies, parsed content and responses of calls, at least 16MiB. " +
			"0 is the default of search-memory, but at most 2 GiB.",
	},
	{
		Name: "max-streams", Value: "N", Default: "1000",
		set: field(streamCount, func(s *Server) *int { return &s.MaxStreams }),
		Doc: "The number of streams of events and notifications that the node keeps open. A principal can have a " +
			"fiftieth of them, but at least 20.",
	},
	{
		Name: "log-bytes", Value: "SIZE", Default: "256MiB", set: field(size, func(s *Server) *int64 { return &s.LogBytes }),
		Doc: "The size of the Raft log at which the node truncates it.",
	},
	{
		Name: "log-entries", Value: "N", Default: "10240", set: field(count, func(s *Server) *int64 { return &s.LogEntries }),
		Doc: "The number of entries that remain in the Raft log after a truncation. A node that was offline for longer copies the whole state.",
	},
	{
		Name: "ops-listen", Value: "HOST:PORT", set: field(address, func(s *Server) *string { return &s.OpsListen }),
		Doc: "A separate address for /metrics and the health checks; clients can then no longer read the metrics at the API address. It requires no authentication: allow access only from your own network.",
	},
	{
		Name: "profile-listen", Value: "HOST:PORT", set: field(address, func(s *Server) *string { return &s.ProfileListen }),
		Doc: "A loopback address for the profiles of the Go runtime under /debug/pprof/. It may be the address of ops-listen. By default profiles are disabled.",
	},
	{
		Name: "trace-endpoint", Value: "URL", set: field(endpoint, func(s *Server) *string { return &s.TraceEndpoint }),
		Doc: "The OpenTelemetry collector to send traces to with OTLP over HTTP, such as http://127.0.0.1:4318 (default: OTEL_EXPORTER_OTLP_ENDPOINT). The other OTEL_ variables for traces also apply.",
	},
}

func find(name string) (*Setting, bool) {
	for _, s := range all {
		if name != "" && (s.Name == name || s.Also == name) {
			return s, true
		}
	}
	return nil, false
}
