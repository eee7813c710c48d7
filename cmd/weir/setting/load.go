package setting

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"

	"github.com/weir-store/weir/cluster/trust"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/internal/textfile"
)

// Source contains all sources of settings. Flags take precedence over the environment, the
// environment over the file, and the file over defaults.
type Source struct {
	// Flag returns the value of a flag, and whether it was given.
	Flag func(name string) (text string, given bool)
	// Env returns an environment variable; an empty one counts as unset.
	Env func(name string) string
	// File is the configuration file, or nil, and FileName its name for messages.
	File     io.Reader
	FileName string
	// Environ lists the environment as os.Environ does, to find misspelled variables.
	Environ []string
	// Defaults replaces the declared default of some settings.
	Defaults map[string]string
}

// Value is the effective value of a setting.
type Value struct {
	*Setting
	Text string
	// From is the source of the value: a flag, a variable, or a line of the file. It is empty for a
	// default.
	From string
	// key names the setting in messages.
	key string
	// verbatim is the unparsed text with quotes and comment, and mistake the problem with it.
	verbatim string
	mistake  *failure.UsageError
	// warning is a problem that the node accepts.
	warning *failure.UsageError
}

// given returns a value that needs no parsing.
func given(text, from string) Value { return Value{Text: text, From: from, key: from, verbatim: text} }

// Values returns the effective value of each setting without validating it. The error contains a
// *failure.UsageError for each problem in the file.
func (src Source) Values() ([]Value, error) {
	lines := map[string]Value{}
	var errs []error
	if src.File != nil {
		errs = src.readFile(lines)
	}
	values := make([]Value, len(all))
	for i, s := range all {
		v := lines[s.Name]
		if v.Text == "" && v.mistake == nil {
			v = Value{Text: s.Default, key: "--" + s.Name}
			if d, other := src.Defaults[s.Name]; other {
				v.Text = d
			}
		}
		if text := src.Env(s.Env()); text != "" {
			v = given(text, s.Env())
			if s.Path() && trailing.MatchString(text) {
				v.mistake = wrong("may contain a comment", "remove it: environment files allow comments only on separate lines")
			}
		}
		if text, ok := src.Flag(s.Name); ok {
			v = given(text, "--"+s.Name)
		}
		v.Setting = s
		if s.Path() {
			v.checkPath()
		}
		if v.mistake != nil {
			v.mistake.Key = v.key
			errs = append(errs, v.mistake)
		}
		values[i] = v
	}
	return values, errors.Join(errs...)
}

// Load reads and validates each setting by itself; see Check for their combination. The error
// contains a *failure.UsageError for each problem.
func Load(src Source) (*Server, error) {
	values, err := src.Values()
	errs := []error{err}
	server := &Server{Warnings: misspelled(src.Environ)}
	for _, v := range values {
		if v.warning != nil {
			server.Warnings = append(server.Warnings, v.warning)
		}
		if v.Text == "" || v.mistake != nil {
			continue
		}
		if u := v.set(server, v.Text); u != nil {
			u.Key = v.key
			errs = append(errs, u)
		}
		if v.Name == "files" {
			server.Files.From = v.From
		}
	}
	return server, errors.Join(errs...)
}

// Read returns the text, and its source for messages. It describes the expected content of the file
// as holds.
func (t Text) Read(name, holds string) (text, from string, err error) {
	if t.File == "" {
		s, _ := find(name)
		return t.Text, s.Env(), nil
	}
	from = "--" + name + "-file"
	b, err := os.ReadFile(t.File)
	if err != nil {
		return "", from, &failure.UsageError{Key: from, Problem: "can't be read: " + err.Error(), Fix: "name the file that contains " + holds}
	}
	if text, err = textfile.Line(b); err != nil {
		problem, fix, _ := strings.Cut(err.Error(), "; ")
		return "", from, &failure.UsageError{Key: from, Problem: problem, Fix: fix}
	}
	return text, from, nil
}

var all = slices.Concat(general, peopleSettings, backupSettings)

// Check reports settings that are missing or contradict each other. The error contains a
// *failure.UsageError for each problem.
func (s *Server) Check() error {
	var errs []error
	need := func(ok bool, key, problem, fix string) {
		if !ok {
			errs = append(errs, &failure.UsageError{Key: key, Problem: problem, Fix: fix})
		}
	}
	need(s.NodeID != "", "--node-id", "is missing", "give each node a unique name, such as node1")
	need(s.Data != "", "--data", "is missing", "name the data directory of the node")
	need(s.ClusterKeyFile != "" || s.ClusterKey != "" || s.Granted(), "--cluster-key-file", "is missing", "name the file with the cluster key, or set WEIR_CLUSTER_KEY; to join with a token, use --join-token-file instead")
	need(s.JoinToken.File == "" || s.JoinToken.Text == "", "WEIR_JOIN_TOKEN", "cannot be combined with --join-token-file", "use one of the two")
	need(s.BootstrapExpect == 0 || !s.Granted(), "--bootstrap-expect", "cannot be combined with a join token", "omit one of them: a token is for joining an existing cluster")
	need(s.JoinToken == (Text{}) || s.Granted(), "--join-token-file", "cannot be combined with a cluster key or certificate", "omit one of them")
	need(s.ClusterKeyFile == "" || s.ClusterKey == "", "WEIR_CLUSTER_KEY", "cannot be combined with --cluster-key-file", "use one of the two")
	need(s.BootstrapExpect > 0 || len(s.Join) > 0 || s.Granted(), "--join", "is missing, and --bootstrap-expect is 0", "name nodes of the cluster to join, or set --bootstrap-expect to form a new one")
	need(s.BootstrapExpect < 2 || len(s.Join) > 0, "--join", "is missing", "name the gossip addresses of the nodes that form the cluster")
	own := 0
	for _, file := range []string{s.ClusterTLSCert, s.ClusterTLSKey, s.ClusterTLSCA} {
		if file != "" {
			own++
		}
	}
	need(own == 0 || own == 3, "--cluster-tls-cert", "requires --cluster-tls-key and --cluster-tls-ca", "set all three, or none of them")
	return errors.Join(slices.Concat(errs, s.outside(), s.sharedPorts())...)
}

