package launch

import (
	"cmp"
	"crypto/tls"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/cluster/membership"
	"github.com/weir-store/weir/cluster/trust"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/gctuner"
	"github.com/weir-store/weir/cmd/weir/hugepages"
	"github.com/weir-store/weir/cmd/weir/keyrings"
	"github.com/weir-store/weir/cmd/weir/places"
	"github.com/weir-store/weir/cmd/weir/setting"
	"github.com/weir-store/weir/internal/timerslack"
	"github.com/weir-store/weir/server"
	"github.com/weir-store/weir/server/keyring"
	depot "github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/storage/backup/bucket"
	"github.com/weir-store/weir/transport/middleware"
	"github.com/weir-store/weir/worker/backup"
)

// maxDefaultCallMemory limits the default on a large machine, which other programs may share.
const maxDefaultCallMemory = 2 << 30

// read loads the configuration from flags, the environment, and a file if one is named.
func read[T any](c *cobra.Command, file string, defaults map[string]string, as func(setting.Source) (T, error)) (told T, err error) {
	src := setting.Source{Env: os.Getenv, Environ: os.Environ(), FileName: file, Defaults: defaults}
	src.Flag = func(name string) (string, bool) {
		f := c.Flags().Lookup(name)
		if f == nil || !f.Changed {
			return "", false
		}
		return f.Value.String(), true
	}
	if file != "" {
		f, err := os.Open(file)
		if err != nil {
			return told, &failure.UsageError{Key: "--config", Problem: "can't be read: " + err.Error(), Fix: "name a configuration file"}
		}
		defer func() { err = errors.Join(err, f.Close()) }()
		src.File = f
	}
	return as(src)
}

// checkConfig loads and checks the configuration of a node without changing anything. The error
// contains all problems that can be found on this machine alone.
func checkConfig(c *cobra.Command, file string) (s *setting.Server, config server.Config, err error) {
	if s, err = read(c, file, nil, setting.Load); err == nil {
		err = s.Check()
	}
	if err == nil {
		config, err = configure(s, c.ErrOrStderr())
	}
	return s, config, err
}

// configure converts settings into the configuration of a node, and reads the key files that they
// name.
func configure(s *setting.Server, logs io.Writer) (server.Config, error) {
	c := server.Config{
		NodeID: s.NodeID, Data: s.Data, Listen: s.Listen, ClusterListen: s.ClusterListen, GossipListen: s.GossipListen,
		Advertise: s.Advertise, Join: s.Join, BootstrapExpect: s.BootstrapExpect, KeyFile: s.ClusterKeyFile,
		RootKey: s.RootKey, HostKey: s.HostKey, LogLevel: new(slog.LevelVar),
		SearchMemory: cmp.Or(s.SearchMemory, gctuner.MemoryLimit()/4),
		Report:       server.Report{OpsListen: s.OpsListen, ProfileListen: s.ProfileListen, TraceEndpoint: s.TraceEndpoint},
		Web: server.Web{
			CallMemory: cmp.Or(s.CallMemory, min(gctuner.MemoryLimit()/4, maxDefaultCallMemory)),
			MaxStreams: s.MaxStreams,

			Origins: middleware.Origins{Allowed: s.Origins, Credentials: s.Credentials}, Proxies: s.Proxies, StrictTransport: middleware.StrictTransport{HostOnly: !s.HSTSSubdomains},
			RequestTimeout: s.RequestTimeout, BodyTimeout: s.BodyTimeout, ClientTimeout: s.ClientTimeout, IdleTimeout: s.IdleTimeout, OutboundAllow: s.OutboundAllow,
			FederationListen: s.FederationListen, FederationAdvertise: s.FederationAdvertise, Console: s.Console, TLSCert: s.TLSCert, TLSKey: s.TLSKey,
		},
		Tuning: cluster.Tuning{
			LogStore: s.LogStore, LogBytes: s.LogBytes, TrailingLogs: uint64(s.LogEntries),
			MinFreeBytes: orOff(s.MinFreeBytes), MinFreeShare: orOff(s.MinFreeShare), ReserveBytes: orOff(s.ReserveBytes),
			SlowSync: s.SlowSync, ClockBound: s.MaxClockOffset,
			ScrubEvery: orOff(s.ScrubEvery), ScrubRate: s.ScrubRate, CompareEvery: orOff(s.CompareEvery),
		},
		Certificates: trust.Files{Cert: s.ClusterTLSCert, Key: s.ClusterTLSKey, Authorities: s.ClusterTLSCA},
	}
	c.Log = logger(s, logs, c.LogLevel).With("node", s.NodeID)
	errs := []error{checkFolder("--data", s.Data), checkCertificates(s)}
	var err error
	c.People, err = people(s, c.Log)
	errs = append(errs, err)
	c.Files, err = files(&s.Files, c.Log)
	errs = append(errs, err)
	c.Backups, err = backups(s, c.Log)
	errs = append(errs, err)
	if c.Granted = s.Granted(); c.Granted {
		c.JoinToken, err = joinToken(s)
	} else {
		c.Keys, c.FormerKeys, err = clusterKeys(s)
	}
	errs = append(errs, err)
	c.Keyring = keyring.Settings{Protection: s.Protection, ExternalPath: s.KeyringFile}
	if s.KeyringFile != "" {
		c.Keyring.External, err = keyrings.Read("--keyring-file", s.KeyringFile)
		errs = append(errs, err)
	}
	if s.Protection.Recipient != "" && s.Backups.Place == "" && len(s.Protection.Wrappers) == 0 && s.KeyringFile == "" {
		s.Warn("--keyring-recovery", "protects nothing without --keyring-wrap, because the keyring is not encrypted", "add a wrapper")
	}
	return c, errors.Join(errs...)
}

