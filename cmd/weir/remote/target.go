// Package remote connects the command line to a store. It reads servers and credentials from flags,
// the environment and saved contexts.
package remote

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/names"
	"github.com/weir-store/weir/cmd/weir/nodeschema"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/textfile"
)

// DefaultServer is the address of weir dev.
const DefaultServer = "http://127.0.0.1:8420"

// Endpoint is a store with the credentials for it.
type Endpoint struct {
	// Servers are the base URLs of nodes of one cluster.
	Servers []string `json:"servers"`
	// Token is the bearer token; it is never printed.
	Token string `json:"token,omitempty"`
	// Session renews the token; nil for an API key.
	Session *Session `json:"session,omitempty"`
	// CAFile contains CA certificates in PEM; empty for the system's certificates.
	CAFile string `json:"ca_file,omitempty"`
	// ActAs is the user to act for, Impersonation the one to call under, and Org the organization that
	// the calls are about. All are optional and not saved in contexts.
	ActAs         urn.ID `json:"-"`
	Impersonation urn.ID `json:"-"`
	Org           urn.ID `json:"-"`
	// Branch is the branch that the calls are in, if any. Only Target.Connect sets it.
	Branch urn.ID `json:"-"`
	// OwnVersions reports that the calls name only versions that they have read, so earlier restores do not matter.
	OwnVersions bool `json:"-"`
}

// serves reports whether all of the servers belong to the endpoint.
func (e *Endpoint) serves(servers []string) bool {
	return !slices.ContainsFunc(servers, func(server string) bool { return !slices.Contains(e.Servers, server) })
}

// Target is the store selected by flags and environment.
type Target struct {
	// Dial returns a runner for an endpoint.
	Dial     func(Endpoint) (op.Runner, error)
	Kinds    *names.Kinds
	Contexts Contexts
	Output   output.Format
	// Timeout is the time limit of a call, including retries.
	Timeout time.Duration

	command                    *cobra.Command
	registered                 []*cobra.Command
	servers                    []string
	tokenFile, caFile, context string
	actAs, impersonation, org  string
	branch                     string

	// pipedToken is the content of tokenFile, if that is not a regular file.
	pipedToken []byte

	// schema is the result of Schema, if askedForSchema is set.
	schema         *nodeschema.Document
	askedForSchema bool
}

// New returns a target that uses the contexts in the user's configuration directory. It finds the records of the sets by name.
func New(sets []*op.Set, dial func(Endpoint) (op.Runner, error)) *Target {
	return &Target{Dial: dial, Kinds: names.KindsOf(sets...), Contexts: DefaultContexts(), Output: output.Table}
}

// Register adds the flags for the store to a command and its subcommands.
func (t *Target) Register(c *cobra.Command) {
	t.command, t.registered = c, append(t.registered, c)
	f := c.PersistentFlags()
	f.StringSliceVar(&t.servers, "server", nil, "URLs of nodes, separated by commas (WEIR_SERVER; default "+DefaultServer+")")
	f.StringVar(&t.tokenFile, "token-file", "", "file with the bearer token (or set WEIR_TOKEN)")
	f.StringVar(&t.actAs, "act-as", "", "user to act for; requires the token of a host (WEIR_ACT_AS)")
	f.StringVar(&t.impersonation, "impersonation", "", "id of the impersonation to call under (WEIR_IMPERSONATION); see weir impersonation start")
	f.StringVar(&t.org, "org", "", "organization that the command is about, or none for objects without one (WEIR_ORG)")
	f.StringVar(&t.branch, "branch", "", "branch to work in: changes become drafts, and reads show them; see weir docs show branches")
	f.StringVar(&t.caFile, "ca-file", "", "CA certificates in PEM to trust instead of the system's certificates (WEIR_CA_FILE)")
	f.StringVar(&t.context, "context", "", "context to use (default: the current one); see weir login")
	f.VarP(&t.Output, "output", "o", output.Usage)
	f.DurationVar(&t.Timeout, "timeout", 30*time.Second, "time limit of a call, including retries")
	f.StringSliceVar(&t.servers, "addr", nil, "alias of --server")
	f.StringVar(&t.context, "profile", "", "alias of --context")
	completions := map[string]cobra.CompletionFunc{
		"context": t.CompleteContext, "act-as": t.CompleteID(names.Principal), "org": t.CompleteID(urn.PrefixOrg), "branch": t.CompleteID(urn.PrefixEnvironment),
	}
	for flag, complete := range completions {
		_ = c.RegisterFlagCompletionFunc(flag, complete) // the flag exists
	}
	for _, other := range []string{"addr", "profile"} {
		f.Lookup(other).Hidden = true // aliases
	}
}

