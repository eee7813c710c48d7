package chain_test

import (
	"encoding/base64"
	"strings"
	"testing"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/weir-store/weir/core/audit/chain"
)

func namedKey(tb testing.TB, origin string) *chain.Key {
	tb.Helper()
	k, err := chain.NewKey(origin, [32]byte{1})
	if err != nil {
		tb.Fatal(err)
	}
	return k
}

func TestChecksOfProofs(t *testing.T) {
	a, b := chain.Leaf([]byte("a")), chain.Leaf([]byte("b"))
	two := &chain.Checkpoint{Size: 2, Root: tlog.NodeHash(a, b)}
	huge := &chain.Checkpoint{Size: 1 << 63}
	for name, x := range map[string]struct {
		err   error
		valid bool
	}{
		"included":              {chain.CheckInclusion([][32]byte{a}, two, 1, []byte("b")), true},
		"at another index":      {chain.CheckInclusion([][32]byte{a}, two, 0, []byte("b")), false},
		"beyond the tree":       {chain.CheckInclusion(nil, two, 1<<63, []byte("b")), false},
		"in a huge tree":        {chain.CheckInclusion(nil, huge, 0, nil), false},
		"grown":                 {chain.CheckGrowth([][32]byte{b}, 1, a, two), true},
		"grown from another":    {chain.CheckGrowth([][32]byte{b}, 1, b, two), false},
		"grown without a proof": {chain.CheckGrowth(nil, 1, a, two), false},
		"from nothing":          {chain.CheckGrowth(nil, 0, b, two), true},
		"hashes from nothing":   {chain.CheckGrowth([][32]byte{b}, 0, b, two), false},
		"unchanged":             {chain.CheckGrowth(nil, 2, two.Root, two), true},
		"forked":                {chain.CheckGrowth(nil, 2, a, two), false},
		"shrunk":                {chain.CheckGrowth(nil, 3, a, two), false},
		"to a huge tree":        {chain.CheckGrowth(nil, 1, a, huge), false},
	} {
		if (x.err == nil) != x.valid {
			t.Errorf("%s: %v", name, x.err)
		}
	}
}

var (
	hashLine  = base64.StdEncoding.EncodeToString(make([]byte, 32)) + "\n"
	proofHead = "c2sp.org/tlog-proof@v1\n"
	// proofTexts maps texts to their validity.
	proofTexts = map[string]bool{
		proofHead + "index 0\n\nnote\n\nsignature\n":                      true,
		proofHead + "extra YQ==\nindex 7\n" + hashLine + "\nnote":         true,
		proofHead + "index 7\n" + strings.Repeat(hashLine, 63) + "\nnote": true,
		proofHead + "index 7\n" + strings.Repeat(hashLine, 64) + "\nnote": false,
		proofHead + "extra !\nindex 7\n\nnote":                            false,
		proofHead + "index 07\n\nnote":                                    false,
		proofHead + "index -1\n\nnote":                                    false,
		proofHead + "7\n\nnote":                                           false,
		proofHead + "index 9007199254740992\n\nnote":                      false,
		proofHead + "index 7\nYQ==\n\nnote":                               false,
		proofHead + "index 7\n" + hashLine[:44] + "\r\n\nnote":            false,
		proofHead + "index 7\n\n":                                         false,
		"c2sp.org/tlog-proof@v2\nindex 7\n\nnote":                         false,
	}
)

func FuzzParseProof(f *testing.F) {
	for text := range proofTexts {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		index, path, note, err := chain.ParseProof(text)
		if valid, known := proofTexts[text]; known && valid != (err == nil) {
			t.Fatalf("%q: %v", text, err)
		}
		if again := chain.FormatProof(index, path, note); err == nil && !strings.HasSuffix(text, again[len(proofHead):]) {
			t.Errorf("%q became %q", text, again)
		}
	})
}

func FuzzParseSubmission(f *testing.F) {
	k := namedKey(f, "log")
	signed, err := k.Sign(&chain.Checkpoint{Origin: "log", Size: 2})
	if err != nil {
		f.Fatal(err)
	}
	f.Add("old 1\n" + hashLine + "\n" + string(signed))
	f.Add("old 0\n\n\n\n— log AAAAAAAA\n")
	f.Fuzz(func(t *testing.T, text string) {
		s, c, err := chain.ParseSubmission(text)
		if err != nil {
			return
		}
		if s.Format() != text || !strings.HasPrefix(string(s.Note), c.Text()) {
			t.Errorf("%q became %q", text, s.Format())
		}
		if _, err := s.Verify(k.VerifierKey()); err == nil && c.Size != 2 {
			t.Errorf("%q has a valid signature", text)
		}
	})
}

func FuzzSuccession(f *testing.F) {
	old, next := namedKey(f, "weir/a/1"), namedKey(f, "weir/a/2")
	f.Add("weir/a/1", next.VerifierKey(), uint64(41))
	f.Add("weir/b/1", next.VerifierKey(), uint64(41))
	f.Add("weir/a/1", "key\n41", uint64(1)<<60)
	f.Fuzz(func(t *testing.T, origin, newKey string, size uint64) {
		s := chain.Succession{OldOrigin: origin, NewKey: newKey, Size: size, Root: [32]byte{}}
		signed, err := old.SignSuccession(&s)
		if usual := origin == "weir/a/1" && newKey == next.VerifierKey() && size < 1<<53; usual && err != nil || origin != "weir/a/1" && err == nil {
			t.Fatalf("%+v: %v", s, err)
		}
		if err != nil {
			return
		}
		if got, err := chain.OpenSuccession(signed, old.VerifierKey()); err != nil || *got != s {
			t.Errorf("got %+v, %v", got, err)
		}
		if !strings.HasPrefix(string(signed), "weir-succession/1\n"+origin+"\n"+newKey+"\n") || !strings.Contains(string(signed), "\n"+hashLine+"\n— weir/a/1 ") {
			t.Errorf("got %s", signed)
		}
		if _, err := chain.OpenSuccession(signed, next.VerifierKey()); err == nil {
			t.Error("another key opens the succession")
		}
		if _, err := chain.Open(signed, old.VerifierKey()); err == nil {
			t.Error("the succession is accepted as a checkpoint")
		}
	})
}