// sharedPorts finds listeners with the same address. Only profiles and metrics can share one; port
// 0 selects a free port for each.
func (s *Server) sharedPorts() (errs []error) {
	taken := map[string]string{}
	for _, l := range []struct{ key, at string }{
		{"--listen", s.Listen},
		{"--cluster-listen", s.ClusterListen},
		{"--gossip-listen", s.GossipListen},
		{"--federation-listen", s.FederationListen},
		{"--ops-listen", s.OpsListen},
		{"--profile-listen", s.ProfileListen},
	} {
		if l.at == "" || strings.HasSuffix(l.at, ":0") || l.key == "--profile-listen" && l.at == s.OpsListen {
			continue
		}
		if first := taken[l.at]; first != "" {
			errs = append(errs, &failure.UsageError{Key: l.key, Problem: "is also the address of " + first, Fix: "use a different port for each"})
			continue
		}
		taken[l.at] = l.key
	}
	return errs
}

// Granted reports whether the node has no cluster key, but joins or has joined with a token.
func (s *Server) Granted() bool {
	if s.ClusterKeyFile != "" || s.ClusterKey != "" || s.ClusterTLSCert != "" {
		return false
	}
	return s.JoinToken != (Text{}) || trust.HasGrant(s.Data)
}

// CheckHTTP reports whether the settings for HTTP are safe and complete. HTTP without TLS requires
// a loopback address or --allow-plain-http.
func (s *Server) CheckHTTP() error { return errors.Join(s.outside()...) }

// outside checks the settings for clients and external services.
func (s *Server) outside() (errs []error) {
	wrong := func(is bool, key, problem, fix string) {
		if is {
			errs = append(errs, &failure.UsageError{Key: key, Problem: problem, Fix: fix})
		}
	}
	wrong(s.Credentials && slices.Contains(s.Origins, "*"), "--cors-credentials", "cannot be combined with --cors-origins *", "list the allowed sites: with *, any web page could act as its visitors")
	wrong(s.Credentials && len(s.Origins) == 0, "--cors-credentials", "requires --cors-origins", "list the allowed sites, or omit it")
	wrong(s.ProfileListen != "" && !loopback(s.ProfileListen), "--profile-listen", "is not a loopback address", "use a 127.0.0.1 address: profiles reveal internal data")
	wrong(s.DevExposeTokens && (s.TLSCert != "" || !loopback(s.Listen)), "--dev-expose-tokens", "is not allowed with TLS or on an address that is not loopback", "omit it: it allows anyone to take over any account")
	wrong(s.MailServer != "" && s.MailDir != "", "--mail-dir", "cannot be combined with --mail-server", "use one of the two")
	wrong(s.MailUser != "" && s.MailServer == "", "--mail-user", "requires --mail-server", "set the server, or omit the user")
	wrong(s.MailPassword.File != "" && s.MailPassword.Text != "", "WEIR_MAIL_PASSWORD", "cannot be combined with --mail-password-file", "use one of the two")
	wrong(s.MailToken != "" && s.MailPassword != (Text{}), "--mail-oauth-token-file", "cannot be combined with a password", "use one of the two")
	wrong(s.MailToken != "" && s.MailUser == "", "--mail-user", "is required with --mail-oauth-token-file", "name the user that the token belongs to")
	wrong(s.MailPassword != (Text{}) && s.MailUser == "", "--mail-user", "is required with --mail-password-file or WEIR_MAIL_PASSWORD", "name the user that the password belongs to")
	wrong(s.Backups.AuditKeep > 0 && s.Backups.Place == "", "--audit-keep", "requires --backup-to", "name the place that gets the older entries")
	wrong(s.TLSCert == "" && s.TLSKey != "", "--tls-cert", "is required with --tls-key", "name the certificate of the key")
	wrong(s.TLSCert != "" && s.TLSKey == "", "--tls-key", "is required with --tls-cert", "name the private key of the certificate")
	wrong(s.TLSCert == "" && s.TLSKey == "" && !s.AllowPlainHTTP && !loopback(s.Listen),
		"--listen", "is not a loopback address, and TLS is not configured", "set --tls-cert and --tls-key, or use --allow-plain-http if the network is protected by other means")
	return append(errs, s.checkEndpoint(s.Advertise)...)
}

func loopback(listen string) bool {
	host, _, err := net.SplitHostPort(listen)
	if err != nil {
		return false
	}
	ip, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && ip.Unmap().IsLoopback()
}
