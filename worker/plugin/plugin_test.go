package plugin_test

import (
	"compress/gzip"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"os"
	"path"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/heap"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
	"github.com/weir-store/weir/worker/outbound"
	"github.com/weir-store/weir/worker/plugin"
	"github.com/weir-store/weir/worker/plugin/host"
	"github.com/weir-store/weir/worker/webhook"
)

func TestMain(m *testing.M) {
	if os.Args[len(os.Args)-1] == host.Command {
		os.Exit(host.Main())
	}
	heap.Tune()
	m.Run()
}

// token is the value of a secret. It has characters that each encoding spells in another way.
const token = `Zq7"xK9/vB4+mW2 <pL8>?`

// pluginWorld is a store with the sandbox and the task that delivers events. Its two servers have the hosts $chat and $other.
type pluginWorld struct {
	*story.Store
	runtime *plugin.Runtime

	mu       sync.Mutex
	requests []map[string]string
}

func newPluginWorld(t *testing.T, solo *testkit.Solo) *pluginWorld {
	t.Helper()
	w, roots, log := &pluginWorld{}, x509.NewCertPool(), slog.New(slog.DiscardHandler)
	w.runtime = plugin.New(plugin.Config{
		Outbound: outbound.Config{Allow: []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")}}, TLS: &tls.Config{RootCAs: roots}, Log: log,
	})
	t.Cleanup(w.runtime.Pool.Close)
	solo.Configure(func(c *gateway.Config) { op.Provide[integrations.Runtime](c.Services, w.runtime) })
	w.Store, w.runtime.Store = story.New(t, solo), solo.Gateway
	for _, name := range []string{"chat", "other"} {
		server := httptest.NewTLSServer(w)
		t.Cleanup(server.Close)
		roots.AddCert(server.Certificate())
		w.Names[name] = server.Listener.Addr().String()
	}
	quoted, _ := json.Marshal(token)
	w.Names["token"], w.Callers["test"] = string(quoted), story.Func(w.inspect)
	solo.Lead(webhook.Task(webhook.Config{Store: solo.Gateway, Plugins: w.runtime, ReportEvery: 5 * time.Millisecond, Log: log}))
	return w
}

func (w *pluginWorld) inspect(call *op.Call) any {
	if call.Op == "log" {
		return fmt.Sprintf("%s", w.Solo.EntriesFrom(0))
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.requests
}

// ServeHTTP plays the script in the body of a request, and repeats the header Authorization in the way that the path names.
func (w *pluginWorld) ServeHTTP(out http.ResponseWriter, r *http.Request) {
	value := r.Header.Get("Authorization")
	body, _ := io.ReadAll(r.Body)
	w.mu.Lock()
	w.requests = append(w.requests, map[string]string{"host": r.Host, "has_token": fmt.Sprint(value == "Bearer "+token), "uri": r.RequestURI, "body": string(body)})
	w.mu.Unlock()
	if script, ok := scripts[string(body)]; ok {
		w.Play(script)
	}
	switch path.Join("/", path.Base(r.URL.Path)) {
	case "/echo":
		out.Header().Set("Location", "/login?next="+url.QueryEscape(r.RequestURI))
		_, _ = io.WriteString(out, r.RequestURI+string(body))
	case "/hangup":
		panic(http.ErrAbortHandler)
	case "/astray":
		out.Header().Set("Location", "https://%zz"+r.RequestURI)
		out.WriteHeader(http.StatusFound)
	case "/binary":
		_, _ = out.Write(body)
	case "/redirect":
		http.Redirect(out, r, "https://"+w.Names["other"], http.StatusTemporaryRedirect)
	case "/gzip":
		out.Header().Set("Content-Encoding", "gzip")
		z := gzip.NewWriter(out)
		_, _ = io.WriteString(z, value)
		_ = z.Close()
	case "/brotli":
		out.Header().Set("Content-Encoding", "br")
		_, _ = io.WriteString(out, value)
	case "/large":
		_, _ = io.WriteString(out, strings.Repeat(" ", 1<<20-10)+value)
	default:
		out.Header().Set("Echo", value)
		_, _ = io.WriteString(out, encodings[r.URL.Path](value))
	}
}

var scripts = map[string]string{
	"revoke":  `una plugin.update {"id":"$p","grants":["after:object.updated"]}`,
	"suspend": `una plugin.suspend {"id":"$p"}`,
}

var encodings = map[string]func(string) string{
	"/raw":   func(s string) string { return s },
	"/query": url.QueryEscape,
	"/path":  url.PathEscape,
	"/hex":   func(s string) string { return hex.EncodeToString([]byte(s)) },
	"/json":  func(s string) string { quoted, _ := json.Marshal(s); return string(quoted) },
	"/base64": func(s string) (all string) {
		for shift := range 3 {
			all += base64.StdEncoding.EncodeToString([]byte(s[shift:])) + base64.URLEncoding.EncodeToString([]byte(s[shift:]+"}"))
		}
		return all
	},
}

func TestAfterHooks(t *testing.T) {
	size.Long(t)
	t.Parallel()
	story.Run(t, "testdata/after.txt", func(t *testing.T, s *testkit.Solo) *story.Store { return newPluginWorld(t, s).Store })
}

func TestRetriesOfAfterHooks(t *testing.T) {
	size.Long(t)
	t.Parallel()
	story.Run(t, "testdata/retries.txt", func(t *testing.T, s *testkit.Solo) *story.Store {
		w := newPluginWorld(t, s)
		s.Clock.Unfollow() // only the story causes retries
		return w.Store
	})
}

func TestProblemsOfHooks(t *testing.T) {
	size.Long(t)
	t.Parallel()
	story.Run(t, "testdata/problems.txt", func(t *testing.T, s *testkit.Solo) *story.Store { return newPluginWorld(t, s).Store })
}

func TestRunsThatBeganAtTheFormerLevelMakeNoCommandTwice(t *testing.T) {
	t.Parallel()
	w := newPluginWorld(t, testkit.At(t, feature.Plugins.Level()))
	w.Solo.Clock.Unfollow()
	upgrade := func(at int, end string) string {
		return fmt.Sprintf(`una@org start {"replace":"$p"} << {"name":"p","version":"2","permissions":["object.create"],"hooks":[{"after":"object.updated"}]}`+
			` | {"call":"object.create","input":{"type":"note","data":{"at":%d}}}%s`+"\n", at, end)
	}
	w.Play(shared + `una@org start {} p=id pp=principal_id << {"name":"p","version":"1"}
		una scope.add_member {"id":"$team","principal_id":"$pp","role":"viewer"}
		una@org plugin.install {} << {"name":"q","version":"1","permissions":["secret:t@a.test#query:key"]} -> feature-level
		` + upgrade(1, " | trap") + `una object.update {"id":"$inv","data":{"n":1}}
		until una plugin.runs {"id":"$p"} note=items.0.log.1.id event=items.0.event_id -> items.*.error=trap
		root audit.admin_entries {"target_id":"$note","action":"create"} -> items.0.request_id=$event/1`)
	w.Solo.System(system.RaiseLevel.Operation, system.RaiseLevelInput{Level: feature.PluginRetries.Level()})
	w.Play(upgrade(2, "") + `una plugin.retry {"id":"$p"}
		until una plugin.runs {"id":"$p"} -> items.0.outcome=succeeded
		una plugin.runs {"id":"$p"} -> items.0.log.1.id=$note
		una@org object.count {"type":"note"} -> count=1`)
}

const shared = `una@org scope.create {"name":"team","parent_id":"$org"} team=id
	una@org object.create {"type":"invoice","data":{}} inv=id
	una scope.project {"id":"$team","object_id":"$inv"}
	`

func TestRunsAreInOrderAndLimited(t *testing.T) {
	t.Parallel()
	w := newPluginWorld(t, testkit.New(t))
	w.Play(shared + `una@org start {} p=id pp=principal_id << {"name":"p","version":"1","hooks":[{"after":"object.updated"}]}
		una scope.add_member {"id":"$team","principal_id":"$pp","role":"viewer"}`)
	var last []string
	for n := range 110 {
		w.Play(fmt.Sprintf(`una object.update {"id":"$inv","data":{"n":%d}}`, n))
		last = append([]string{fmt.Sprint(n + 2)}, last[:min(len(last), 99)]...)
	}
	w.Play(`until una plugin.runs {"id":"$p"} -> items.*.log.0.event.version=` + strings.Join(last, ","))
	var entries struct {
		Items []struct{ Metadata struct{ Runs int } }
	}
	testkit.EqualText(t, json.Unmarshal(w.Play(`root audit.admin_entries {"action":"run","limit":200}`), &entries), nil)
	runs := 0
	for _, e := range entries.Items {
		runs += e.Metadata.Runs
		if e.Metadata.Runs == 0 {
			t.Error("an entry reports no run")
		}
	}
	testkit.EqualText(t, runs, 110)
	w.Comply()
}

func TestOutputOfBeforeHooksReachesNoManager(t *testing.T) {
	t.Parallel()
	w := newPluginWorld(t, testkit.NewSealed(t))
	w.Play(`una@org start {} p=id << {"name":"p","version":"1","hooks":[{"before":"object.write","types":["invoice"]}]} | leak
		una@org start {} q=id << {"name":"q","version":"1","hooks":[{"before":"object.write","types":["note"]}]} | echo
		una@org start {} << {"name":"r","version":"1","hooks":[{"before":"object.write","types":["memo"]}]} | refuse
		otto@org object.create {"type":"invoice","data":{"confidential":1}} -> hook-failed !~confidential
		otto@org object.create {"type":"invoice","data":{"confidential":2}} -> hook-failed ~(exit)
		otto@org object.create {"type":"note","data":{"confidential":3}} -> hook-failed ~(invalid-output) !~confidential
		otto@org object.create {"type":"memo","data":{}} -> hook-refused`)
	if reported, err := w.runtime.Flush(t.Context()); !reported || err != nil {
		t.Fatal(reported, err)
	}
	w.Play(`una plugin.runs {"id":"$p"} -> items=[] before_failures=2 !~exit !~confidential
		una plugin.runs {"id":"$q"} -> items=[] before_failures=1 !~confidential
		una plugin.list {} -> items.*.status=active,active,active !~confidential
		una audit.entries {"scope_id":"$org"} -> !~confidential
		test log {} -> !~confidential
		una@org plugin.install {} << {"name":"s","version":"1"} | unknown-import -> validation-failed ~import`)
	w.Comply()
}

func TestReportCountsForThePlugin(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	causes := s.WatchCauses(integrations.Report.Name)
	w := newPluginWorld(t, s)
	w.Play(`una@org start {} pp=principal_id << {"name":"p","version":"1","hooks":[{"before":"object.write","types":["note"]}]} | echo
		otto@org object.create {"type":"note","data":{}} -> hook-failed`)
	_, err := w.runtime.Flush(t.Context())
	testkit.EqualText(t, []any{causes(), err}, []any{[]string{w.Names["pp"]}, nil})
}

func FuzzRequest(f *testing.F) {
	for _, seed := range []string{
		`{"call":"object.get","input":{"id":"x"}}`, `{"http":{"method":"POST","url":"https://a.test","headers":{"A":"{{token}}"},"body":"b"}}`,
		`{"call":"a","http":{"url":"b"}}`, `{"http":null}`, `{"call":"a","input":null}`, "text",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, line string) {
		switch r, refused := plugin.ParseRequest([]byte(line)); {
		case refused != nil && refused.Status() >= http.StatusInternalServerError:
			t.Fatal(refused)
		case refused == nil && ((r.Call == "") == (r.HTTP == nil) || r.Input != nil && !json.Valid(r.Input)):
			t.Fatalf("accepted %+v", r)
		}
	})
}
