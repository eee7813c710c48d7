package failure_test

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/fault"
)

func TestStatusAndText(t *testing.T) {
	usage := &failure.UsageError{Key: "--listen", Problem: "is wrong", Fix: "write it so"}
	conflict := fault.New(fault.VersionConflict, "it was changed").With("current", uint64(3))
	for _, row := range []struct {
		name   string
		err    error
		status int
		text   string
	}{
		{"usage", fmt.Errorf("wrapped: %w", usage), 2, "weir: wrapped: --listen: is wrong; write it so\n"},
		{
			"several mistakes", errors.Join(usage, &failure.UsageError{Problem: "nothing is given"}), 2,
			"weir: --listen: is wrong; write it so\nweir: nothing is given\n",
		},
		{"any error", errors.New("disk on fire"), 1, "weir: disk on fire\n"},
		{
			"a fault with facts", &failure.CallError{RequestID: "r1", IdempotencyKey: "k1", Err: conflict}, 5,
			"weir: Version conflict (version-conflict)\n  it was changed\n  current: 3\n" + next(fault.VersionConflict) + "request: r1\n",
		},
		{
			"a joined fault", &failure.CallError{RequestID: "r1", Err: errors.Join(fault.New(fault.NotFound, "gone"), nil)}, 3,
			"weir: Not found (not-found)\n  gone\n" + next(fault.NotFound) + "request: r1\n",
		},
		{
			"a command without an answer", &failure.CallError{IdempotencyKey: "k1", Err: context.DeadlineExceeded}, 6,
			"weir: Outcome unknown (outcome-unknown)\n  no response in time; the change may or may not have taken effect\n" +
				next(fault.OutcomeUnknown) + "retry with: --idempotency-key k1\n",
		},
		{
			"a query without an answer", &failure.CallError{Err: context.DeadlineExceeded}, 6,
			"weir: Dependency unavailable (dependency-unavailable)\n  no response in time; use a longer --timeout\n" +
				next(fault.DependencyUnavailable),
		},
		{
			"no node runs there", fault.New(fault.DependencyUnavailable, "not reached").Wrap(&net.OpError{Op: "dial", Err: errors.New("refused")}), 6,
			"weir: Dependency unavailable (dependency-unavailable)\n  not reached\n" +
				"next: Check that a node is running there, or use --server to name another. To start a development node: weir dev.\n",
		},
		{
			"an unknown CA", fault.New(fault.DependencyUnavailable, "not reached").Wrap(&tls.CertificateVerificationError{Err: errors.New("unknown")}), 6,
			"weir: Dependency unavailable (dependency-unavailable)\n  not reached\n" +
				"next: Check the host in the URL of the server. If a private CA issued its certificate, use --ca-file.\n",
		},
		{
			"a server without TLS", fault.New(fault.DependencyUnavailable, "not reached").Wrap(http.ErrSchemeMismatch), 6,
			"weir: Dependency unavailable (dependency-unavailable)\n  not reached\n" +
				"next: The server does not use TLS: use a URL that begins with http://, or check the port.\n",
		},
		{
			"a detail that repeats its item", fault.New(fault.MalformedRequest, "at is wrong").At(fault.Item{Parameter: "at", Detail: "is wrong"}), 2,
			"weir: Malformed request (malformed-request)\n  at: is wrong\n" + next(fault.MalformedRequest),
		},
		{
			"a fault with several causes", fault.New(fault.DependencyUnavailable, "no answer").Wrap(fmt.Errorf("%w: %w", errors.New("a"), errors.New("b"))), 6,
			"weir: Dependency unavailable (dependency-unavailable)\n  no answer\n" + next(fault.DependencyUnavailable),
		},
		{
			"no control reaches the terminal", fault.New(fault.NotFound, "a\x1bb").At(fault.Item{Pointer: "/\u009b", Detail: "c\u202ed"}), 3,
			"weir: Not found (not-found)\n  a\uFFFDb\n  /\uFFFD: c\uFFFDd\n" + next(fault.NotFound),
		},
		{
			"a code of a newer node", fault.New("of-a-newer-node", "something"), 1,
			"weir: Internal error (of-a-newer-node)\n  something\n" + next(fault.Internal),
		},
	} {
		t.Run(row.name, func(t *testing.T) {
			if got := failure.Status(row.err); got != row.status {
				t.Errorf("status %d, want %d", got, row.status)
			}
			var b strings.Builder
			failure.Print(&b, row.err)
			if b.String() != row.text {
				t.Errorf("got\n%s\nwant\n%s", b.String(), row.text)
			}
		})
	}
	if failure.Status(nil) != 0 {
		t.Error("no error has a status")
	}
}

// next returns the line with the advice for an error code.
func next(code fault.Code) string {
	info, _ := fault.Lookup(code)
	return "next: " + info.Next + "\n"
}
