package setting_test

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/setting"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit/stage"
)

// settingsFixture is a store in which alice owns a scope.
type settingsFixture struct {
	*stage.Stage
	t     *testing.T
	scope urn.ID
}

func withSettings(t *testing.T) settingsFixture {
	t.Helper()
	tr := settingsFixture{Stage: stage.New(t), t: t}
	tr.Principal("alice")
	tr.scope = tr.create("alice", "")
	return tr
}

func (s settingsFixture) create(as, parent urn.ID) urn.ID {
	s.t.Helper()
	return stage.Must(s.Stage, as, tenancy.Create.Call, tenancy.CreateInput{Name: "scope", ParentID: parent}).ID
}

func (s settingsFixture) try(scope urn.ID, key, value string) error {
	_, err := setting.Set.Call(s.t.Context(), s.As("alice"), setting.SetInput{KeyInput: setting.KeyInput{ID: scope, Key: key}, Value: op.Value(value)})
	return err
}

// set sets a key, or deletes it if the value is empty.
func (s settingsFixture) set(scope urn.ID, key, value string) {
	s.t.Helper()
	if value == "" {
		stage.Must(s.Stage, "alice", setting.Delete.Call, setting.KeyInput{ID: scope, Key: key})
	} else if err := s.try(scope, key, value); err != nil {
		s.t.Fatal(err)
	}
}

func (s settingsFixture) isOn(name, targetingKey string) bool {
	return stage.Must(s.Stage, "alice", setting.Evaluate.Call, setting.EvaluateInput{ID: s.scope, TargetingKey: targetingKey, Names: []string{name}}).Items[0].Enabled
}

func TestInvalidSettingsHaveAPointer(t *testing.T) {
	t.Parallel()
	s := withSettings(t)
	for _, c := range [][3]string{
		{"", "1", "/key"},
		{"a b", "1", "/key"},
		{"a/b", "1", "/key"},
		{"aäa", "1", "/key"},
		{"..", "1", "/key"},
		{strings.Repeat("a", 129), "1", "/key"},
		{"weir.a", "1", "/key"},
		{"flag.", "true", "/key"},
		{"a", strconv.Quote(strings.Repeat("a", 16<<10-1)), "/value"},
		{"flag.a", "null", "/value"},
		{"flag.a", `"true"`, "/value"},
		{"flag.a", "1", "/value"},
		{"flag.a", "[]", "/value"},
		{"flag.a", `{"rollout_percentage":101}`, "/value/rollout_percentage"},
		{"flag.a", `{"rollout_percentage":-1}`, "/value/rollout_percentage"},
		{"flag.a", `{"rollout_percentage":0.5}`, "/value/rollout_percentage"},
		{"flag.a", `{"rollout_percentage":"10"}`, "/value/rollout_percentage"},
		{"flag.a", `{"include":"bob"}`, "/value/include"},
		{"flag.a", `{"include":["bob",1]}`, "/value/include/1"},
		{"flag.a", `{"a/b":1}`, "/value/a~1b"},
	} {
		if f, ok := fault.Of(s.try(s.scope, c[0], c[1])); !ok || len(f.Items) == 0 || f.Items[0].Pointer != c[2] {
			t.Errorf("%.20s = %.40s: %v; want the pointer %s", c[0], c[1], f, c[2])
		}
	}
	s.set(s.scope, strings.Repeat("a", 128), strconv.Quote(strings.Repeat("a", 16<<10-2)))
	s.set(s.scope, "deep", strings.Repeat("[", 63)+strings.Repeat("]", 63))
}

// inRollout is the formula of pyscoped: the first eight hexadecimal digits of the digest, modulo 100.
func inRollout(name, key string, percentage uint64) bool {
	n, _ := strconv.ParseUint(fmt.Sprintf("%x", sha256.Sum256([]byte(key+":"+name)))[:8], 16, 64)
	return n%100 < percentage
}

func TestRolloutsKeepTheirKeys(t *testing.T) {
	t.Parallel()
	s, wasOn := withSettings(t), map[string]bool{}
	// The counts are from Python: sum(int(hashlib.sha256(f"user-{i}:checkout".encode()).hexdigest()[:8], 16) % 100 < p for i in range(1000))
	for _, c := range [][2]uint64{{0, 0}, {10, 111}, {20, 216}, {100, 1000}} {
		s.set(s.scope, "flag.checkout", fmt.Sprintf(`{"rollout_percentage":%d}`, c[0]))
		for i := range 1000 {
			key := "user-" + strconv.Itoa(i)
			on := s.isOn("checkout", key)
			if on != inRollout("checkout", key, c[0]) || wasOn[key] && !on {
				t.Fatalf("%s at %d %%: %t", key, c[0], on)
			} else if on {
				wasOn[key] = true
			}
		}
		if uint64(len(wasOn)) != c[1] {
			t.Errorf("%d keys are on at %d %%, want %d", len(wasOn), c[0], c[1])
		}
	}
}

