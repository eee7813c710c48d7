package plugins

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/connectors"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/wire"
	"github.com/weir-store/weir/worker/plugin"
	"github.com/weir-store/weir/worker/plugin/sandbox"
)

const (
	exampleInput = `{"items": [{"type": "invoice", "data": {"total": -1}}]}`
	inputFix     = "write " + exampleInput + ` for a before-hook, or {"event": {...}} for an after-hook`
	maxInput     = 4 << 20
)

func newTest(target *remote.Target) *cobra.Command {
	var file string
	c := &cobra.Command{
		Use: "test PATH", Short: "Run a hook in the sandbox, without a cluster.", Example: "  weir plugin test check-total --input invoice.json",
		Long: "Run a hook in the sandbox, without a cluster.\n\nThe run has the limits of a node. The file has the input of the hook: " + exampleInput +
			"\nfor a before-hook, or {\"event\": {...}} for an after-hook. The manifest provides the defaults of hook and config.\n" +
			"Each request of an after-hook is shown, and checked against the manifest. It is not sent: a valid one gets the next item of the list\n" +
			"replies in the file, or a problem document. The exit status is 0 unless the run fails; a refusal is not a failure." +
			"\n\nArguments:\n  PATH  the folder of the plugin, or its tar archive",
		RunE: func(c *cobra.Command, args []string) error {
			if file == "" {
				return &failure.UsageError{Key: "--input", Problem: "must be set", Fix: "name a JSON file, or - for the standard input"}
			}
			files, err := readMembers(c.InOrStdin(), args[0])
			if err != nil {
				return err
			}
			m, f := integrations.ParseManifest(files.Manifest, core.NewCatalog())
			if f != nil {
				return inManifest(f)
			}
			in, err := readInput(c.InOrStdin(), file, &m)
			if err != nil {
				return err
			}
			t, err := try(c.Context(), files.Module, &m, in)
			if err == nil {
				err = target.Report(c, t, t.String())
			}
			if err == nil && t.Error != "" {
				return &failure.ExitError{Status: fault.ExitFailure}
			}
			return err
		},
	}
	c.Flags().StringVar(&file, "input", "", "JSON file with the input of the hook; - reads the standard input (required)")
	return c
}

// hookInput is the input of a before-hook, or with Event of an after-hook.
type hookInput struct {
	Hook     string    `json:"hook"`
	CallerID string    `json:"caller_id,omitempty"`
	Config   op.JSON   `json:"config"`
	Items    []op.JSON `json:"items,omitempty"`
	Event    op.JSON   `json:"event,omitempty"`
	// Replies answer the valid requests of an after-hook, in order. They are not part of its first line.
	Replies []op.JSON `json:"replies,omitempty"`
}

// readInput returns the input in a file, completed with the defaults of a manifest.
func readInput(stdin io.Reader, name string, m *integrations.Manifest) (*hookInput, error) {
	_, v, err := readJSON(stdin, name, maxInput, inputFix)
	if err != nil {
		return nil, err
	}
	in := &hookInput{}
	if f := op.DecodeInto(v, in); f != nil {
		return nil, invalidFile(name, f.Detail, inputFix)
	}
	if (in.Event == nil) == (len(in.Items) == 0) {
		return nil, invalidFile(name, "must have either items or an event", inputFix)
	}
	i := slices.IndexFunc(m.Hooks, func(h integrations.Hook) bool {
		return (h.After != "") == (in.Event != nil) && (in.Hook == "" || in.Hook == h.Before+h.After)
	})
	if i < 0 {
		return nil, invalidFile(name, "is not the input of a hook in plugin.json", "a before-hook takes items and an after-hook an event; hook must be as in the manifest")
	}
	in.Hook = m.Hooks[i].Before + m.Hooks[i].After
	if in.Config == nil {
		in.Config = (&integrations.Row{Settings: integrations.Settings{Config: m.Config}}).Configuration()
	}
	if in.Event == nil {
		in.CallerID = cmp.Or(in.CallerID, "tester")
	}
	return in, nil
}

