//go:build e2e

package sdk

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/skip"
)

const quotaInGo = `package main

import (
	"context"
	"os"

	"weir"
)

func main() {
	for _, in := range []weir.SubscriptionSetInput{{ID: "o"}, {ID: "o", Plan: weir.Null[string]()}} {
		_, _ = weir.New(os.Args[1], "k").Subscription.Set(context.Background(), in)
	}
}
`

// A forgotten plan must not end a subscription.
func TestGoOmitsAnAbsentPlan(t *testing.T) {
	t.Parallel()
	var bodies strings.Builder
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(&bodies, r.Body)
	}))
	dir := filepath.Join(written(t, golang), "weir")
	if err := write(filepath.Join(dir, "try", "main.go"), quotaInGo); err != nil {
		t.Fatal(err)
	}
	c := exec.CommandContext(t.Context(), skip.Without(t, "go"), "run", "./try", server.URL)
	c.Dir, c.Env = dir, append(os.Environ(), "GOWORK=off")
	out, err := c.CombinedOutput()
	server.Close()
	if err != nil || bodies.String() != `{}{"plan":null}` {
		t.Errorf("sent %s: %v\n%s", &bodies, err, out)
	}
}
