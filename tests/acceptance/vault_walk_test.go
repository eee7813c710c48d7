//go:build e2e

package acceptance_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
)

// encodings returns the forms in which a text can be part of other data, by name.
func encodings(text string) map[string]string {
	quoted := quote(text)
	forms := map[string]string{
		"raw": text, "hex": hex.EncodeToString([]byte(text)), "HEX": strings.ToUpper(hex.EncodeToString([]byte(text))),
		"query": url.QueryEscape(text), "path": url.PathEscape(text), "JSON": quoted[1 : len(quoted)-1],
	}
	for offset := range 3 { // the characters at both ends also depend on the surrounding bytes
		padded := append(make([]byte, offset), text...)
		from, to := (8*offset+5)/6, 8*len(padded)/6
		forms[fmt.Sprint("base64+", offset)] = base64.RawStdEncoding.EncodeToString(padded)[from:to]
		forms[fmt.Sprint("base64url+", offset)] = base64.RawURLEncoding.EncodeToString(padded)[from:to]
	}
	return forms
}

// walk uses secrets, and collects everything that the nodes store or send.
type walk struct {
	*side
	owner, holder account
	// hidden has the texts that must be nowhere.
	hidden *secrets
	// places has the collected bytes by kind.
	places map[string][]byte
	// control is the content of an object and the ID of each request. It is not secret, so it shows that the search can succeed.
	control string
}

func newWalk(t *testing.T, s *side) *walk {
	t.Helper()
	return &walk{side: s, owner: s.user(t), holder: s.user(t), hidden: newSecrets(), places: map[string][]byte{}, control: "control-" + marker()}
}

func (w *walk) hide(kind, text string) {
	for name, form := range encodings(text) {
		w.hidden.add(kind+" as "+name, form)
	}
}

// value returns a new value. Its first half is hidden by itself, since that is the same in every escaped form.
func (w *walk) value() string {
	start := random()
	value := start + ` "ä/+?&>~` + random()[:8]
	digest := sha256.Sum256([]byte(value))
	w.hide("value", value)
	w.hide("start of a value", start)
	w.hide("digest of a value", string(digest[:]))
	return value
}

// grant returns the token of a new reference.
func (w *walk) grant(t *testing.T, route string) string {
	t.Helper()
	token := w.exchange(t, w.owner, "POST", route+"/refs", fmt.Sprintf(`{"holder_id":%q}`, w.holder.id)).good(t)["token"].(string)
	random := token[len(token)-43:]
	decoded, err := base64.RawURLEncoding.DecodeString(random)
	if err != nil {
		t.Fatal(err)
	}
	w.hide("token", random)
	w.hide("decoded token", string(decoded))
	return token
}