// FlagUsages returns the help of the flags that Register adds.
func FlagUsages() string {
	c := &cobra.Command{}
	New(nil, nil).Register(c)
	return c.PersistentFlags().FlagUsages()
}

// HideFlags removes the flags that Register adds from the help of a command, and reports whether it has them.
func (t *Target) HideFlags(c *cobra.Command) bool {
	for ; c != nil; c = c.Parent() {
		if slices.Contains(t.registered, c) {
			for _, name := range []string{"server", "token-file", "act-as", "impersonation", "org", "branch", "ca-file", "context", "output", "timeout"} {
				c.PersistentFlags().Lookup(name).Hidden = true
			}
			return true
		}
	}
	return false
}

// Endpoint returns the selected store. Flags take precedence over the environment, and the
// environment over the context. The token of a context is sent only to its own servers.
func (t *Target) Endpoint() (Endpoint, error) {
	e, err := t.address()
	if err != nil {
		return e, err
	}

	e.ActAs = urn.ID(cmp.Or(t.actAs, os.Getenv("WEIR_ACT_AS")))
	e.Impersonation = urn.ID(cmp.Or(t.impersonation, os.Getenv("WEIR_IMPERSONATION")))
	e.Org = urn.ID(cmp.Or(t.org, os.Getenv("WEIR_ORG")))
	token, err := t.token()
	if token != "" {
		e.Token, e.Session = token, nil
	}
	return e, err
}

// address returns the servers and their CA file, with the other values of the context if they come from one.
func (t *Target) address() (Endpoint, error) {
	servers := t.servers
	if env := os.Getenv("WEIR_SERVER"); len(servers) == 0 && env != "" {
		servers = strings.Split(env, ",")
	}

	var e Endpoint
	if len(servers) == 0 || t.context != "" {
		saved, err := t.Contexts.Load(t.context)
		if err != nil {
			return e, err
		}
		e = saved
	}

	if len(servers) > 0 {
		e = Endpoint{Servers: servers}
	}
	if len(e.Servers) == 0 {
		e.Servers = []string{DefaultServer}
	}
	e.CAFile = cmp.Or(t.caFile, os.Getenv("WEIR_CA_FILE"), e.CAFile)
	return e, nil
}

func (t *Target) token() (string, error) {
	if t.tokenFile == "" {
		return strings.TrimSpace(os.Getenv("WEIR_TOKEN")), nil
	}
	if fd, err := strconv.Atoi(strings.TrimPrefix(strings.Replace(t.tokenFile, "/proc/self/", "/dev/", 1), "/dev/fd/")); err == nil && fd > 2 {
		syscall.CloseOnExec(fd) // child processes would inherit it
	}

	text, err := t.readTokenFile()
	if err != nil {
		return "", &failure.UsageError{Key: "--token-file", Problem: "can't be read: " + err.Error(), Fix: "name a file that contains the token"}
	}

	token, err := textfile.Decode(text)
	if err != nil {
		return "", &failure.UsageError{Key: "--token-file", Problem: err.Error(), Fix: "write only the token into the file"}
	}
	if token = strings.TrimSpace(token); token == "" {
		return "", &failure.UsageError{Key: "--token-file", Problem: "contains no token", Fix: "name a file that contains the token"}
	}
	return token, nil
}

// readTokenFile reads a regular file for each connection, because its token can be rotated. It keeps the content of a
// pipe, which would be empty the second time.
func (t *Target) readTokenFile() ([]byte, error) {
	if t.pipedToken != nil {
		return t.pipedToken, nil
	}

	text, err := os.ReadFile(t.tokenFile)
	if info, failed := os.Stat(t.tokenFile); failed == nil && !info.Mode().IsRegular() {
		t.pipedToken = text
	}
	return text, err
}

// recall adds the credentials of the context if the selected servers belong to it, so that a
// command can address a single node.
func (t *Target) recall(e Endpoint) Endpoint {
	saved, err := t.Contexts.Load(t.context)
	if err != nil || !saved.serves(e.Servers) {
		return e
	}
	if e.Token == "" {
		e.Token, e.Session = saved.Token, saved.Session
	}
	e.CAFile = cmp.Or(e.CAFile, saved.CAFile)
	return e
}

