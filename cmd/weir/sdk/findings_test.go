//go:build e2e

package sdk

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/skip"
	"github.com/weir-store/weir/transport/wire"
)

const findingsInGo = `package main

import (
	"context"
	"fmt"
	"os"

	"weir"
)

func main() {
	plain := weir.New(os.Args[1], "k")
	handled := plain.WithFindingsHandler(func(_ context.Context, all []weir.GuardFinding) {
		fmt.Println("handled", all[0].Code)
	})
	for _, c := range []*weir.Client{plain, handled} {
		if err := c.Object.Delete(context.Background(), weir.ObjectDeleteInput{ID: "o"}); err != nil {
			panic(err)
		}
	}
}
`

func TestGoReportsTheFindingsOfADeletion(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set(wire.HeaderFindings, `[{"code":"ignored"}]`)
		w.WriteHeader(http.StatusNoContent)
	}))
	defer server.Close()

	dir := filepath.Join(written(t, golang), "weir")
	if err := write(filepath.Join(dir, "try", "main.go"), findingsInGo); err != nil {
		t.Fatal(err)
	}

	c := exec.CommandContext(t.Context(), skip.Without(t, "go"), "run", "./try", server.URL)
	c.Dir = dir
	c.Env = append(os.Environ(), "GOWORK=off")
	out, err := c.CombinedOutput()
	printed := string(out)
	if err != nil || strings.Count(printed, "code=ignored") != 1 || !strings.Contains(printed, "handled ignored") {
		t.Errorf("the program printed %s, %v; want one logged and one handled finding", out, err)
	}
}
