// Package database implements weir db and weir health: readiness, feature levels and seeds.
package database

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/transport/wire"
)

// pollInterval is the polling interval of wait commands.
const pollInterval = 200 * time.Millisecond

// maxStatus is the maximum size of a probe's response in bytes.
const maxStatus = 64 << 10

// Health returns the command weir health.
func Health(target *remote.Target) *cobra.Command {
	c := &cobra.Command{Use: "health", Short: "Check whether a node is ready"}
	target.Register(c)
	check := &cobra.Command{
		Use: "check [URL]", Short: "Check once; the exit status is 6 if the node is not ready",
		Long: "Check requests the readiness of a node. URL is a node, or another probe such as http://127.0.0.1:8420/livez\n" +
			"(default: the first server).",
		Example: "  weir health check http://127.0.0.1:8420",
		RunE: probeCommand(target, func(ctx context.Context, c *cobra.Command, p *probe) error {
			status, err := p.ask(ctx)
			if err != nil {
				return err
			}
			return output.Show(c.OutOrStdout(), target.Output, status)
		}),
	}
	wait := &cobra.Command{
		Use: "wait [URL]", Short: "Wait until the node is ready, up to --timeout",
		Example: "  weir health wait http://127.0.0.1:8420 --timeout 1m",
		RunE:    probeCommand(target, func(ctx context.Context, _ *cobra.Command, p *probe) error { return await(ctx, p.passes) }),
	}
	c.AddCommand(check, wait)
	return c
}

// probeCommand adds the node given as argument to a command.
func probeCommand(target *remote.Target, do func(ctx context.Context, c *cobra.Command, p *probe) error) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, args []string) error {
		p, err := newProbe(target, args)
		if err != nil {
			return err
		}
		ctx, cancel := target.Context(c.Context())
		defer cancel()
		return do(ctx, c, p)
	}
}

// probe is a readiness check of one node.
type probe struct {
	url    string
	client *http.Client
}

func newProbe(target *remote.Target, args []string) (*probe, error) {
	e, err := target.Endpoint()
	if err != nil {
		return nil, err
	}
	text := e.Servers[0]
	if len(args) > 0 {
		text = args[0]
	}
	u, err := url.Parse(text)
	if len(args) > 1 || err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Host == "" {
		return nil, &failure.UsageError{Key: "URL", Problem: "is not a single URL", Fix: "write it as http://127.0.0.1:8420"}
	}
	if u.Path == "" || u.Path == "/" {
		u.Path = "/readyz"
	}
	trust, err := e.TLS()
	if err != nil {
		return nil, err
	}
	return &probe{u.String(), &http.Client{Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: trust, DisableKeepAlives: true}}}, nil
}

// ask returns the response of a successful check. Other responses are faults.
func (p *probe) ask(ctx context.Context) ([]byte, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, p.url, http.NoBody)
	if err != nil {
		return nil, err
	}
	answer, err := p.client.Do(r)
	if err != nil {
		return nil, fault.New(fault.DependencyUnavailable, "%s is unreachable", p.url).Wrap(err)
	}
	defer func() { _ = answer.Body.Close() }() // only read
	body, err := io.ReadAll(io.LimitReader(answer.Body, maxStatus))
	if err != nil {
		return nil, fault.New(fault.DependencyUnavailable, "%s closed the connection", p.url).Wrap(err)
	}
	if answer.StatusCode != http.StatusOK {
		return nil, wire.ReadProblem(answer.StatusCode, answer.Header, body)
	}
	return body, nil
}

// passes returns the fault of a failed check.
func (p *probe) passes(ctx context.Context) error {
	_, err := p.ask(ctx)
	return err
}

// await repeats a check until it succeeds, and returns its last error when the context ends.
func await(ctx context.Context, ask func(ctx context.Context) error) error {
	tick := time.Tick(pollInterval)
	var last error
	for {
		err := ask(ctx)
		if err == nil {
			return nil
		}
		if last == nil || ctx.Err() == nil {
			last = err // the error of a check that was interrupted is not useful
		}
		if !sleep.Until(ctx, tick) {
			return last
		}
	}
}
