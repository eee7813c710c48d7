package remote_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/op"
)

// TestTokensStayWithTheirServers names servers beside a context that has a token.
func TestTokensStayWithTheirServers(t *testing.T) {
	t.Setenv("WEIR_SERVER", "")
	t.Setenv("WEIR_TOKEN", "")
	contexts := remote.Contexts{Path: filepath.Join(t.TempDir(), "contexts.json")}
	work := remote.Endpoint{Servers: []string{"https://a:1", "https://b:1"}, Token: "t1", CAFile: "ca"}
	if err := contexts.Save("work", work); err != nil {
		t.Fatal(err)
	}
	for _, row := range []struct {
		name, servers string
		want          remote.Endpoint
	}{
		{"none", "", work},
		{"one of its nodes", "https://b:1", remote.Endpoint{Servers: []string{"https://b:1"}, Token: "t1", CAFile: "ca"}},
		{"another", "https://c:1", remote.Endpoint{Servers: []string{"https://c:1"}}},
		{"another beside its own", "https://a:1,https://c:1", remote.Endpoint{Servers: []string{"https://a:1", "https://c:1"}}},
	} {
		t.Run(row.name, func(t *testing.T) {
			target := remote.New(core.Sets(), func(remote.Endpoint) (op.Runner, error) { return nil, nil })
			target.Contexts = contexts
			c := &cobra.Command{}
			target.Register(c)
			if row.servers != "" {
				if err := c.PersistentFlags().Set("server", row.servers); err != nil {
					t.Fatal(err)
				}
			}
			_, got, err := target.Connect(true)
			if diff := cmp.Diff(row.want, got); diff != "" || err != nil {
				t.Errorf("%v (-want +got):\n%s", err, diff)
			}
		})
	}
}

// A command such as weir agent create connects again after its change.
func TestTokenFromAPipeServesEachConnection(t *testing.T) {
	t.Setenv("WEIR_SERVER", "http://node")
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = reader.Close() })

	if _, err := writer.WriteString("t1\n"); err != nil {
		t.Fatal(err)
	}
	if err := writer.Close(); err != nil {
		t.Fatal(err)
	}

	target := remote.New(core.Sets(), func(remote.Endpoint) (op.Runner, error) { return nil, nil })
	target.Contexts = remote.Contexts{Path: filepath.Join(t.TempDir(), "contexts.json")}
	c := &cobra.Command{}
	target.Register(c)
	if err := c.PersistentFlags().Set("token-file", fmt.Sprintf("/dev/fd/%d", reader.Fd())); err != nil {
		t.Fatal(err)
	}

	for i := range 2 {
		if _, got, err := target.Connect(false); err != nil || got.Token != "t1" {
			t.Errorf("connection %d has the token %q and the error %v, want t1", i+1, got.Token, err)
		}
	}
}
