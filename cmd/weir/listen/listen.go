// Package listen is the command weir webhook listen: a receiver for development.
package listen

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/events/signature"
	"github.com/weir-store/weir/internal/textfile"
)

// readTimeout limits the time for reading a request.
const readTimeout = 10 * time.Second

// Command returns the command, which prints messages in the given format.
func Command(format *output.Format) *cobra.Command {
	var port, answer int
	var file string
	c := &cobra.Command{
		Use: "listen", Short: "Receive webhooks on this machine, verify them and print them",
		Long: "Listen runs a receiver on 127.0.0.1 until Ctrl-C. It prints one line for each message with a valid signature, or the\n" +
			"whole body with --output json, and rejects other requests with 401. It calls no store.\n" +
			"A node of weir dev can send to it; other nodes on this machine need --outbound-allow 127.0.0.1/32.",
		Example: "  weir webhook create --url http://127.0.0.1:9000 --output 'jsonpath={.secret}' > secret\n" +
			"  weir webhook listen --port 9000 --secret-file secret\n" +
			"  weir webhook listen --secret-file secret --answer 500",
	}
	c.Flags().IntVar(&port, "port", 9000, "port to listen on; 0 selects a free one")
	c.Flags().StringVar(&file, "secret-file", "", "file with the secret of the webhook, or with one secret on each line (required)")
	c.Flags().IntVar(&answer, "answer", http.StatusNoContent, "HTTP status for valid messages; use 500 to see retries")
	c.RunE = func(c *cobra.Command, _ []string) error {
		if port < 0 || port > math.MaxUint16 {
			return &failure.UsageError{Key: "--port", Problem: "is not a port", Fix: "use a number up to 65535"}
		}
		if answer < 200 || answer > 599 {
			return &failure.UsageError{Key: "--answer", Problem: "is not the status of a response", Fix: "use a number from 200 to 599"}
		}
		secrets, err := readSecrets(file)
		if err != nil {
			return &failure.UsageError{Key: "--secret-file", Problem: err.Error(), Fix: "name a file with only the secret from weir webhook create (whsec_…)"}
		}
		return serve(c.Context(), port, &receiver{secrets: secrets, answer: answer, format: *format, out: c.OutOrStdout(), notes: c.ErrOrStderr()})
	}
	return c
}

// readSecrets returns the secrets in a file. Errors omit its name, which may be a secret by mistake.
func readSecrets(file string) (secrets []string, err error) {
	if file == "" {
		return nil, errors.New("is required")
	}
	raw, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("can't be read: %w", errors.Unwrap(err))
	}
	text, err := textfile.Decode(raw)
	if err != nil {
		return nil, err
	}
	for i, line := range strings.Split(text, "\n") {
		if strings.TrimSpace(line) == "" {
			continue
		}
		if _, err := signature.Key(line); err != nil {
			return nil, fmt.Errorf("line %d is not a secret", i+1)
		}
		secrets = append(secrets, line)
	}
	if secrets == nil {
		return nil, errors.New("is empty")
	}
	return secrets, nil
}

// serve runs the receiver until the context ends.
func serve(ctx context.Context, port int, r *receiver) error {
	listener, err := net.Listen("tcp", "127.0.0.1:"+strconv.Itoa(port))
	if err != nil {
		return &failure.UsageError{Key: "--port", Problem: err.Error(), Fix: "use another port"}
	}
	r.note("listening on http://" + listener.Addr().String())
	server := &http.Server{Handler: r, ReadTimeout: readTimeout, IdleTimeout: -1}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })() // the program ends either way
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}
