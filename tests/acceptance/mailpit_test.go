//go:build e2e

package acceptance_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/weir-store/weir/internal/process"
	"github.com/weir-store/weir/jepsen/nemesis"
)

// mailpitModule is a real mail server with an API. It is built on demand, so that it is not a dependency of Weir.
const mailpitModule = "github.com/axllent/mailpit@v1.33.1"

var withMailpit = flag.Bool("mailpit", false, "install "+mailpitModule+" and send e-mails to it; takes minutes the first time")

// mailpit is a cluster that sends its e-mails to Mailpit.
type mailpit struct {
	*rig
	t   *testing.T
	api string
}

func startMailpit(t *testing.T) *mailpit {
	t.Helper()
	if !*withMailpit {
		t.Skip("set -mailpit")
	}
	bin := t.TempDir()
	install := exec.CommandContext(t.Context(), "go", "install", mailpitModule)
	install.Env = append(os.Environ(), "GOBIN="+bin, "GOFLAGS=-mod=mod -trimpath")
	if out, err := install.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	addresses, err := process.FreeAddresses(2)
	if err != nil {
		t.Fatal(err)
	}
	server := process.New("mailpit", "http://"+addresses[0], filepath.Join(bin, "log"))
	if err := server.Start(exec.Command(filepath.Join(bin, "mailpit"), "--listen", addresses[0], "--smtp", addresses[1], "--database", filepath.Join(bin, "db"),
		"--disable-version-check", "--smtp-disable-rdns", "--smtp-auth-accept-any", "--smtp-auth-allow-insecure")); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := server.Kill(); err != nil {
			t.Error(err)
		}
	})
	if err := server.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	return &mailpit{newRig(t, nemesis.Options{Binary: filepath.Join(dir, "weir"), Env: []string{"WEIR_MAIL_SERVER=" + addresses[1]}}), t, server.URL}
}

// fetch makes a request without a credential, which must succeed.
func (p *mailpit) fetch(method, address, media, body string) string {
	p.t.Helper()
	status, text := browse(p.t, method, address, media, body)
	if status != http.StatusOK {
		p.t.Fatalf("%s %s: %d %s", method, address, status, text)
	}
	return text
}

func (p *mailpit) get(path string, into any) {
	p.t.Helper()
	if err := json.Unmarshal([]byte(p.fetch("GET", p.api+"/api/v1/"+path, "", "")), into); err != nil {
		p.t.Fatal(err)
	}
}

func (p *mailpit) post(path string, status int, body object) object {
	p.t.Helper()
	raw, err := json.Marshal(body)
	if err != nil {
		p.t.Fatal(err)
	}
	got, out := p.ask(0, "POST", path, string(raw))
	if got != status {
		p.t.Fatalf("%s: %d %v", path, got, out)
	}
	return out
}

type mailpitMessage struct {
	Subject, Text, HTML string
	ListUnsubscribe     struct {
		Links              []string
		Errors, HeaderPost string
	}
}

// newest waits until an address has n messages, and returns the last one as Mailpit has decoded it.
func (p *mailpit) newest(address string, n int) (m mailpitMessage) {
	p.t.Helper()
	var found struct{ Messages []struct{ ID string } }
	p.await(p.t, func() bool {
		p.get("search?query="+url.QueryEscape("to:"+address), &found)
		return len(found.Messages) == n
	}, func() string { return fmt.Sprintf("%s has %d messages, want %d", address, len(found.Messages), n) })
	p.get("message/"+found.Messages[0].ID, &m)
	return m
}

var hrefPattern = regexp.MustCompile(`href="([^"]+)"`)

func TestMailpit(t *testing.T) {
	p := startMailpit(t)
	scope := p.post("/v1/scopes", 201, object{"name": `<script>alert("x")</script>`})["id"].(string)
	addresses := []string{"zoe@example.com", "li@example.org", "omar@example.net"}
	for _, address := range addresses {
		p.post("/v1/auth/register", 202, object{"email": address, "password": goodPassword})
		p.post("/v1/auth/verify", 200, object{"token": tokenIn(p.newest(address, 1).Text)})
		users := p.until(t, 200, 0, "GET", "/v1/admin/users?email="+address, "")["items"].([]any)
		p.post("/v1/scopes/"+scope+"/members", 201, object{"principal_id": users[0].(object)["id"], "role": "viewer"})
	}
	subjects := []string{"Änderung für Zoë", "請求書が更新されました", "Счёт изменён", "تم تحديث الفاتورة", strings.Repeat("बीजक 🙂 ", 30) + "end"}
	for i, subject := range subjects {
		topic := fmt.Sprint("topic", i)
		rule := mailRule(scope, topic, topic)
		rule["title"], rule["body"] = subject, "Grüße from {{scope_name}}"
		p.post("/v1/notification-rules", 201, rule)
		p.post("/v1/events", 201, object{"type": "custom." + topic, "scope_id": scope})
		for _, address := range addresses {
			m := p.newest(address, i+2)
			if m.Subject != subject || !strings.Contains(m.Text, "Grüße from <script>") || !strings.Contains(m.HTML, "Grüße from &lt;script&gt;") || strings.Contains(m.HTML, "<script") {
				t.Errorf("got %+v, want the subject %s", m, subject)
			}
			links := hrefPattern.FindAllStringSubmatch(m.HTML, -1)
			if u := m.ListUnsubscribe; len(links) != 2 || u.Errors != "" || len(u.Links) != 1 || u.Links[0] != links[1][1] {
				t.Fatalf("the links are %v and %+v", links, u)
			}
			for _, link := range links {
				if !strings.Contains(m.Text, link[1]) || !strings.Contains(p.fetch("GET", link[1], "", ""), "<html") {
					t.Errorf("%s is not in the text, or not a page", link[1])
				}
			}
		}
	}

	last := p.newest(addresses[0], len(subjects)+1).ListUnsubscribe
	p.fetch("POST", last.Links[0], "application/x-www-form-urlencoded", last.HeaderPost)
	p.post("/v1/events", 201, object{"type": fmt.Sprint("custom.topic", len(subjects)-1), "scope_id": scope})
	p.newest(addresses[1], len(subjects)+2)
	p.await(t, func() bool { return len(p.until(t, 200, 0, "GET", "/v1/admin/mail", "")["items"].([]any)) == 0 }, func() string { return "e-mails still wait" })
	p.newest(addresses[0], len(subjects)+1)
	p.newest(addresses[2], len(subjects)+2)
}
