package wire_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
)

const (
	link   = "7d1f0a5d0c1e4000a000000000000000"
	origin = "partner.example/1"
	object = "obj_00000000000000000000000000000001"
)

var digest = wire.Digest("")

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// log is a transparency log that uses no code of Weir.
type log struct {
	key    string
	signer note.Signer
	size   int64
	hashes []tlog.Hash
}

// newLog returns a log with some entries. Its key depends on the seed only.
func newLog(seed string, entries ...string) *log {
	private, public, err := note.GenerateKey(strings.NewReader(wire.Digest(seed)), origin)
	l := &log{key: public, signer: must(note.NewSigner(must(private, err)))}
	for _, entry := range entries {
		l.add(entry)
	}
	return l
}

func (l *log) ReadHashes(indexes []int64) (hashes []tlog.Hash, _ error) {
	for _, i := range indexes {
		hashes = append(hashes, l.hashes[i])
	}
	return hashes, nil
}

func (l *log) add(entry string) {
	l.hashes = append(l.hashes, must(tlog.StoredHashes(l.size, []byte(entry), l))...)
	l.size++
}

func (l *log) sign(size any) string {
	return string(must(note.Sign(&note.Note{Text: fmt.Sprintf("%s\n%v\n%s\n", origin, size, must(tlog.TreeHash(l.size, l)))}, l.signer)))
}

func (l *log) head() wire.Head {
	return wire.Head{Size: uint64(l.size), Root: must(tlog.TreeHash(l.size, l)), Note: l.sign(l.size)}
}

func (l *log) growth(from int64) wire.Growth {
	g := wire.Growth{From: uint64(from)}
	for _, h := range must(tlog.ProveTree(l.size, from, l)) {
		g.Hashes = append(g.Hashes, h.String())
	}
	return g
}

// state adds a statement. replace contains pairs of texts to replace in its entry.
func (l *log) state(action, link, body string, replace ...string) wire.Statement {
	mac := hmac.New(sha256.New, []byte{0x0a, 0x1b})
	mac.Write([]byte("after\x00" + body))
	entry := fmt.Sprintf(`{"action":%q,"after_digest":"%x","metadata.link":%q,"sequence":%d}`, action, mac.Sum(nil), link, l.size+1)
	entry = strings.NewReplacer(replace...).Replace(entry)
	l.add(entry)
	proof := fmt.Sprintf("c2sp.org/tlog-proof@v1\nindex %d\n", l.size-1)
	for _, h := range must(tlog.ProveRecord(l.size, l.size-1, l)) {
		proof += base64.StdEncoding.EncodeToString(h[:]) + "\n"
	}
	return wire.Statement{Entry: entry, Proof: proof + "\n" + l.sign(l.size), Body: body, Opening: "0a1b"}
}

// step returns the step of a statement-invalid; 0 without a fault.
func step(f *fault.Fault) any {
	switch {
	case f == nil:
		return uint64(0)
	case f.Code == fault.StatementInvalid:
		return f.Members[0].Value
	}
	return f.Code
}

