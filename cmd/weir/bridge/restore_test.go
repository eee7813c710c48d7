package bridge_test

import (
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/transport"
)

func TestVersionFromBeforeARestore(t *testing.T) {
	const message = `{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":%q,"arguments":%s}}` + "\n"
	solo, _ := store(t)

	var incarnation atomic.Uint64
	node, err := transport.NewServer(transport.Config{
		Sets: core.Sets(), Runner: solo.Gateway, Inspector: gateway.NewInspector(solo.Gateway),
		Logger: slog.New(slog.DiscardHandler), Timeout: time.Hour, Incarnation: incarnation.Load,
	})
	if err != nil {
		t.Fatal(err)
	}

	url := serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if incarnation.Load() < 2 { // the restore follows the first message
			incarnation.Add(1)
		}
		node.Handler.ServeHTTP(w, r)
	}))

	for _, row := range []struct {
		tool, arguments string
		refused         bool
	}{
		{"update_object", `{"id":"ID","patch":{"n":2},"version":1}`, true},
		{"update_objects", `{"items":[{"id":"ID","patch":{"n":2},"version":"1"}]}`, true},
		{"write_operation", `{"operation":"object.delete","input":"{\"id\":\"ID\",\"version\":1}"}`, true},
		{"update_object", `{"id":"ID","patch":{"version":2}}`, false},
	} {
		incarnation.Store(0)
		id := solo.Call(solo.Admin(), "object.create", `{"type":"note","data":{}}`)["id"].(string)
		write := fmt.Sprintf(message, row.tool, strings.Replace(row.arguments, "ID", id, 1))

		lines, err := pipe(t, fmt.Sprintf(message, "get_object", `{"id":"`+id+`"}`)+write+write, url)
		if err != nil || len(lines) != 3 {
			t.Fatalf("%s: got %q and %v, want three results", write, lines, err)
		}

		if strings.Contains(lines[1], `"incarnation":2`) != row.refused || strings.Contains(lines[2], `"isError"`) {
			t.Errorf("%s twice: got %q, want only the first refused: %t", write, lines[1:], row.refused)
		}
	}
}
