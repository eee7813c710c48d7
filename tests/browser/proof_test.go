//go:build e2e

package browser_test

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/browser"
	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/chromedp"
	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"
)

// importVerifier is an expression for the module verify.js.
const importVerifier = `(await import(new URL("verify.js", document.getElementById("app").href)))`

// rewrite changes the bodies of the responses whose path contains a text.
func (p *page) rewrite(path string, change func(body []byte) []byte) {
	p.proxy.intercept(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if !strings.Contains(r.URL.Path+"$", path) {
			next.ServeHTTP(w, r)
			return
		}
		response := capture(r, next)
		replay(w, response, change(response.Body.Bytes()))
	})
}

// changeAfter returns a function that changes the byte at a distance after each occurrence of a text to a hex digit.
func changeAfter(text string, distance int) func([]byte) []byte {
	return func(body []byte) []byte {
		parts := bytes.Split(body, []byte(text))
		for _, part := range parts[1:] {
			if part[distance] == '0' {
				part[distance] = '1'
			} else {
				part[distance] = '0'
			}
		}
		return bytes.Join(parts, []byte(text))
	}
}

// wantProof opens an entry, and checks the start of its proof mark.
func (p *page) wantProof(sequence int, want string) {
	p.t.Helper()
	p.visit("/audit/" + strconv.Itoa(sequence))
	if got := eval[string](p, `document.querySelector("aside [data-proof]").lastChild.data.replaceAll("\u2009", "")`); !strings.HasPrefix(got, want) {
		p.t.Errorf("entry %d is marked %q, want %q", sequence, got, want)
	}
}

// reuse returns the tab for a subtest, without the hook of an earlier one.
func (p *page) reuse(t *testing.T) *page {
	t.Helper()
	tab := *p
	tab.t = t
	tab.proxy.intercept(nil)
	return &tab
}

func TestProofs(t *testing.T) {
	w := sharedWorld(t)
	changes := "entity=object&outcome=ok&action=create,update&target_id=" + w.invoice
	entry := w.auditor.items(t, "/v1/audit/entries?"+changes)[1]
	sequence := int(entry["sequence"].(float64))
	mismatch := fmt.Sprint("does not match: entry ", sequence)
	oneByte := changeAfter(entry["request_id"].(string)[:len(entry["request_id"].(string))-1], 0)
	tab := newPage(t, w.store)
	tab.signInWithKey(w.auditor, "/rules")

	t.Run("changed entry", func(t *testing.T) {
		p := tab.reuse(t)
		for _, path := range []string{fmt.Sprintf("/%d/raw$", sequence), fmt.Sprintf("/entries/%d$", sequence)} {
			p.rewrite(path, oneByte)
			p.wantProof(sequence, mismatch)
			p.wantProof(sequence-1, "in the log")
			p.wantProof(sequence+1, "in the log")
		}
		p.rewrite("/entries$", changeAfter(entry["salt"].(string)[:31], 0))
		p.visit("/audit?" + changes)
		p.wait(`document.querySelectorAll("[data-proof]").length === 3`)
		if got := eval[string](p, `[...document.querySelectorAll("[data-proof]")].map((e) => e.dataset.proof).join()`); got != "proven,mismatch,proven" {
			t.Errorf("the list has the marks %s", got)
		}
		p.rewrite("/proof/inclusion", changeAfter(`"hashes":["`, 3))
		p.wantProof(sequence, mismatch)
	})

	t.Run("wrong signature", func(t *testing.T) {
		p := tab.reuse(t)
		name, _, _ := strings.Cut(w.logKey(t), "+")
		p.rewrite("/audit/checkpoint", changeAfter("— "+name+" ", 20))
		p.wantProof(sequence, mismatch)
		p.waitText("aside", "not signed by the trusted key")
	})

	t.Run("changed key", func(t *testing.T) {
		p := tab.reuse(t)
		words := w.root.mustShell(t, "weir connector identity -o jsonpath=.words")
		p.wantProof(sequence, "in the log")
		if got := p.text("[data-band=key] strong"); got != words {
			t.Errorf("the words are %q, want %q", got, words)
		}
		_, earlier, err := note.GenerateKey(bytes.NewReader(make([]byte, 32)), "weir/earlier/1")
		if err != nil {
			t.Fatal(err)
		}
		eval[bool](p, `!localStorage.setItem("weir.log-key", $1)`, earlier)
		for range 2 {
			p.wantProof(sequence, "not checked: the key of the log is not trusted")
			p.waitText(".band.error", words)
		}
		p.click("Trust the new key")
		p.waitText("aside", "in the log")
		p.waitGone(".band.error")
	})

	t.Run("statement", func(t *testing.T) {
		p := tab.reuse(t)
		p.wantProof(sequence, "in the log")
		file := p.download("Download the statement", fmt.Sprintf("entry-%d.json", sequence))
		w.stranger.mustShell(t, `weir audit verify --statement "$1" --key "$2"`, file, w.logKey(t))
		out, err := w.stranger.shell(t, `sed s/object.update/object.upsert/ "$1" > edited && weir audit verify --statement edited --key "$2"`, file, w.logKey(t))
		if err == nil {
			t.Errorf("an edited statement is accepted: %s", out)
		}
	})

	t.Run("no Ed25519", func(t *testing.T) {
		p := tab.reuse(t)
		eval[bool](p, `!!(crypto.subtle.importKey = () => Promise.reject(new DOMException("unknown algorithm", "NotSupportedError")))`)
		p.wantProof(sequence, "not checked: this browser has no Ed25519")
	})
}