// exchange sends a traced request with an idempotency key to the next node.
func (w *walk) exchange(t *testing.T, c account, method, path, body string) (a answer) {
	t.Helper()
	node, key := int(w.turn.Add(1)%3), random()
	until(t, "an answer of a cluster with a leader", func(ctx context.Context) bool {
		r, err := http.NewRequestWithContext(ctx, method, w.Nodes()[node]+path, strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		_, parent := traced.begin()
		r.Header = http.Header{
			"Authorization": {"Bearer " + c.token}, "Content-Type": {"application/json"}, "Idempotency-Key": {key}, "Traceparent": {parent}, "X-Request-Id": {w.control},
		}
		response, err := watched.next.RoundTrip(r) // a check against the document would take requests as they are meant
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close() //nolint:errcheck // it has been read
		raw, err := io.ReadAll(response.Body)
		if err != nil {
			t.Fatal(err)
		}
		a = answer{method, path, response.StatusCode, response.Header, raw}
		return a.status != http.StatusServiceUnavailable
	})
	return a
}

// keep sends a request whose answer must contain no secret.
func (w *walk) keep(t *testing.T, place string, c account, method, path, body string) answer {
	t.Helper()
	a := w.exchange(t, c, method, path, body)
	sent := fmt.Appendf(nil, "%v\n%s", a.header, a.body)
	if found := w.hidden.in(sent); len(found) > 0 {
		t.Errorf("the answer to %s contains %v: %v", body, found, a)
	}
	w.places[place] = append(w.places[place], a.body...)
	return a
}

func quote(text string) string {
	quoted, _ := json.Marshal(text) // a string has an encoding
	return string(quoted)
}

// use calls each command that takes or returns a value, and returns the route of the secret, the active value and a live token.
func (w *walk) use(t *testing.T) (route, value, token string) {
	t.Helper()
	command := func(path, body string) object { return w.keep(t, "replies", w.owner, "POST", path, body).good(t) }
	command("/v1/objects", `{"type":"note","data":{"text":"`+w.control+`"}}`)
	first, second := w.value(), w.value()
	route = "/v1/secrets/" + command("/v1/secrets", `{"name":"db","description":"`+w.control+`","scan":true,"value":`+quote(first)+`}`)["id"].(string)
	token = w.grant(t, route)
	reads := func(want string) {
		for range 3 {
			matches(t, w.exchange(t, w.holder, "POST", resolvePath, `{"token":"`+token+`"}`).good(t), object{"value": want})
		}
		matches(t, w.exchange(t, w.owner, "POST", route+"/reveal", `{}`).good(t), object{"value": want})
	}
	reads(first)
	command(route+"/rotate", `{"value":`+quote(second)+`}`)
	reads(second)
	command(route+"/restore", `{"version":1}`)
	command(route+"/compromise", `{"version":2,"reason":"pasted"}`)
	command(route+"/destroy", `{"versions":[2]}`)
	reads(first)

	command("/v1/batch", `{"operations":[{"op":"secret.create","input":{"name":"batch","value":`+quote(w.value())+`}}]}`)
	given := command("/v1/secrets", `{"name":"given","value":`+quote(w.value())+`}`)["id"].(string)
	command("/v1/secrets/"+given+"/transfer", `{"owner_id":"`+w.holder.id+`"}`)

	rotated := "/v1/secrets/" + command("/v1/secrets", `{"name":"rotated","rotation":{"queue":"walk"},"value":`+quote(w.value())+`}`)["id"].(string)
	command(rotated+"/rotation", `{}`)
	w.hide("candidate", w.exchange(t, w.owner, "POST", rotated+"/rotation/candidate", `{}`).good(t)["value"].(string))
	command(rotated+"/rotation/confirm", `{"version":2}`)
	return route, first, token
}

// misuse sends the value and the token in requests that are malformed or refused.
func (w *walk) misuse(t *testing.T, route, value, token string) {
	t.Helper()
	refused := func(c account, method, path, body string) {
		t.Helper()
		if a := w.keep(t, "problems", c, method, path, body); a.status < 400 {
			t.Errorf("%s was accepted: %v", body, a)
		}
	}
	for _, text := range []string{value, token} {
		for _, row := range []struct{ path, body string }{
			{"/v1/secrets", `{"name":"db","value":$}`},
			{"/v1/secrets", `{"name":"","value":$}`},
			{"/v1/secrets", `{"name":"a","value":$`},
			{"/v1/secrets", `{"name":"a","value":` + text + `}`},
			{"/v1/secrets", `{"name":"a","value":[$]}`},
			{"/v1/secrets", `{"name":"a","value":$,"value":$}`},
			{"/v1/secrets", `{"name":"a","password":$}`},
			{"/v1/secrets", `{"name":"a","value":"v","classification":$}`},
			{"/v1/secrets", `{"name":"a","value":"v","expires_at":$}`},
			{"/v1/secrets", `{"name":"a","value":"v","description":$}`},
			{"/v1/secrets", `{"name":$,"value":"v"}`},
			{"/v1/secrets", `{"name":"a","value":` + quote(strings.Repeat(text, 2000)) + `}`},
			{"/v1/secrets?value=" + url.QueryEscape(text), `{"name":"a"}`},
			{route + "/rotate", `{"value":$,"overlap_seconds":-1}`},
			{route + "/rotate", `{"value":"v","reason":$}`},
			{route + "/refs", `{"holder_id":$}`},
			{resolvePath, `{"token":$}`},
			{resolvePath, `{"token":` + quote(text+" x") + `}`},
			{resolvePath, `{"name":$}`},
			{resolvePath, `{"secret_id":$}`},
			{resolvePath, `{"name":"db","version":$}`},
			{"/v1/batch", `{"operations":[{"op":"secret.resolve","input":{"token":$}}]}`},
			{"/v1/batch", `{"operations":[{"op":"secret.create","input":{"name":"db","value":$}}]}`},
			{"/v1/objects", `{"type":"note","data":{"password":$}}`},
			{"/v1/objects", `{"type":"note","data":{$:1}}`},
		} {
			refused(w.owner, "POST", row.path, strings.ReplaceAll(row.body, "$", quote(text)))
		}
		refused(w.holder, "POST", route+"/rotate", `{"value":`+quote(text)+`}`)
		refused(account{token: "none"}, "POST", "/v1/secrets", `{"name":"a","value":`+quote(text)+`}`)
		refused(w.holder, "GET", "/v1/secrets/"+url.PathEscape(text), "")
	}
	// A node recognizes a token by its form, so it also hides one in places where it shows other texts.
	refused(w.holder, "POST", resolvePath, `{"`+token+`":1}`)
	refused(w.holder, "GET", "/v1/secret-refs?"+token+"=1", "")
	refused(w.holder, "DELETE", "/v1/secret-refs/"+token, "")
	refused(w.holder, "GET", "/v1/nothing/"+token, "")
	refused(account{token: token}, "GET", "/v1/me", "")
}

// read collects what the nodes answer and report.
func (w *walk) read(t *testing.T, route string) {
	t.Helper()
	for _, path := range []string{"/v1/jobs", "/v1/notifications", "/v1/secrets", route, route + "/versions", route + "/refs", route + "/access", route + "/findings", route + "/policy"} {
		w.keep(t, "queries", w.owner, "GET", path, "").good(t)
	}
	w.keep(t, "queries", w.holder, "GET", "/v1/secret-refs", "").good(t)
	w.keep(t, "events", w.owner, "GET", "/v1/events?limit=200", "").good(t)
	for _, e := range w.keep(t, "audit entries", w.root(), "GET", "/v1/audit/entries?limit=200&entity=secret", "").items(t) {
		w.keep(t, "audit entries", w.owner, "GET", fmt.Sprint("/v1/audit/entries/", e["sequence"]), "")
	}
	w.keep(t, "audit export", w.root(), "GET", "/v1/audit/export", "").is(t, 200, "")
	w.places["compliance report"] = []byte(w.weir(t, "compliance", "run"))
	for range 3 {
		w.keep(t, "diagnostics", w.root(), "GET", "/v1/admin/diagnostics", "").good(t)
	}
	for range 3 {
		w.keep(t, "metrics", w.root(), "GET", "/metrics", "").is(t, 200, "")
	}
}

// collect adds the files below a folder, decompressed, to the places that place returns for their names.
func (w *walk) collect(t *testing.T, folder string, place func(name string) string) {
	t.Helper()
	decoder, err := zstd.NewReader(nil)
	if err != nil {
		t.Fatal(err)
	}
	defer decoder.Close()
	err = filepath.WalkDir(folder, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		content, err := readSparse(path)
		if err == nil && bytes.HasPrefix(content, []byte("\x28\xb5\x2f\xfd")) {
			content, err = decoder.DecodeAll(content, nil)
		}
		kind := place(strings.TrimPrefix(path, folder))
		w.places[kind] = append(w.places[kind], content...)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// collectFiles collects the files of the nodes while they are down.
func (w *walk) collectFiles(t *testing.T) {
	t.Helper()
	w.stop(t)
	defer w.start(t)
	w.collect(t, w.dir, func(name string) string {
		switch {
		case strings.Contains(name, "/raft."):
			return "Raft log"
		case strings.HasSuffix(name, ".sst"):
			return "tables"
		case strings.HasSuffix(name, ".log"):
			return "log lines"
		}
		return "other files"
	})
}

// collectSpans waits for the spans of all requests so far.
func (w *walk) collectSpans(t *testing.T) {
	t.Helper()
	for node := range 3 {
		id, parent := traced.begin()
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, w.Nodes()[node]+"/v1/me", nil)
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("Traceparent", parent)
		response, err := web.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		_ = response.Body.Close() // only its span is needed
		until(t, "the spans of "+w.Name(node), func(context.Context) bool { return len(traced.find(id)) > 0 })
	}
	spans, err := os.ReadFile(traced.file.Name())
	if err != nil {
		t.Fatal(err)
	}
	w.places["spans"] = spans
}

// run checks that values and tokens are in nothing that a node stores or sends, except the answers that are meant to have them.
func (w *walk) run(t *testing.T) {
	route, value, token := w.use(t)
	w.misuse(t, route, value, token)
	w.read(t, route)
	w.collectSpans(t)
	// Nodes that catch up receive the tables of a snapshot. A backup has every version of every row, read through the engine.
	for range 3 {
		w.exchange(t, w.root(), "POST", "/v1/cluster/snapshot", "{}").good(t)
	}
	w.collect(t, w.backup(t), func(string) string { return "backup" })
	w.collectFiles(t)

	for place, content := range w.places {
		if found := w.hidden.in(content); len(found) > 0 {
			t.Errorf("%s: found %v", place, found)
		}
	}

	// The same search must find a text that is not secret in each place.
	for place, control := range map[string]string{
		"replies": w.control, "problems": w.control, "queries": w.control, "audit entries": w.control, "audit export": w.control,
		"backup": w.control, "Raft log": w.control, "tables": w.control, "log lines": w.control,
		"events": "secret.created", "compliance report": "secret_ref_validity", "diagnostics": "leader_id", "metrics": "secret_resolves_total", "spans": "POST " + resolvePath,
	} {
		w.hide("control of "+place, control)
		if len(w.hidden.in(w.places[place])) == 0 {
			t.Errorf("%s: the search does not find %q", place, control)
		}
		w.hidden = newSecrets()
	}
}

// The search finds a text at any position within encoded data.
func TestEncodingsAreFound(t *testing.T) {
	t.Parallel()
	w := &walk{hidden: newSecrets()}
	value := w.value()
	for _, around := range []string{"", "a", "ab"} {
		data := []byte(around + value + around)
		for _, encoded := range []string{
			base64.StdEncoding.EncodeToString(data), base64.URLEncoding.EncodeToString(data), fmt.Sprintf("%x", data), fmt.Sprintf("%X", data),
			url.QueryEscape(string(data)), quote(quote(string(data))), fmt.Sprintf("%+q", data), fmt.Sprintf("%x", sha256.Sum256([]byte(value))),
		} {
			if len(w.hidden.in([]byte(encoded))) == 0 {
				t.Errorf("not found in %s", encoded)
			}
		}
	}
}
