package wire_test

import (
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math/big"
	"os"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
)

func TestPinMatchesX509(t *testing.T) {
	key := ed25519.NewKeyFromSeed([]byte(digest[:32]))
	if got, want := wire.Pin(key), wire.Digest(string(must(x509.MarshalPKIXPublicKey(key.Public())))); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestWordsMatchBIP39(t *testing.T) {
	// The SHA-256 of bip-0039/english.txt in github.com/bitcoin/bips.
	const published = "2f5eed53a4727b4bf8880d8f3f199efc90e58503646d9ff8eff3a2ed3b24dbda"
	list := must(os.ReadFile("bip39-english.txt"))
	if got := fmt.Sprintf("%x", sha256.Sum256(list)); got != published {
		t.Fatalf("the word list has the digest %s, want %s", got, published)
	}

	english := strings.Fields(string(list))
	for n := range 100 {
		key, want := fmt.Sprint("key ", n), make([]string, 6)
		sum := sha256.Sum256([]byte("weir/words/1\n" + key))
		for i := range want {
			want[i] = english[new(big.Int).Rsh(new(big.Int).SetBytes(sum[:]), uint(256-11*(i+1))).Uint64()%2048]
		}
		if got := wire.Words(key); got != strings.Join(want, " ") {
			t.Fatalf("got %s, want %s", got, want)
		}
		if !wire.MatchWords(key, "\uFEFF"+strings.ToUpper(strings.Join(want, ",\r\n"))) || wire.MatchWords(key, strings.Join(want[:5], " ")) {
			t.Fatalf("%s are matched wrongly", want)
		}
	}
}

func TestEndpoints(t *testing.T) {
	for text, want := range map[string]bool{
		"B1.example:8423": true, "192.0.2.1:1": true, "[2001:db8::1]:65535": true,
		"b1.example": false, ":8423": false, "a:0": false, "a:65536": false, "a:+1": false, "2001:db8::1:80": false, "[]:1": false,
		"https://a:1": false, "a/b:1": false, "u@a:1": false, "a b:1": false, "[fe80::1%eth0]:1": false, "\u212Aa:1": false,
	} {
		if wire.IsEndpoint(text) != want {
			t.Errorf("%q: want %t", text, want)
		}
	}
}

func TestPairingProof(t *testing.T) {
	secret := [32]byte{1}
	mac := hmac.New(sha256.New, secret[:])
	mac.Write([]byte("weir-pair/1\n" + link + "\n0a1b\n" + wire.Digest("{}") + "\naa\nbb\n"))
	if got := wire.PairingProof(secret, link, []byte{0x0a, 0x1b}, "{}", "aa", "bb"); got != hex.EncodeToString(mac.Sum(nil)) {
		t.Errorf("got %s", got)
	}
}

var draft = `{"acceptor":{"log_key":"","name":""},"format":"weir-agreement/1","inviter":{"log_key":"` + newLog("").key + `","name":"Acme <&>"},"link":"` + link +
	`","terms":` + terms + `,"version":1}`

func TestAgreements(t *testing.T) {
	if a, f := wire.ParseAgreement(draft); f != nil || wire.Encode(a) != draft {
		t.Fatalf("got %+v, %v", a, f)
	}
	for _, pair := range [][2]string{
		{`"version":1`, `"version": 1`},
		{`"version":1`, `"version":0`},
		{`"version":1`, `"version":1,"a":1`},
		{"agreement/1", "agreement/2"},
		{link, link[1:]},
		{"Acme <&>", ""},
		{"Acme", `\u0041cme`},
		{"Acme", `\n`},
		{"Acme", strings.Repeat("x", wire.MaxName)},
		{`"log_key":""`, `"log_key":"x"`},
		{"bill", "secret"},
	} {
		if _, f := wire.ParseAgreement(strings.Replace(draft, pair[0], pair[1], 1)); f == nil || f.Code != fault.TermsRefused {
			t.Errorf("with %s: %v", pair[1], f)
		}
	}
}

func FuzzAgreement(f *testing.F) {
	f.Add(draft, strings.Replace(draft, "bill", "weir.listing", 1))
	f.Add(draft, strings.Replace(draft, `"lease_seconds":60`, `"lease_seconds":10`, 1))
	f.Fuzz(func(t *testing.T, first, second string) {
		a, f := wire.ParseAgreement(first)
		b, g := wire.ParseAgreement(second)
		if f != nil || g != nil {
			return
		}
		both, reversed := a.Terms.Intersect(&b.Terms), b.Terms.Intersect(&a.Terms)
		if !both.Within(&a.Terms) || !both.Within(&b.Terms) || !both.Equal(&reversed) || a.Terms.Within(&b.Terms) != both.Equal(&a.Terms) {
			t.Errorf("%+v and %+v have %+v in common", a.Terms, b.Terms, both)
		}
	})
}

func invitation() string {
	a, _ := wire.ParseAgreement(draft)
	return wire.NewInvitation(a, newLog("").state(wire.ActionIdentity, "", bodies[wire.ActionIdentity][0]), [32]byte{1}, 1767225600000000)
}

func TestInvitations(t *testing.T) {
	file := invitation()
	// changed returns a file with a valid checksum.
	changed := func(change func(*wire.Invitation)) string {
		var i wire.Invitation
		if err := json.Unmarshal([]byte(file), &i); err != nil {
			t.Fatal(err)
		}
		change(&i)
		i.Check = ""
		i.Check = wire.Digest(wire.Encode(i))
		return wire.Encode(i)
	}
	indented := string(must(json.MarshalIndent(json.RawMessage(file), "", "\t")))
	for name, c := range map[string]struct {
		file string
		want any
	}{
		"as written":         {file, uint64(0)},
		"saved by an editor": {"\uFEFF" + strings.ReplaceAll(indented+"\n", "\n", "\r\n"), uint64(0)},
		"empty":              {"", fault.InvitationDamaged},
		"truncated":          {file[:len(file)-9], fault.InvitationDamaged},
		"changed":            {strings.Replace(file, "Acme", "Acne", 1), fault.InvitationDamaged},
		"newer format":       {strings.Replace(file, "invitation/1", "invitation/2", 1), fault.UnsupportedProtocol},
		"newer protocol":     {changed(func(i *wire.Invitation) { i.Protocols = []uint64{2} }), fault.UnsupportedProtocol},
		"short secret":       {changed(func(i *wire.Invitation) { i.Secret = i.Secret[4:] }), fault.InvitationDamaged},
		"another link":       {changed(func(i *wire.Invitation) { i.Link = digest[:32] }), fault.InvitationDamaged},
		"another endpoint":   {changed(func(i *wire.Invitation) { i.Identity.Body = strings.Replace(i.Identity.Body, "b1", "b2", 1) }), fault.InvitationDamaged},
		"another inviter":    {changed(func(i *wire.Invitation) { i.Agreement = strings.Replace(draft, origin, "other", 1) }), fault.InvitationDamaged},
		"reserved type":      {changed(func(i *wire.Invitation) { i.Agreement = strings.Replace(draft, "bill", "secret", 1) }), fault.TermsRefused},
	} {
		if offer, f := wire.OpenInvitation([]byte(c.file)); step(f) != c.want || f == nil && offer.Secret != [32]byte{1} {
			t.Errorf("%s: got %v, want %v", name, f, c.want)
		}
	}
}

// Damage never changes the meaning of a file.
func FuzzInvitation(f *testing.F) {
	valid := invitation()
	f.Add([]byte(valid))
	f.Fuzz(func(t *testing.T, file []byte) {
		if o, f := wire.OpenInvitation(file); f == nil && wire.NewInvitation(o.Draft, o.Statement, o.Secret, o.ExpiresAt) != valid {
			t.Errorf("%s is accepted", file)
		}
	})
}