// trial is the result of one run.
type trial struct {
	Hook string `json:"hook"`
	// Outcome is allowed or refused for a before-hook, succeeded for an after-hook, or failed.
	Outcome    string                 `json:"outcome"`
	Error      string                 `json:"error,omitempty"`
	Refusals   []integrations.Refusal `json:"refusals,omitempty"`
	Requests   []request              `json:"requests,omitempty"`
	Log        string                 `json:"log,omitempty"`
	DurationMS int64                  `json:"duration_ms"`
}

// request is a line of an after-hook, with the reason if a node would refuse it.
type request struct {
	Line    string `json:"line"`
	Invalid string `json:"invalid,omitempty"`
}

// try runs a module. The error is nil for the failures of the module.
func try(ctx context.Context, module []byte, m *integrations.Manifest, in *hookInput) (*trial, error) {
	first, node := *in, &standIn{manifest: m, replies: in.Replies}
	first.Replies = nil
	line, err := op.Marshal(first)
	if err != nil {
		return nil, err
	}
	t := &trial{Hook: in.Hook, Outcome: "allowed"}
	run := sandbox.Run{Module: sandbox.Module{Load: func(context.Context) ([]byte, error) { return module, nil }}, Input: line, Debug: true}
	var serving sync.Mutex // the sandbox does not wait for a request that outlasts the run
	var requests []request
	if in.Event != nil {
		t.Outcome, run.Serve = "succeeded", func(ctx context.Context, line []byte) []byte {
			serving.Lock()
			defer serving.Unlock()
			r, reply := node.answer(ctx, line)
			requests = append(requests, r)
			return reply
		}
	}
	pool := sandbox.New(sandbox.Config{})
	defer pool.Close()
	result, err := pool.Run(ctx, run)
	if _, failed := errors.AsType[*sandbox.Failure](err); err != nil && !failed {
		return nil, err
	}
	if err == nil && in.Event == nil {
		t.Refusals, err = integrations.ParseOutput(result.Output, len(in.Items))
	}
	if err != nil {
		t.Outcome, t.Error = "failed", err.Error()
	} else if len(t.Refusals) > 0 {
		t.Outcome = "refused"
	}
	serving.Lock()
	defer serving.Unlock()
	t.Requests, t.Log, t.DurationMS = slices.Clone(requests), strings.ToValidUTF8(string(result.Log), "?"), result.Duration.Round(time.Millisecond).Milliseconds()
	return t, nil
}

// standIn answers the requests of an after-hook in place of a node.
type standIn struct {
	manifest *integrations.Manifest
	replies  []op.JSON
}

// answer returns the request in a line, and the reply that the program gets for it.
func (s *standIn) answer(ctx context.Context, line []byte) (request, []byte) {
	r := request{Line: strings.ToValidUTF8(string(line), "?")}
	parsed, f := plugin.ParseRequest(line)
	if f == nil && parsed.HTTP != nil {
		f = parsed.HTTP.Check(ctx, s.manifest)
	}
	switch {
	case f != nil:
		r.Invalid = f.Detail
	case len(s.replies) > 0:
		reply := s.replies[0]
		s.replies = s.replies[1:]
		return r, reply
	default:
		f = fault.New(fault.DependencyUnavailable, "weir plugin test makes no requests; add replies to its input, or install the plugin to try them")
	}
	problem, _ := wire.Problem(f, "") // its members are texts
	return r, bytes.TrimSpace(problem)
}

func (t *trial) String() string {
	rows := [][]string{{"hook", t.Hook}, {"outcome", t.Outcome}, {"error", t.Error}, {"time", fmt.Sprintf("%d ms", t.DurationMS)}}
	for _, r := range t.Refusals {
		rows = append(rows, []string{fmt.Sprintf("item %d", r.Index), cmp.Or(r.Pointer, "/data") + ": " + r.Reason})
	}
	for _, r := range t.Requests {
		rows = append(rows, []string{"request", r.Line}, []string{"invalid", r.Invalid})
	}
	for line := range strings.Lines(t.Log) {
		rows = append(rows, []string{"log", strings.TrimRight(line, "\r\n")})
	}
	return connectors.Table(rows)
}
