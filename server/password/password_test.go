package password_test

import (
	"context"
	"crypto/sha1"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/server/password"
)

var cheap = password.Cost{Memory: 8, Passes: 1, Lanes: 1}

func TestHashes(t *testing.T) {
	ctx := context.Background()
	k := password.New(cheap, password.Policy{})
	hash, err := k.Hash(ctx, " Correct Horse 7! ")
	if err != nil || !strings.HasPrefix(hash, "$argon2id$v=19$m=8,t=1,p=1$") {
		t.Fatal(hash, err)
	}
	for text, want := range map[string]bool{" Correct Horse 7! ": true, "Correct Horse 7!": false, "": false} {
		if ok, outdated, err := k.Matches(ctx, hash, text); ok != want || outdated || err != nil {
			t.Errorf("%q: %v %v %v", text, ok, outdated, err)
		}
		if ok, _, err := k.Matches(ctx, "", text); ok || err != nil {
			t.Errorf("%q matches no hash: %v", text, err)
		}
	}
	stronger := password.New(password.Cost{Memory: 16, Passes: 1, Lanes: 1}, password.Policy{})
	if ok, outdated, err := stronger.Matches(ctx, hash, " Correct Horse 7! "); !ok || !outdated || err != nil {
		t.Errorf("of another cost: %v %v %v", ok, outdated, err)
	}
	for _, bad := range []string{"x", "$argon2i$v=19$m=8,t=1,p=1$AAAA$AAAA", strings.Replace(hash, "t=1", "t=0", 1), strings.Replace(hash, "m=8", "m=99999999", 1)} {
		if _, _, err := k.Matches(ctx, bad, ""); err == nil {
			t.Errorf("%q is accepted as a hash", bad)
		}
	}
	over, cancel := context.WithCancel(ctx)
	cancel()
	if _, err := k.Hash(over, "x"); err != nil && !strings.Contains(err.Error(), "rate-limited") {
		t.Error(err)
	}
}

// A password is the same however a keyboard composes it. A hash that an earlier release
// made of the decomposed form still matches that, and is due to be replaced.
func TestComposedPasswords(t *testing.T) {
	const composed, decomposed = "Caf\u00e9-Horse-7", "Cafe\u0301-Horse-7"
	k := password.New(cheap, password.Policy{})
	hash, err := k.Hash(t.Context(), decomposed)
	if err != nil {
		t.Fatal(err)
	}
	const former = "$argon2id$v=19$m=8,t=1,p=1$c2FsdHNhbHRzYWx0c2FsdA$1if04LGT4ppCvnu/PBcaOF03EJX18h9SEtZjez+Ss0I"
	for _, c := range []struct {
		name, hash, typed string
		ok, outdated      bool
	}{
		{"composed", hash, composed, true, false},
		{"decomposed", hash, decomposed, true, false},
		{"decomposed, of an earlier release", former, decomposed, true, true},
		{"composed, where the decomposed form was hashed", former, composed, false, false},
		{"decomposed, without a hash", "", decomposed, false, false},
	} {
		ok, outdated, err := k.Matches(t.Context(), c.hash, c.typed)
		if ok != c.ok || outdated != c.outdated || err != nil {
			t.Errorf("%s: matches %v, outdated %v, %v", c.name, ok, outdated, err)
		}
	}
}

// A call is rejected at once if too many wait.
func TestFullQueue(t *testing.T) {
	k := password.New(cheap, password.Policy{})
	leave := k.Fill()
	_, err := k.Hash(t.Context(), "x")
	if f, ok := fault.Of(err); !ok || f.Code != fault.RateLimited || f.Members[0].Name != "retry_after" {
		t.Errorf("with a full queue: %v", err)
	}
	leave()
	if _, err := k.Hash(t.Context(), "x"); err != nil {
		t.Errorf("with an empty queue: %v", err)
	}
}