// Connect returns a runner for the store. It requires a token unless open is true.
func (t *Target) Connect(open bool) (op.Runner, Endpoint, error) {
	e, err := t.Endpoint()
	if err != nil {
		return nil, e, err
	}
	if e, err = t.Renew(t.recall(e)); err != nil {
		return nil, e, err
	}
	if e.Token == "" && !open {
		return nil, e, t.NoToken()
	}
	t.warnOfEmptyFlags(e)
	if e, err = t.resolve(e); err != nil {
		return nil, e, err
	}
	if e.Branch, err = t.findBranch(e); err != nil {
		return nil, e, err
	}
	runner, err := t.Dial(e)
	return runner, e, err
}

// ConnectWithOwnVersions is Connect for a command that reads each version that it names.
func (t *Target) ConnectWithOwnVersions() (op.Runner, Endpoint, error) {
	_, e, err := t.Connect(false)
	if err != nil {
		return nil, e, err
	}

	e.OwnVersions = true
	runner, err := t.Dial(e)

	return runner, e, err
}

// NoToken returns the error for a call that needs a token and has none.
func (t *Target) NoToken() error {
	fix := "set WEIR_TOKEN, use --token-file, or run weir login"
	if t.Contexts.off {
		fix = "set WEIR_TOKEN or use --token-file; under weir job work, enqueue the job with a grant"
	}
	return &failure.UsageError{Problem: "no token was given", Fix: fix}
}

// isSet reports whether the command line has one of the flags that Register adds.
func (t *Target) isSet(flag string) bool {
	return slices.ContainsFunc(t.registered, func(c *cobra.Command) bool { return c.PersistentFlags().Changed(flag) })
}

// Context returns a context with the timeout.
func (t *Target) Context(parent context.Context) (context.Context, context.CancelFunc) {
	if t.Timeout <= 0 {
		return context.WithCancel(parent)
	}
	return context.WithTimeout(parent, t.Timeout)
}

// Patient returns a runner that applies the timeout to each call separately, except to transfers of files, in which the client limits pauses.
func (t *Target) Patient(r op.Runner) op.Runner { return patient{r, t} }

type patient struct {
	op.Runner
	target *Target
}

// Run implements op.Runner.
func (p patient) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	if o := call.Operation; o != nil && (o.Intake != nil || o.Download) {
		return p.Runner.Run(ctx, call)
	}
	ctx, cancel := p.target.Context(ctx)
	defer cancel()
	return p.Runner.Run(ctx, call)
}

// Adjusting returns a runner that changes each call before r runs it.
func Adjusting(r op.Runner, adjust func(call *op.Call)) op.Runner { return adjusting{r, adjust} }

type adjusting struct {
	op.Runner
	adjust func(call *op.Call)
}

// Run implements op.Runner.
func (a adjusting) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	a.adjust(call)
	return a.Runner.Run(ctx, call)
}

// ContextName returns the name of the selected context; empty for the current one.
func (t *Target) ContextName() string { return t.context }

// CompleteContext completes the names of contexts.
func (t *Target) CompleteContext(*cobra.Command, []string, string) ([]cobra.Completion, cobra.ShellCompDirective) {
	var found []cobra.Completion
	if list, err := t.Contexts.List(); err == nil {
		for _, c := range list {
			found = append(found, cobra.CompletionWithDesc(c.Name, strings.Join(c.Servers, ", ")))
		}
	}
	return found, cobra.ShellCompDirectiveNoFileComp
}

// RunE returns the RunE of a command that calls a store. The timeout applies to each call.
func (t *Target) RunE(run func(c *cobra.Command, args []string, runner op.Runner) error) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, args []string) error {
		runner, _, err := t.Connect(false)
		if err != nil {
			return err
		}
		return run(c, args, t.Patient(runner))
	}
}

// Print prints a result in the selected format.
func (t *Target) Print(c *cobra.Command, v any) error {
	return output.Print(c.OutOrStdout(), t.Output, v)
}

// Lister adds --columns to a hand-written command, and returns the function that prints its list.
func (t *Target) Lister(c *cobra.Command) func(list any) error {
	var chosen output.Choice
	c.Flags().Var(&chosen, "columns", output.ChoiceUsage)
	return func(list any) error {
		layout := output.Layout{Chosen: chosen, Warn: func(text string) { c.PrintErrln("warning:", output.Clean(text)) }}
		if err := layout.CheckChoice(t.Output); err != nil {
			return &failure.UsageError{Key: "--columns", Problem: err.Error()}
		}
		return layout.Print(c.OutOrStdout(), t.Output, list)
	}
}

// Report is like Print, but prints text in place of a table.
func (t *Target) Report(c *cobra.Command, v any, text string) error {
	if !t.Output.ForPeople() {
		return t.Print(c, v)
	}
	_, err := fmt.Fprint(c.OutOrStdout(), text)
	return err
}
