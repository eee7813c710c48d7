//go:build e2e

package acceptance_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
)

// The test runs alone, because the guide's first write waits until the node has compiled the plugin, at a low priority.
func TestPluginsGuide(t *testing.T) {
	runGuide(t, "plugins.md")
}

func TestChatExampleGuide(t *testing.T) {
	shareCluster(t)
	const token = "token-of-the-chat-0123456789"
	chat := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil || r.Header.Get("Authorization") != "Bearer "+token || !strings.HasPrefix(string(body), `{"text":"object.created: order obj_`) {
			t.Errorf("the chat got %v, %s, %v", r.Header, body, err)
		}
		w.WriteHeader(http.StatusNoContent)
	}))
	defer chat.Close()
	example, err := filepath.Abs("../../docs/examples/chat")
	if err != nil {
		t.Fatal(err)
	}
	out := runAndCheck(t, "examples/chat/README.md", "await evt_ weir plugin runs chat -o wide\n",
		"EXAMPLE="+example, "CHAT_URL="+chat.URL, "CHAT_HOST=127.0.0.1", "CHAT_TOKEN="+token)
	expect(t, out, "succeeded", "posted evt_")
}
