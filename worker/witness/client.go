// Package witness collects cosignatures of audit trail checkpoints from external witnesses. It
// sends each checkpoint with a proof of consistency to the earlier one. The protocol is C2SP
// tlog-witness.
package witness

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/worker/outbound"
)

// request is a checkpoint to cosign.
type request struct {
	url      string
	internal bool
	chain.Submission
}

// sizeError is the response of a witness that has last seen a different size.
type sizeError struct{ size uint64 }

func (b *sizeError) Error() string {
	return "witness: its last cosigned checkpoint has " + strconv.FormatUint(b.size, 10) + " entries"
}

// caller contains the clients for witnesses with public addresses and for those that may have
// internal ones.
type caller struct{ public, internal *http.Client }

func newCaller(c outbound.Config) *caller {
	return &caller{public: outbound.New(c, outbound.Destination{}), internal: outbound.New(c, outbound.Destination{Internal: true})}
}

// addCheckpoint sends a checkpoint and returns the signature lines in the response.
func (c *caller) addCheckpoint(ctx context.Context, r *request) (lines string, err error) {
	q, err := http.NewRequestWithContext(ctx, http.MethodPost, r.url+"/add-checkpoint", strings.NewReader(r.Format()))
	if err != nil {
		return "", fmt.Errorf("witness: %w", err)
	}
	q.Header.Set("Content-Type", "text/plain; charset=utf-8")
	client := c.public
	if r.internal {
		client = c.internal
	}
	reply, err := client.Do(q)
	if err != nil {
		return "", fmt.Errorf("witness: %w", err)
	}
	defer func() { err = errors.Join(err, reply.Body.Close()) }()
	answer, err := io.ReadAll(reply.Body)
	if err != nil {
		return "", fmt.Errorf("witness: %w", err)
	}
	return interpret(reply, answer)
}

func interpret(reply *http.Response, answer []byte) (lines string, err error) {
	switch reply.StatusCode {
	case http.StatusOK:
		return string(answer), nil
	case http.StatusConflict:
		size, err := strconv.ParseUint(strings.TrimSuffix(string(answer), "\n"), 10, 53)
		if err != nil || !strings.HasPrefix(reply.Header.Get("Content-Type"), "text/x.tlog.size") {
			return "", errors.New("witness: it has a different history of this log, or did not return its last checkpoint")
		}
		return "", &sizeError{size}
	case http.StatusNotFound:
		return "", errors.New("witness: it does not know this log")
	case http.StatusForbidden:
		return "", errors.New("witness: it does not know the key of this log")
	case http.StatusUnprocessableEntity:
		return "", errors.New("witness: it has a different history of this log: the consistency proof is invalid")
	}
	return "", fmt.Errorf("witness: status %s", reply.Status)
}
