// Package launch implements the commands that run a node or check its configuration.
package launch

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/dataowner"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/setting"
	"github.com/weir-store/weir/internal/buildinfo"
	"github.com/weir-store/weir/server"
	"github.com/weir-store/weir/transport/console"
)

// Serve returns the command weir serve.
func Serve() *cobra.Command {
	var file string
	c := &cobra.Command{
		Use: "serve", Short: "Run a node of a cluster",
		Long: "Serve runs a node of a cluster. Every flag has an environment variable (WEIR_NODE_ID for --node-id) and a name in\n" +
			"the file given by --config. Flags take precedence over the environment, and the environment over the file.\n" +
			"WEIR_CLUSTER_KEY, WEIR_JOIN_TOKEN, WEIR_ROOT_KEY and WEIR_HOST_KEY can only be set in the environment.",
		Example: "  weir serve --node-id node1 --data /var/lib/weir --cluster-key-file cluster.key \\\n" +
			"    --join 10.0.0.1:8422,10.0.0.2:8422,10.0.0.3:8422 --bootstrap-expect 3 --config weir.conf",
	}
	configFlags(c, &file)
	c.RunE = func(c *cobra.Command, _ []string) error {
		s, config, err := checkConfig(c, file)
		if err != nil {
			return err
		}
		warn(config.Log, s)
		return serve(c.Context(), config, s, func(*server.Node) error { return nil })
	}
	return c
}

// Join returns the command weir cluster join.
func Join() *cobra.Command {
	c := Serve()
	c.Use, c.Short = "join", "Run a node that joins an existing cluster"
	c.Long = "Join is weir serve without --bootstrap-expect: if the node finds no cluster, it does not form one. It copies the\n" +
		"state and becomes a voter once it keeps up. The data directory must be empty, or belong to a member. The node needs\n" +
		"the cluster key or a join token: see weir cluster join-token --help."
	c.Example = "  weir cluster join --node-id node4 --data /var/lib/weir --join 10.0.0.1:8422 --join-token-file node4.token"
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if c.Flags().Changed("bootstrap-expect") {
			return &failure.UsageError{Key: "--bootstrap-expect", Problem: "is only for the first nodes of a cluster", Fix: "omit it, or use weir serve"}
		}
		if err := c.Flags().Set("bootstrap-expect", "0"); err != nil { // overrides file and environment
			return err
		}
		return run(c, args)
	}
	return c
}

// devDefaults are the defaults of weir dev that differ from weir serve. The node shares its disk with other programs, so the free space
// that it needs does not depend on the size of the disk.
var devDefaults = map[string]string{
	"log-format": "text", "log-level": "warn",
	"min-free-share": "0", "min-free-bytes": "128MiB", "reserve-bytes": "16MiB",
	"request-timeout": "15s", "body-timeout": "30s", "shutdown-delay": "0s", "shutdown-grace": "5s",
	"outbound-allow": "127.0.0.0/8,::1",
}

