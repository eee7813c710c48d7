package work

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/client/jobs"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/names"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/deployments"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
)

// Deployments returns the command weir deployment work.
func Deployments(target *remote.Target) *cobra.Command {
	f := flags{names: []string{deployments.JobName}, concurrency: 1}
	c := &cobra.Command{
		Use: "work TARGET", Short: "Run a command for each deployment of a target", Args: cobra.ExactArgs(1),
		Long: "Work is weir job work for the deployments of a target. It needs the token of the target's runner, or of an administrator\n" +
			"of its scope, and reads the fixed versions of the objects with it.\n\n" +
			"The command gets {deployment_id, number, config, objects: [{id, type, version, data}]} on standard input. Exit status 0\n" +
			"makes the deployment current, and JSON on standard output is its result. Status 100 fails it. Any other status retries\n" +
			"it, up to three attempts. Variables and signals are as for weir job work, but the command and the processes in its\n" +
			"group are killed at once if the worker dies or loses its lease.\n\n" +
			"The command can run twice for one deployment, and late. It must make the external system equal to its input, and refuse\n" +
			"a lower number than it has seen; see weir docs show deployments.",
		Example:           "  weir deployment work web --exec ./deploy.sh\n  weir secret run --env-file deploy.env -- weir deployment work web --exec ./upload.sh",
		ValidArgsFunction: target.CompleteID(deployments.TargetPrefix),
	}
	f.addShared(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		return run(c, target, &f, func(r op.Runner, e remote.Endpoint, p *program) (string, jobs.Handler, error) {
			id, err := target.ID(c.Context(), e, names.Reference{Place: "TARGET", Text: args[0], Prefixes: []string{deployments.TargetPrefix}})
			if err != nil {
				return "", nil, err
			}
			t, err := deployments.GetTarget.Call(c.Context(), target.Patient(r), deployments.TargetInput{ID: id})
			if err != nil {
				return "", nil, &failure.CallError{Err: err}
			}
			p.exclusive = true
			return deployments.QueueOf(t.ID), func(ctx context.Context, j *job.Lease) (any, error) {
				input, err := inputOf(ctx, r, j)
				if err != nil {
					return nil, err
				}
				return p.runWith(ctx, j, input)
			}, nil
		})
	}
	return c
}

// deploymentInput is the standard input of the program.
type deploymentInput struct {
	DeploymentID urn.ID           `json:"deployment_id"`
	Number       uint64           `json:"number"`
	Config       op.JSON          `json:"config"`
	Objects      []deployedObject `json:"objects"`
}

type deployedObject struct {
	ID      urn.ID  `json:"id"`
	Type    string  `json:"type"`
	Version uint64  `json:"version"`
	Data    op.JSON `json:"data"`
}

// inputOf reads the deployment of a job and its objects. It never resolves a name in the config, since an administrator of the
// scope could then obtain the secrets of the runner.
func inputOf(ctx context.Context, r op.Runner, j *job.Lease) ([]byte, error) {
	var p deployments.Payload
	if err := op.Unmarshal(op.JSON(j.Payload), &p); err != nil {
		return nil, &jobs.Error{Code: "invalid-payload", Err: err, Permanent: true}
	}
	d, err := read(ctx, r, deployments.Get, deployments.Input{ID: p.DeploymentID})
	switch {
	case err != nil:
		return nil, fmt.Errorf("read the deployment: %w", err)
	case d.Status != deployments.Deploying || d.JobID != j.ID:
		return nil, &jobs.Error{Code: "deployment-ended", Err: errors.New("the deployment does not run any more"), Permanent: true}
	case d.Redacted:
		return nil, &jobs.Error{Code: "unreadable", Err: errors.New("a rule hides an object or a part of it from the worker"), Permanent: true}
	}
	in := deploymentInput{DeploymentID: d.ID, Number: d.Number, Config: d.Config}
	for _, fixed := range d.Objects {
		o, err := read(ctx, r, objects.Get, objects.GetInput{ID: fixed.ID, Version: fixed.Version})
		if err != nil {
			return nil, fmt.Errorf("read version %d of %s: %w", fixed.Version, fixed.ID, err)
		}
		in.Objects = append(in.Objects, deployedObject{o.ID, o.Type, o.Version, o.Data})
	}
	return op.Marshal(in)
}

const (
	readTimeout = 10 * time.Second
	readPause   = 250 * time.Millisecond
)

// read repeats a query that fails temporarily until the attempt ends, so that an election does not spend an attempt.
func read[In, Out any](ctx context.Context, r op.Runner, q op.Query[In, Out], in In) (Out, error) {
	for {
		call, cancel := context.WithTimeout(ctx, readTimeout)
		out, err := q.Call(call, r, in)
		cancel()
		if f, ok := fault.Of(err); ok {
			if info, _ := fault.Lookup(f.Code); !info.Retryable && f.Status() < 500 {
				return out, &jobs.Error{Code: "unreadable", Err: err, Permanent: true}
			}
		}
		if err == nil || !sleep.For(ctx, readPause) {
			return out, err
		}
	}
}