func TestListsOfSettingsMatchAModel(t *testing.T) {
	t.Parallel()
	s, random := withSettings(t), rand.New(rand.NewPCG(1, 2))
	scopes, model := []urn.ID{s.scope}, [4]map[string]string{{}, {}, {}, {}}
	for i := range 3 {
		scopes = append(scopes, s.create("alice", scopes[i]))
	}
	word := func(least int) (w string) {
		for range least + random.IntN(3) {
			w += string("a-b"[random.IntN(3)])
		}
		return w
	}
	for step := range 600 {
		at, key, value := random.IntN(4), word(1), strconv.Itoa(step)
		model[at][key] = value
		if random.IntN(3) == 0 {
			value = ""
			delete(model[at], key)
		}
		s.set(scopes[at], key, value)

		at = random.IntN(4)
		in := setting.ListInput{ID: scopes[at], Own: step%5 == 0, Prefix: word(0), Paging: op.Paging{Limit: 1 + random.IntN(6)}}
		effective := map[string]string{}
		for i := range at + 1 {
			if i == at || !in.Own {
				maps.Copy(effective, model[i])
			}
		}
		var got, want []string
		for _, key := range slices.Sorted(maps.Keys(effective)) {
			if strings.HasPrefix(key, in.Prefix) {
				want = append(want, key+"="+effective[key])
			}
		}
		for more := true; more; {
			page := stage.Must(s.Stage, "alice", setting.List.Call, in)
			for _, e := range page.Items {
				got = append(got, e.Key+"="+string(e.Value))
			}
			in.Cursor, more = string(page.NextCursor), page.HasMore
		}
		if !slices.Equal(got, want) {
			t.Fatalf("step %d, %+v: got %v, want %v", step, in, got, want)
		}
	}
}

func TestLimitsOfSettings(t *testing.T) {
	t.Parallel()
	s := withSettings(t)
	refused := func(key string) {
		t.Helper()
		if err := s.try(s.scope, key, "1"); !fault.Is(err, fault.LimitExceeded) {
			t.Fatalf("%s: %v", key, err)
		}
	}
	for i := range setting.MaxKeys {
		if i == setting.MaxActive {
			refused("more")
		}
		if i >= setting.MaxActive {
			s.set(s.scope, strconv.Itoa(i-setting.MaxActive), "")
		}
		s.set(s.scope, strconv.Itoa(i), "1")
	}
	refused("0")
	s.set(s.scope, "4999", "2")
	s.set(s.scope, "4999", "")
	refused("more")
	s.set(s.scope, "0", "1")

	child := s.create("alice", s.scope)
	for i := range 263 {
		s.set(child, "flag."+strconv.Itoa(i), `{"include":["`+strings.Repeat("a", 16_000)+`"]}`)
	}
	if _, code := stage.Do(s.Stage, "alice", setting.Evaluate.Call, setting.EvaluateInput{ID: child}); code != fault.LimitExceeded {
		t.Errorf("all large flags: %q", code)
	}
	stage.Must(s.Stage, "alice", setting.Evaluate.Call, setting.EvaluateInput{ID: child, Names: []string{"1", strings.Repeat("x", 100_000)}})
}

// FuzzFlag compares the decoder of flags with one that is based on encoding/json.
func FuzzFlag(f *testing.F) {
	for _, seed := range []string{`true`, `null`, `{}`, `{"rollout_percentage":100}`, `{"rollout_percentage":1e1}`, `{"rollout_percentage":100.0}`, `{"include":["bob",""]}`, `{"include":[null]}`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, value string) {
		if _, bad := canon.Parse([]byte("[" + value + "]")); bad != nil || !json.Valid([]byte(value)) || len(value) > 2000 {
			return
		}
		var decoded any
		d := json.NewDecoder(strings.NewReader(value))
		d.UseNumber()
		_ = d.Decode(&decoded) // it is valid
		members, valid := decoded.(map[string]any)
		on, static := decoded.(bool)
		for name, member := range members {
			keys, isList := member.([]any)
			number, _ := member.(json.Number)
			n, err := strconv.ParseUint(strings.TrimSuffix(string(number), ".0"), 10, 64)
			valid = valid && (name == "rollout_percentage" && err == nil && n <= 100 ||
				name == "include" && isList && !slices.ContainsFunc(keys, func(k any) bool { _, ok := k.(string); return !ok }))
			on = on || slices.Contains(keys, any("bob")) || inRollout("a", "bob", n)
		}
		s := withSettings(t)
		if err := s.try(s.scope, "flag.a", value); (err == nil) != (valid || static) || err == nil && s.isOn("a", "bob") != on {
			t.Errorf("%s: %v; want valid %t, on %t", value, err, valid || static, on)
		}
	})
}