func TestStepsOfAVerification(t *testing.T) {
	const body = `{"reason":"operator"}`
	changed := func(change func(l *log, s *wire.Statement)) func(l *log) wire.Statement {
		return func(l *log) wire.Statement {
			s := l.state(wire.ActionSuspend, link, body)
			change(l, &s)
			return s
		}
	}
	signed := func(body string, replace ...string) func(l *log) wire.Statement {
		return func(l *log) wire.Statement { return l.state(wire.ActionSuspend, link, body, replace...) }
	}
	sized := func(size string) func(l *log) wire.Statement {
		return changed(func(l *log, s *wire.Statement) { s.Proof = strings.Replace(s.Proof, l.sign(l.size), l.sign(size), 1) })
	}
	for name, c := range map[string]struct {
		statement func(l *log) wire.Statement
		step      uint64
	}{
		"valid":               {signed(body), 0},
		"unknown members":     {signed(`{ "more": [1] }`, `{`, `{"more":1,`), 0},
		"no proof":            {changed(func(_ *log, s *wire.Statement) { s.Proof = "" }), wire.StepSignature},
		"another key":         {changed(func(l *log, _ *wire.Statement) { l.key = newLog("other").key }), wire.StepSignature},
		"cosigned":            {changed(func(_ *log, s *wire.Statement) { s.Proof += "— other AAAAAAAA\n" }), 0},
		"cosigned by a token": {changed(func(_ *log, s *wire.Statement) { s.Proof += "— weir_" + link + "_" + digest + " AAAAAAAA\n" }), wire.StepSignature},
		"huge tree":           {sized("9223372036854775807"), wire.StepSignature},
		"tree beyond 2^53":    {sized("9007199254740993"), wire.StepSignature},
		"empty tree":          {sized("0"), wire.StepInclusion},
		"changed entry":       {changed(func(_ *log, s *wire.Statement) { s.Entry += " " }), wire.StepInclusion},
		"another index":       {changed(func(_ *log, s *wire.Statement) { s.Proof = strings.Replace(s.Proof, "index 2", "index 1", 1) }), wire.StepInclusion},
		"another sequence":    {signed(body, `"sequence":3`, `"sequence":4`), wire.StepInclusion},
		"duplicate member":    {signed(body, `{`, `{"action":"x",`), wire.StepInclusion},
		"changed body":        {changed(func(_ *log, s *wire.Statement) { s.Body += " " }), wire.StepDigest},
		"another opening":     {changed(func(_ *log, s *wire.Statement) { s.Opening = "0a1c" }), wire.StepDigest},
		"another action":      {signed(body, "suspend", "resume"), wire.StepForm},
		"another link":        {signed(body, link, digest[:32]), wire.StepForm},
		"null body":           {signed(`null`), wire.StepForm},
		"empty body":          {signed(``), wire.StepForm},
		"body is too large":   {signed(`{"more":"` + strings.Repeat("x", 192<<10) + `"}`), wire.StepForm},
	} {
		l := newLog("", "a", "b")
		s := c.statement(l)
		if _, f := s.Open(l.key, wire.ActionSuspend, link, &wire.Transition{}); step(f) != c.step {
			t.Errorf("%s: got %v at step %v, want step %d", name, f, step(f), c.step)
		}
	}
}

func TestGrowth(t *testing.T) {
	old, grown, forked := newLog("", "a", "b", "c"), newLog("", "a", "b", "c", "d", "e"), newLog("", "a", "x", "c", "d", "e")
	for name, c := range map[string]struct {
		from, to *log
		growth   wire.Growth
		want     any
	}{
		"grown":           {old, grown, grown.growth(3), uint64(0)},
		"from nothing":    {newLog(""), grown, wire.Growth{}, uint64(0)},
		"unchanged":       {old, old, wire.Growth{From: 99}, uint64(0)},
		"from elsewhere":  {old, grown, grown.growth(2), fault.GrowthMismatch},
		"no hashes":       {old, grown, wire.Growth{From: 3}, wire.StepGrowth},
		"not a hash":      {old, grown, wire.Growth{From: 3, Hashes: []string{"AAAA"}}, wire.StepGrowth},
		"too many hashes": {old, old, wire.Growth{Hashes: make([]string, 129)}, wire.StepGrowth},
		"another history": {old, forked, forked.growth(3), wire.StepGrowth},
		"fork":            {grown, forked, wire.Growth{From: 5}, wire.StepGrowth},
		"shrunk":          {grown, old, wire.Growth{From: 5}, wire.StepGrowth},
	} {
		stored := c.from.head()
		f := stored.CheckGrowth(c.growth, c.to.head())
		fork := f != nil && slices.ContainsFunc(f.Members, func(m fault.Member) bool { return m.Name == wire.MemberFork })
		if step(f) != c.want || fork != (name == "fork") {
			t.Errorf("%s: got %+v, want %v", name, f, c.want)
		}
	}
}

var (
	item      = `{"commitment":"` + digest + `","kind":"object","number":7,"object_id":"` + object + `","type":"order","version":4}`
	direction = `{"bytes_per_minute":1,"objects_per_minute":1,"types":[{"as":"bill","type":"invoice"}]}`
	terms     = `{"acceptor_sends":` + direction + `,"inviter_sends":` + direction + `,"lease_seconds":60}`
)