// download clicks a control, and returns the path of the file that the browser saves.
func (p *page) download(control, name string) string {
	p.t.Helper()
	folder, c := p.t.TempDir(), chromedp.FromContext(p.ctx)
	if _, err := cdp.Call(p.ctx, c.Browser, browser.SetDownloadBehavior, browser.SetDownloadBehaviorParams{
		Behavior: "allow", BrowserContextID: c.BrowserContextID, DownloadPath: folder,
	}); err != nil {
		p.t.Fatal(err)
	}
	p.click(control)
	file := filepath.Join(folder, name)
	until(p.t, "the download", func() bool {
		info, err := os.Stat(file)
		return err == nil && info.Size() > 0
	})
	return file
}

// TestInclusionInAllTreeShapes compares verify.js with the library of the Go checksum database.
func TestInclusionInAllTreeShapes(t *testing.T) {
	w := sharedWorld(t)
	var stored []tlog.Hash
	reader := tlog.HashReaderFunc(func(indexes []int64) (hashes []tlog.Hash, _ error) {
		for _, i := range indexes {
			hashes = append(hashes, stored[i])
		}
		return hashes, nil
	})
	check := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	var cases []object
	for size := int64(1); size <= 40; size++ {
		hashes, err := tlog.StoredHashes(size-1, fmt.Append(nil, size-1), reader)
		check(err)
		stored = append(stored, hashes...)
		root, err := tlog.TreeHash(size, reader)
		check(err)
		for leaf := range size {
			proof, err := tlog.ProveRecord(size, leaf, reader)
			check(err)
			add := func(proof tlog.RecordProof, size, index, leaf int64) {
				path := []string{}
				for _, hash := range proof {
					path = append(path, base64.StdEncoding.EncodeToString(hash[:]))
				}
				cases = append(cases, object{
					"leaf": leaf, "sequence": index + 1, "path": path, "size": size, "root": fmt.Sprintf("%x", root[:]),
					"want": tlog.CheckRecord(proof, size, root, index, tlog.RecordHash(fmt.Append(nil, leaf))) == nil,
				})
			}
			add(proof, size, leaf, leaf)
			switch (size + leaf) % 5 {
			case 0:
				add(proof, size, leaf, leaf+1)
			case 1:
				add(proof, size, leaf+1, leaf)
			case 2:
				add(proof, size+1, leaf, leaf)
			case 3:
				add(append(slices.Clone(proof), root), size, leaf, leaf)
			default:
				add(proof[:max(1, len(proof))-1], size, leaf, leaf)
			}
		}
	}
	p := newPage(t, w.store)
	p.open("/login")
	wrong := eval[[]object](p, `(await Promise.all($1.map(async (c) =>
		(await `+importVerifier+`.included(new TextEncoder().encode(c.leaf), c.sequence, c.path, c)) === c.want ? [] : c))).flat()`, cases)
	if len(wrong) > 0 {
		t.Errorf("%d of %d results differ, such as %v", len(wrong), len(cases), wrong[0])
	}
}