func TestPolicy(t *testing.T) {
	const name = "Alice.Smith@example.com"
	for _, row := range []struct {
		profile, password string
		want              []string
	}{
		{"", "Correct-Horse-7", nil},
		{"", "  Ärger mit 7 Zwergen", nil},
		{"", "administrator-No-1", nil},
		{"", "password", []string{"min_length", "missing_upper", "missing_digit", "missing_symbol", "common_password"}},
		{"", "Password123!", []string{"common_password"}},
		{"", "SHORT", []string{"min_length", "missing_lower", "missing_digit", "missing_symbol"}},
		{"", "alice.smith-IS-7", []string{"contains_identifier"}},
		{"", strings.Repeat("aB3-", 257), []string{"too_long"}},
		{"", strings.Repeat("aB3-", 256), nil},
		{password.Modern, "correct horse battery staple", nil},
		{password.Modern, "Correct-Horse-7", nil},
		{password.Modern, "aaaaaaaaaaaaaaa", []string{"too_guessable"}},
		{password.Basic, "password", nil},
		{password.Basic, "alice.smith", nil},
		{password.Basic, "Cafe\u0301-Ho", []string{"min_length"}},
		{password.Basic, strings.Repeat("a", 1025), []string{"too_long"}},
		{password.Modern, "Xk4!v", []string{"min_length", "too_guessable"}},
	} {
		var got []string
		if f := (password.Policy{Profile: row.profile}).Judge(row.password, name); f != nil {
			got = f.Members[0].Value.([]string)
		}
		if diff := cmp.Diff(row.want, got); diff != "" {
			t.Errorf("%s %.40q:\n%s", row.profile, row.password, diff)
		}
	}
}

func TestBreaches(t *testing.T) {
	var stolen, lines []string
	for i := range 500 {
		stolen = append(stolen, fmt.Sprint("Stolen-Password-", i))
		lines = append(lines, fmt.Sprintf("%X:%d", sha1.Sum([]byte(stolen[i])), i*i+1))
	}
	slices.Sort(lines)
	dir := t.TempDir()
	ranges := filepath.Join(dir, "ranges")
	for path, text := range map[string]string{"file": strings.Join(lines, "\r\n"), "newline": strings.Join(lines, "\n") + "\n"} {
		write(t, filepath.Join(dir, path), text)
	}
	for _, line := range lines {
		write(t, filepath.Join(ranges, line[:5]+".txt"), line[5:]+"\r\n")
	}
	for _, path := range []string{"file", "newline", "ranges"} {
		b := &password.Breaches{Path: filepath.Join(dir, path), Log: slog.New(slog.DiscardHandler)}
		for _, p := range stolen {
			if !b.Has(p) {
				t.Fatalf("%s: %s is not found", path, p)
			}
			if b.Has(p + "x") {
				t.Fatalf("%s: %sx is found", path, p)
			}
		}
	}
	for _, closed := range []bool{true, false} {
		b := &password.Breaches{Path: filepath.Join(dir, "missing"), Closed: closed, Log: slog.New(slog.DiscardHandler)}
		if b.Has("anything") != closed {
			t.Errorf("without a list and with closed %v: %v", closed, !closed)
		}
	}
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// The vectors of RFC 6238, appendix B, in six digits.
func TestOneTimePasswords(t *testing.T) {
	k := password.New(cheap, password.Policy{})
	const seed = "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ"
	for at, code := range map[int64]string{59: "287082", 1111111109: "081804", 1111111111: "050471", 1234567890: "005924", 2000000000: "279037", 20000000000: "353130"} {
		for _, late := range []int64{-30, 0, 30} {
			if n, ok := k.Step(seed, code, state.Time((at+late)*1e6)); !ok || n != uint64(at/30) {
				t.Errorf("at %d%+d: step %d %v", at, late, n, ok)
			}
		}
		if _, ok := k.Step(seed, code, state.Time((at+90)*1e6)); ok {
			t.Errorf("%s is accepted after 90 s", code)
		}
	}
	if _, ok := k.Step("not base 32!", "287082", state.Time(59e6)); ok {
		t.Error("accepted an invalid seed")
	}
}