// Dev returns the command weir dev.
func Dev() *cobra.Command {
	c := &cobra.Command{
		Use: "dev", Short: "Run a single node for development",
		Long: "Dev runs a node without configuration. It listens on loopback only. The file root.key in its data directory\n" +
			"contains the token of the first administrator, and host.key the token of the first host. Without --data it uses a\n" +
			"temporary directory and removes it at the end.",
		Example: "  weir dev --data /tmp/weir",
	}
	settingFlags(c, func(s *setting.Setting) bool { return !s.Node }, devDefaults)
	untilEOF := c.Flags().Bool("until-eof", false, "stop when standard input closes, so that the node ends with the program that started it")
	modelFile := c.Flags().String("model", "", "file of a model to apply at the start; see weir model apply")
	c.RunE = func(c *cobra.Command, _ []string) (err error) {
		s, err := read(c, "", devDefaults, setting.Load)
		if err != nil {
			return err
		}

		applyModel, err := loadModel(c, *modelFile)
		if err != nil {
			return err
		}

		s.Advertise = "" // a setting of a cluster
		if err := s.CheckHTTP(); err != nil {
			return err
		}
		if s.Data == "" {
			if s.Data, err = os.MkdirTemp("", "weir-dev-"); err != nil {
				return err
			}
			defer func() { err = errors.Join(err, os.RemoveAll(s.Data)) }()
		}
		if s.MailServer == "" && s.MailDir == "" {
			s.MailDir = filepath.Join(s.Data, "mail")
		}
		// Settings of a cluster are ignored, even if they are set in the environment.
		alone := setting.Server{
			NodeID: "dev", Data: s.Data, Listen: s.Listen, TLSCert: s.TLSCert, TLSKey: s.TLSKey, Tokens: s.Tokens,
			Report: s.Report, Web: s.Web, Limits: s.Limits, Checks: s.Checks, People: s.People, Keyring: setting.Keyring{Protection: s.Protection},
		}
		config, err := configure(&alone, c.ErrOrStderr())
		if err != nil {
			return dataowner.Explain(s.Data, err)
		}
		config.Keyring.Disposable = true
		config.People.RootDataAccess = true
		warn(config.Log, s)
		ctx, stop := context.WithCancel(c.Context())
		defer stop()
		if *untilEOF {
			go func() {
				_, _ = io.Copy(io.Discard, c.InOrStdin()) // a failed read also ends the input
				stop()
			}()
		}

		// A program that waits for the node must not find it without its model.
		applied := make(chan struct{})
		if c.Flags().Changed("model") {
			config.AcceptFrom = applied
		}

		return serve(ctx, config, s, func(n *server.Node) error {
			if err := applyModel(ctx, n, s); err != nil {
				return err
			}

			close(applied)

			return printInstructions(c.OutOrStdout(), n, s)
		})
	}
	return c
}

// printInstructions prints how to call a development node. The Python module weir.testing reads the
// line that begins with export.
func printInstructions(w io.Writer, n *server.Node, s *setting.Server) error {
	token, place := firstKey(n.RootFile(), s.RootKey != "")
	browser := ""
	if s.Console {
		browser = fmt.Sprintf("In a browser:\n  open %s%s and sign in with %s\n\n", n.URL(), console.Path, place)
	}
	_, err := fmt.Fprintf(w, "Weir %s is ready at %s\n\n%s"+
		"In another terminal:\n"+
		"  export WEIR_SERVER=%s WEIR_TOKEN=%s\n"+
		"  weir object create --type note --data '{\"title\":\"draft\"}'\n\n"+
		"Press Ctrl-C to stop.\n", buildinfo.Version(), n.URL(), browser, n.URL(), token)
	return err
}

// firstKey returns the key of the administrator for a shell and for a sentence. A restored directory has no file with it.
func firstKey(file string, given bool) (token, words string) {
	if given {
		return "$WEIR_ROOT_KEY", "the API key in WEIR_ROOT_KEY"
	}
	if _, err := os.Stat(file); errors.Is(err, os.ErrNotExist) {
		return "YOUR_API_KEY", "an API key that you have used with these data"
	}
	return "$(cat " + file + ")", "the API key in " + file
}

// flagValue is the value of a flag for a setting.
type flagValue struct {
	text, kind string
	// repeatable values keep what was given before.
	repeatable bool
}

func (w *flagValue) String() string { return w.text }
func (w *flagValue) Type() string   { return w.kind }

func (w *flagValue) Set(text string) error {
	if w.repeatable && w.text != "" {
		text = w.text + "," + text
	}
	w.text = text
	return nil
}

// configFlags declares the flags of all settings, and of the file.
func configFlags(c *cobra.Command, file *string) {
	settingFlags(c, func(*setting.Setting) bool { return true }, nil)
	c.Flags().StringVar(file, "config", os.Getenv("WEIR_CONFIG"), "configuration file (WEIR_CONFIG)")
}

// settingFlags declares the flags of settings.
func settingFlags(c *cobra.Command, want func(*setting.Setting) bool, defaults map[string]string) {
	c.Flags().SortFlags = false
	for _, s := range setting.All() {
		if s.Secret || !want(s) {
			continue
		}
		text := s.Default
		if d, ok := defaults[s.Name]; ok {
			text = d
		}
		f := c.Flags().VarPF(&flagValue{text, s.Value, s.Repeatable}, s.Name, "", s.Doc)
		if s.Switch() {
			f.NoOptDefVal = "true"
		}
	}
}