// bodies contains a valid body for each action, and pairs of texts whose replacement makes it invalid.
var bodies = map[string][]string{
	wire.ActionBatch: {
		`{"epoch":3,"items":[` + item + `,{"kind":"future","number":8}]}`,
		`"epoch":3`, `"epoch":0`, `"epoch":3`, `"epoch":9007199254740992`, `"epoch":3`, `"epoch":-3`, `"items"`, `"other"`, `"number":8`, `"number":9`,
		`future`, `withdraw`, `obj_`, `usr_`, digest, strings.ToUpper(digest), `"version":4`, `"version":0`, `order`, `a\n`, `order`, ``,
	},
	wire.ActionReceipt: {
		`{"batch":"` + digest + `","epoch":3,"exceptions":[{"code":"loop","number":8,"outcome":"rejected"}],"first":7,"last":8}`,
		`"number":8`, `"number":9`, `"number":8`, `"number":6`, `rejected`, `lost`, `loop`, `\u001b[2J`, `loop`, strings.Repeat("x", 65),
	},
	wire.ActionRestrict: {
		`{"terms":` + terms + `}`,
		`60`, `9`, `60`, `3601`, `"objects_per_minute":1`, `"objects_per_minute":0`, `bill`, `secret`, `invoice`, `weir.job`, `bill`, `..`,
		`"type":`, `"contract":"x","type":`, `}]`, `},{"as":"other","type":"invoice"}]`,
	},
	wire.ActionIdentity: {
		`{"endpoints":["b1.example:8423"],"log_key":"` + newLog("").key + `","protocols":[1],"tls_keys":["` + digest + `"]}`,
		`:8423`, ``, `"` + digest + `"`, ``, digest, digest[1:], origin, `other`, `"protocols"`, `"witness_key":"x","protocols"`,
	},
	wire.ActionApprove: {`{"agreement":"` + digest + `"}`, digest, ``},
	wire.ActionRevoke:  {`{"reason":"future"}`, `"future"`, `1`},
	wire.ActionPurge:   {`{"objects":12}`, `12`, `9007199254740993`},
}

func decode(action, text string) (wire.Body, bool) {
	v, body := wire.Verified{Statement: wire.Statement{Body: text}, Action: action}, wire.BodyOf(action)
	return body, v.Decode(action, "", body) == nil
}

func TestBodies(t *testing.T) {
	for action, texts := range bodies {
		if _, ok := decode(action, texts[0]); !ok {
			t.Errorf("%s is refused", texts[0])
		}
		for pair := range slices.Chunk(texts[1:], 2) {
			if _, ok := decode(action, strings.Replace(texts[0], pair[0], pair[1], 1)); ok {
				t.Errorf("%s is accepted with %s for %s", action, pair[1], pair[0])
			}
		}
	}
}

// No input verifies unless the log has signed its entry and body.
func FuzzStatement(f *testing.F) {
	l := newLog("", "a", "b")
	valid := l.state(wire.ActionIdentity, "", bodies[wire.ActionIdentity][0])
	f.Add(valid.Entry, valid.Proof, valid.Body, valid.Opening)
	f.Fuzz(func(t *testing.T, entry, proof, body, opening string) {
		s := wire.Statement{Entry: entry, Proof: proof, Body: body, Opening: opening}
		_, _, f := s.OpenIdentity()
		if _, bad := s.Verify(l.key); (bad == nil || f == nil) && (entry != valid.Entry || body != valid.Body) {
			t.Errorf("%+v is accepted", s)
		}
	})
}

// A valid body, such as a batch or a receipt, can be encoded, and stays the same.
func FuzzBody(f *testing.F) {
	for action, texts := range bodies {
		f.Add(action, texts[0])
	}
	f.Fuzz(func(t *testing.T, action, text string) {
		if wire.BodyOf(action) == nil {
			return
		}
		body, ok := decode(action, text)
		if !ok {
			return
		}
		if again, ok := decode(action, wire.Encode(body)); !ok || wire.Encode(again) != wire.Encode(body) {
			t.Errorf("%s changes to %s", wire.Encode(body), wire.Encode(again))
		}
	})
}

func FuzzCompareAnswer(f *testing.F) {
	for _, items := range []string{`["` + object + `",4,"1c"]`, `["` + object + `"]`, `[null,{},[]]`, `null`} {
		f.Add(`{"intervals":[{"count":1,"digest":"b0"}],"items":[` + items + `]}`)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var answer, again wire.CompareAnswer
		if json.Unmarshal([]byte(text), &answer) != nil {
			return
		}
		err := json.Unmarshal(must(json.Marshal(answer)), &again)
		if err != nil || !slices.Equal(answer.Items, again.Items) || slices.ContainsFunc(answer.Items, func(h wire.Held) bool { return !wire.IsObjectID(h.ObjectID) }) {
			t.Errorf("%+v changes to %+v, %v", answer, again, err)
		}
	})
}

func TestHeldDigest(t *testing.T) {
	if got := wire.HeldDigest([]wire.Held{{object, 4, "1c"}, {object, 10, "2d"}}); got != wire.Digest(object+" 4 1c\n"+object+" 10 2d\n") {
		t.Errorf("got %s", got)
	}
}