// files prepares the backend of files. It sends no request.
func files(s *setting.Files, log *slog.Logger) (f server.Files, err error) {
	f.DetectedFrom = s.From
	if place, ok := strings.CutPrefix(s.Place, "s3://"); ok {
		if f.Bucket, err = bucket.OpenPrefix(place, bucketOptions(s, log).WithEnvironment()); err != nil {
			return f, &failure.UsageError{Key: "--files", Problem: "can't be used: " + err.Error(), Fix: "check its value, --s3-endpoint and the credentials; see weir backup --help"}
		}
	}
	return f, nil
}

// backups prepares the place of scheduled backups. It creates nothing and sends no request.
func backups(s *setting.Server, log *slog.Logger) (b backup.Settings, err error) {
	b = backup.Settings{Every: s.Backups.Every, Keep: s.Backups.Keep, AuditKeep: s.Backups.AuditKeep}
	if s.Backups.Place == "" {
		return b, nil
	}
	flags := places.Flags{Options: bucketOptions(&s.Files, log)}
	b.Place, err = flags.Open(s.Backups.Place)
	if wrong, ok := errors.AsType[*failure.UsageError](err); ok {
		wrong.Key = "--backup-to"
	}
	if folder, ok := b.Place.(depot.Folder); ok {
		err = checkFolder("--backup-to", folder.Path)
	}
	return b, err
}

func bucketOptions(s *setting.Files, log *slog.Logger) bucket.Options {
	return bucket.Options{Endpoint: s.Endpoint, Region: s.Region, IAMRole: s.IAMRole, AllowPlain: s.AllowPlain, Log: log}
}

// warn logs problems that the node accepts.
func warn(log *slog.Logger, s *setting.Server) {
	for _, w := range s.Warnings {
		log.Warn("setting needs correction", "setting", w.Key, "problem", w.Problem, "fix", w.Fix)
	}
}

// useHugePages applies the setting huge-pages. The node also works without them.
func useHugePages(log *slog.Logger, mode string) {
	if mode == "off" {
		return
	}
	if err := hugepages.Enable(mode == "on"); err != nil {
		log.Info("the heap does not use huge pages", "reason", err)
		return
	}
	log.Info("the heap uses huge pages", "bytes", hugepages.Size)
}

// useTimerSlack applies the setting timer-slack. The node also works without it.
func useTimerSlack(log *slog.Logger, slack time.Duration) {
	if slack == 0 {
		return
	}
	if err := timerslack.Set(slack); err != nil {
		log.Info("the timer slack is unchanged", "reason", err)
	}
}

// checkFolder returns an error if path exists but is not a directory.
func checkFolder(key, path string) error {
	if path == "" {
		return nil
	}
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) || err == nil && info.IsDir() {
		return nil
	}
	problem := "is not a directory"
	if err != nil {
		problem = "can't be used: " + err.Error()
	}
	return &failure.UsageError{Key: key, Problem: problem, Fix: "name a writable directory, or one that does not exist yet"}
}

// checkCertificates checks the certificates for HTTPS and for the cluster port.
func checkCertificates(s *setting.Server) error {
	if s.TLSCert != "" {
		if _, err := tls.LoadX509KeyPair(s.TLSCert, s.TLSKey); err != nil {
			return &failure.UsageError{Key: "--tls-cert", Problem: "can't be used with --tls-key: " + err.Error(), Fix: "name a certificate and its private key, both in PEM"}
		}
	}
	if s.ClusterTLSCert != "" {
		if _, err := trust.FromFiles(s.NodeID, trust.Files{Cert: s.ClusterTLSCert, Key: s.ClusterTLSKey, Authorities: s.ClusterTLSCA}); err != nil {
			return &failure.UsageError{
				Key: "--cluster-tls-cert", Problem: "can't be used with --cluster-tls-key and --cluster-tls-ca: " + err.Error(),
				Fix: "use a certificate with the URI weir:node:" + s.NodeID + ", its private key, and the CA certificates of all nodes",
			}
		}
	}
	return nil
}

// orOff converts 0, which disables a limit in settings, into the value that disables it in the
// configuration.
func orOff[T int64 | float64 | time.Duration](limit T) T {
	if limit == 0 {
		return -1
	}
	return limit
}

// joinToken reads the join token. The token may be missing if the node has already joined.
func joinToken(s *setting.Server) (string, error) {
	text, err := readJoinToken(s)
	if err != nil && trust.HasGrant(s.Data) {
		return "", nil
	}
	return text, err
}

func readJoinToken(s *setting.Server) (string, error) {
	text, from, err := s.JoinToken.Read("join-token", "the output of weir cluster join-token")
	if err != nil {
		return "", err
	}
	if _, err := membership.ParseToken(text); err != nil {
		return "", &failure.UsageError{Key: from, Problem: err.Error(), Fix: "create a token with: weir cluster join-token"}
	}
	return text, nil
}

// logger returns a logger with a level that can change later.
func logger(s *setting.Server, w io.Writer, level *slog.LevelVar) *slog.Logger {
	_ = level.UnmarshalText([]byte(s.LogLevel)) // settings accept only valid levels
	options := &slog.HandlerOptions{Level: level, ReplaceAttr: errorAsText}
	if s.LogFormat == "text" {
		return slog.New(slog.NewTextHandler(w, options))
	}
	return slog.New(slog.NewJSONHandler(w, options))
}

// errorAsText logs errors as text. Errors that implement json.Marshaler would become objects, and
// many log collectors reject fields of varying type.
func errorAsText(_ []string, a slog.Attr) slog.Attr {
	if err, ok := a.Value.Any().(error); ok {
		a.Value = slog.StringValue(err.Error())
	}
	return a
}
