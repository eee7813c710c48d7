package launch

import (
	"context"
	"errors"
	"os"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/models"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/setting"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/textfile"
	"github.com/weir-store/weir/server"
)

// modelStep applies the model of weir dev to a node that is ready.
type modelStep func(ctx context.Context, n *server.Node, s *setting.Server) error

// loadModel checks the file of --model before the node starts.
func loadModel(c *cobra.Command, name string) (modelStep, error) {
	if !c.Flags().Changed("model") {
		return func(context.Context, *server.Node, *setting.Server) error { return nil }, nil
	}

	apply, err := models.Prepare(c, name)

	return func(ctx context.Context, n *server.Node, s *setting.Server) error {
		token, err := rootToken(n, s)
		if err != nil {
			return err
		}

		return apply(ctx, remote.Adjusting(n.Runner(), func(call *op.Call) { call.Token = token }))
	}, err
}

// rootToken returns the token of the first administrator.
func rootToken(n *server.Node, s *setting.Server) (string, error) {
	if s.RootKey != "" {
		return s.RootKey, nil
	}

	text, err := os.ReadFile(n.RootFile())
	if errors.Is(err, os.ErrNotExist) {
		return "", &failure.UsageError{
			Key: "--model", Problem: "needs root.key, which the data directory lacks",
			Fix: "omit it, and run weir model apply with an API key",
		}
	} else if err != nil {
		return "", err
	}

	return textfile.Line(text)
}
