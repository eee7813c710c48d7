//go:build e2e

package browser_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/canon"
)

// sentRequest contains the parts of a request that decide what it does.
type sentRequest struct{ Method, Target, Org, Body string }

// normal returns the request with its members in order. Some members can be in the body or in the query, so it has all in the query.
func (r sentRequest) normal() sentRequest {
	path, query, _ := strings.Cut(r.Target, "?")
	path = strings.ReplaceAll(path, "%2F", "/") // in the key of a file
	members, err := url.ParseQuery(query)
	body, f := canon.Parse(canon.OrEmptyObject([]byte(r.Body)))
	if err != nil || f != nil || body.Kind != canon.Object {
		return r
	}
	for _, m := range body.Members {
		if m.Value.Kind == canon.String {
			members.Add(m.Name, m.Value.Text)
		} else {
			members.Add(m.Name, string(m.Value.Append(nil)))
		}
	}
	return sentRequest{Method: r.Method, Target: path + "?" + members.Encode(), Org: r.Org}
}

// commandOfLine runs a command line against a server that refuses everything, and returns the first request that is not a read.
func commandOfLine(t *testing.T, key, line string, files map[string]string) (sent sentRequest, output string) {
	t.Helper()
	requests := make(chan sentRequest, 1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err == nil && r.Method != http.MethodGet && len(requests) == 0 {
			requests <- sentRequest{r.Method, r.URL.RequestURI(), r.Header.Get("Weir-Org"), string(body)}
		}
		respond(w, http.StatusUnprocessableEntity, object{"code": "validation-failed", "detail": "refused"})
	}))
	defer server.Close()
	home := t.TempDir()
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(home, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	command := exec.CommandContext(t.Context(), "sh", "-c", `weir() { "$PROGRAM" "$@"; }; `+line)
	command.Dir = home
	command.Env = []string{"PROGRAM=" + binary, "PATH=" + os.Getenv("PATH"), "HOME=" + home, "WEIR_SERVER=" + server.URL, "WEIR_TOKEN=" + key}
	printed, _ := command.CombinedOutput() // it fails, because the server refuses it
	if len(requests) > 0 {
		sent = <-requests
	}
	return sent, string(printed)
}

// A default that only the command line has, or a flag with another name than its member, makes the requests differ.
func TestFormsSendWhatTheirCommandLinesSend(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	p := newPage(t, w.store)
	p.signInWithKey(w.owner, "/account")
	script, err := os.ReadFile("testdata/lines.js")
	if err != nil {
		t.Fatal(err)
	}
	type submission struct {
		Line    string
		Secrets map[string]string
		Request sentRequest
	}
	covered := map[string]bool{}
	for _, name := range eval[[]string](p, string(script), w.org, w.member.id) {
		for _, c := range eval[[]submission](p, "submitForms($1)", name) {
			covered[name] = true
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				got, output := commandOfLine(t, w.stranger.key, c.Line, c.Secrets)
				incomplete := strings.Contains(output, "must be set; see") // the store refuses that input too
				if got.normal() != c.Request.normal() && !incomplete {
					t.Errorf("%s\n  sends %v\n  form: %v\n  %s", c.Line, got.normal(), c.Request.normal(), strings.TrimSpace(output))
				}
			})
		}
	}
	if len(covered) < 280 {
		t.Errorf("only the forms of %d commands were submitted", len(covered))
	}
}

// Hand-made forms describe their calls themselves, so the command line must also state what they leave off.
func TestCommandLinesOfHandMadeCalls(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	p := newPage(t, w.store)
	p.signInWithKey(w.owner, "/account")
	const lineOf = `Promise.all(["api.js", "ui/requests.js", "openapi.js"].map((path) => import(new URL(path, document.querySelector("#app").href))))
		.then(async ([api, requests, openapi]) => await openapi.load($1) && requests.commandLine($1, api.describe($1, $2, {})))`
	for _, c := range []struct {
		name  string
		input object
		want  string
	}{
		{"rollback.create", object{"request_id": "r1"}, "weir rollback create --request-id r1 --content-only=false"},
		{"rollback.create", object{"request_id": "r1", "content_only": true}, "weir rollback create --content-only --request-id r1"},
		{"org.members", object{"id": w.org}, "weir org members " + w.org + " --ended"},
		{"webhook.list", object{"all": true}, "weir webhook list --all-owners"},
	} {
		if got := eval[string](p, lineOf, c.name, c.input); got != c.want {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}

func TestFormRunsAllSteps(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1)
	u := s.newUser(t, "Stella Marsh")
	for range 6 {
		items := make([]object, 100)
		for i := range items {
			items[i] = object{"type": "step", "data": object{"n": i}}
		}
		u.must(t, "POST", "/v1/objects/bulk", object{"items": items})
	}
	p := newPage(t, s)
	p.signInWithKey(u, "/run/rollback.create")
	p.waitText(".line", "weir rollback create --content-only")
	p.click("More options*")
	p.fill("Actor", u.id)
	p.fill("Reason", "all of them")
	eval[string](p, `document.querySelector("[data-member=since] input").value = "2020-01-01T00:00"`)
	p.clickOn("form .primary", "")
	p.waitText(".verdict", "Done")
	if left, calls := u.items(t, "/v1/objects?type=step"), len(p.requests("/v1/rollbacks")); len(left) > 0 || calls < 2 {
		t.Errorf("%d objects are left after %d calls", len(left), calls)
	}
}