// encodingProblems compares the encoding of each entry with its hash. Reading the raw bytes adds an entry, so it
// reads them only once for each operation, and for entries with escapes.
const encodingProblems = `(async () => {
	const get = async (path) => {
		const response = await fetch("/v1/audit/" + path, { headers: { Authorization: "Bearer " + $1 } });
		if (!response.ok) throw new Error(path + ": " + await response.text());
		return response;
	};
	const { encode, hex, sha256 } = ` + importVerifier + `, problems = [], operations = new Set();
	let all = "";
	for (let cursor = ""; cursor !== null; ) {
		const page = await (await get("entries?order=-sequence&limit=200" + (cursor && "&cursor=" + cursor))).json();
		for (const entry of page.items) {
			const bytes = encode(entry), text = new TextDecoder().decode(bytes);
			all += text;
			if (hex(await sha256(bytes)) === entry.hash && operations.has(entry.operation) && !text.includes("\\")) continue;
			operations.add(entry.operation);
			const raw = await (await get("entries/" + entry.sequence + "/raw")).text();
			if (raw !== text || hex(await sha256(bytes)) !== entry.hash) problems.push(text + " differs from " + raw);
		}
		cursor = page.next_cursor;
	}
	return [...problems, ...$2.filter((part) => !all.includes(part)).map((part) => "no entry contains " + JSON.stringify(part))];
})()`

// testEncoding checks that the browser derives the stored bytes from each entry, so that no list reports a false mismatch.
func (g *gallery) testEncoding(t *testing.T) {
	for _, text := range []string{"é😀\uffff\ufeff", `"\/<>&`, "a\u2028\u2029b", "a\tb\nc", "a\x01\x1f\x7f\u0085b"} {
		// The API refuses control characters in most of these places.
		g.owner.ask(t, "POST", "/v1/objects", object{"type": text, "data": object{}})
		g.owner.ask(t, "POST", "/v1/scopes", object{"name": text})
		g.owner.ask(t, "POST", "/v1/rules", object{"name": text, "scope_id": g.finance, "rule_type": "access", "effect": "deny", "conditions": object{"object_type": text}})
		id := g.owner.create(t, "/v1/objects", object{"type": "note", "data": object{}})
		g.owner.ask(t, "PUT", "/v1/objects/"+id, object{"data": object{text: text}, "version": 1, "reason": text})
	}
	p := newPage(t, g.store)
	p.open("/login")
	for _, problem := range eval[[]string](p, encodingProblems, g.auditor.key, []string{"😀", `\"\\/<>&`, "\u2028"}) {
		t.Error(problem)
	}
}

func (g *gallery) testWitness(t *testing.T) {
	until(t, "a cosignature", func() bool {
		return slices.ContainsFunc(g.auditor.items(t, "/v1/audit/checkpoints?order=-size&limit=5"), func(c object) bool { return strings.Contains(fmt.Sprint(c), "notary") })
	})
	p := newPage(t, g.store)
	p.signInWithKey(g.auditor, "/rules")
	p.wantProof(1, "in the log, witnessed by ")
	// The partner of the connector is a witness, too, but it cosigns less often.
	witnesses := strings.Split(p.text("aside .facts > :last-child dd"), ", ")
	if mark := p.text("aside .verdict"); !slices.Contains(witnesses, "notary") || !strings.HasSuffix(mark, fmt.Sprint(" ", len(witnesses))) {
		t.Errorf("the mark is %q, and the witnesses are %q", mark, witnesses)
	}
	name, _, _ := strings.Cut(g.witnessKey, "+")
	p.rewrite("/audit/checkpoint", changeAfter("— "+name+" ", 40))
	p.wantProof(1, "in the log")
	if text := p.text("aside"); strings.Contains(text, "notary") {
		t.Errorf("a wrong cosignature is accepted: %s", text)
	}
}
