package sandbox

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weir-store/weir/tests/wasm"
)

// counted returns m with a count of its loads.
func counted(m Module) (Module, *atomic.Int32) {
	loads, load := new(atomic.Int32), m.Load
	m.Load = func(ctx context.Context) ([]byte, error) { loads.Add(1); return load(ctx) }
	return m, loads
}

// hold starts an after-hook that stays in its request until end is called.
func hold(t *testing.T, p *Pool, tenant, plugin string) (end func()) {
	t.Helper()
	serving, finish, done := make(chan bool), make(chan bool), make(chan error)
	go func() {
		_, err := p.Run(t.Context(), Run{Module: module(tenant, plugin, wasm.Module("allow")), Serve: func(context.Context, []byte) []byte {
			close(serving)
			<-finish
			return nil
		}})
		done <- err
	}()
	<-serving
	return func() {
		close(finish)
		if err := <-done; err != nil {
			t.Error(err)
		}
	}
}

// A claim is written as tenant, purpose and plugin, such as "a-before-1". The slots are in the order of their last use.
func TestPlace(t *testing.T) {
	t.Parallel()
	many := func(prefix string, n int, suffix string) (names []string) {
		for i := range n {
			names = append(names, fmt.Sprint(prefix, "-", i, suffix))
		}
		return names
	}
	parse := func(name string) key {
		parts := strings.Split(strings.TrimRight(name, "!+~"), "-")
		return key{parts[0], parts[2], map[string]purpose{"before": before, "after": after, "check": checking}[parts[1]]}
	}
	const busy, compiling, old = "!", "+!", "~"
	for name, c := range map[string]struct {
		slots       [][]string
		claim, want string // want lists the evicted slots
	}{
		"idle process":              {[][]string{many("a-before", 8, ""), many("b-before", 8, "")}, "a-before-3", ""},
		"busy process":              {[][]string{many("a-before", 1, busy)}, "a-before-0", "waits"},
		"other purpose":             {[][]string{many("a-after", 1, busy)}, "a-before-0", ""},
		"second check":              {[][]string{many("a-check", 1, busy)}, "a-check-0", ""},
		"longest idle":              {[][]string{many("a-before", 8, busy), many("b-before", 8, "")}, "c-before-0", "b-before-0"},
		"all busy":                  {[][]string{many("a-before", 8, busy), many("b-before", 8, busy)}, "c-before-0", "waits"},
		"tenant uses free place":    {[][]string{many("a-before", 2, ""), many("b-before", 8, "")}, "b-before-9", ""},
		"tenant replaces own":       {[][]string{many("a-before", 8, ""), many("b-before", 8, "")}, "b-before-9", "b-before-0"},
		"tenant waits for own":      {[][]string{many("a-before", 2, ""), many("b-before", 8, busy)}, "b-before-9", "waits"},
		"unused process goes first": {[][]string{many("a-before", 8, old), many("b-before", 8, "")}, "b-before-9", "a-before-0~"},
		"second tenant's share":     {[][]string{many("a-before", 8, busy), many("b-before", 4, busy)}, "b-before-9", "waits"},
		"room for a third tenant":   {[][]string{many("a-before", 8, busy), many("b-before", 4, busy)}, "c-before-0", ""},
		"third compilation":         {[][]string{many("a-before", 2, compiling)}, "a-before-9", "waits"},
		"run beside compilations":   {[][]string{many("a-before", 2, compiling), many("a-after", 1, "")}, "a-after-0", ""},
		"others' compilations":      {[][]string{many("a-before", 2, compiling), many("b-before", 2, compiling)}, "c-before-0", ""},
		"after uses free place":     {[][]string{many("a-before", 2, ""), many("b-after", 8, "")}, "c-after-0", ""},
		"after replaces after":      {[][]string{many("a-before", 8, ""), many("b-after", 8, "")}, "c-after-0", "b-after-0"},
		"share of after-hooks":      {[][]string{many("a-after", 4, busy), many("b-after", 2, busy)}, "b-after-9", "waits"},
		"after-hooks are full":      {[][]string{many("a-after", 4, busy), many("b-check", 4, busy)}, "c-after-0", "waits"},
		"room for before-hooks":     {[][]string{many("a-after", 4, busy), many("b-after", 4, busy)}, "a-before-0", ""},
		"tenant's after-hooks":      {[][]string{many("a-after", 4, busy)}, "a-after-9", "waits"},
		"two limits":                {[][]string{many("a-after", 8, ""), many("b-before", 8, "")}, "b-after-0", "b-before-0"},
		"no useless eviction":       {[][]string{many("a-after", 4, busy), many("c-after", 4, busy), many("b-before", 8, "")}, "b-after-0", "waits"},
	} {
		p, names := New(Config{}), slices.Concat(c.slots...)
		for _, name := range names {
			p.slots = append(p.slots, &slot{key: parse(name), code: []byte{0}, busy: strings.HasSuffix(name, busy), compiling: strings.HasSuffix(name, compiling)})
			if !strings.HasSuffix(name, old) {
				p.slots[len(p.slots)-1].released = time.Now().Add(time.Hour)
			}
		}
		var got []string
		earlier := slices.Clone(p.slots)
		if p.place(&claim{key: parse(c.claim)}) == nil {
			got = []string{"waits"}
		}
		for i, s := range earlier {
			if !slices.Contains(p.slots, s) {
				got = append(got, names[i])
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %v, want %q", name, got, c.want)
		}
	}
}

func TestPartiesTakeTurns(t *testing.T) {
	t.Parallel()
	p, shared := New(Config{}), key{"cluster", "p", before}
	running := &process{ctx: t.Context()}
	p.slots = []*slot{{key: shared, busy: true, process: running}}
	p.running.Add(1)
	var claims []*claim
	for _, party := range "aaaabbc" {
		claims = append(claims, &claim{key: shared, party: string(party), granted: make(chan *slot, 1)})
	}
	p.waiting = slices.Clone(claims)
	order := ""
	for range claims {
		p.release(p.slots[0])
		next := claims[slices.IndexFunc(claims, func(c *claim) bool { return len(c.granted) > 0 })]
		<-next.granted
		order += next.party
	}
	if order != "abcabaa" {
		t.Errorf("the parties ran in the order %s", order)
	}
}

func TestEviction(t *testing.T) {
	t.Parallel()
	p := newPool(t)
	var modules []Module
	var loads []*atomic.Int32
	for i := range MaxProcesses + 1 {
		m, n := counted(module(fmt.Sprint(i), fmt.Sprint(i), wasm.Module("allow")))
		modules, loads = append(modules, m), append(loads, n)
		mustAllow(t, p, m)
		mustAllow(t, p, modules[0])
	}
	mustAllow(t, p, modules[1])
	if p.Processes() != MaxProcesses || loads[0].Load() != 1 || loads[1].Load() != 2 {
		t.Errorf("%d processes; the busiest was started %d times and the longest idle %d times", p.Processes(), loads[0].Load(), loads[1].Load())
	}
}

func TestProcessIsReplaced(t *testing.T) {
	t.Parallel()
	p := newPool(t)
	m, loads := counted(named("allow"))
	for _, step := range []struct {
		name   string
		change func()
		loads  int32
	}{
		{"warm", func() {
			if err := p.Warm(t.Context(), m); err != nil || loads.Load() != 1 {
				t.Errorf("Warm: %d loads, error %v", loads.Load(), err)
			}
		}, 1},
		{"another plugin is dropped", func() { p.Drop("other") }, 1},
		{"new digest", func() { m.Digest = "2" }, 2},
		{"dropped", func() { p.Drop(m.Plugin) }, 3},
	} {
		step.change()
		mustAllow(t, p, m)
		if loads.Load() != step.loads || p.Processes() != 1 {
			t.Errorf("%s: %d loads and %d processes, want %d and 1", step.name, loads.Load(), p.Processes(), step.loads)
		}
	}
}

// With one core, the before-hook could not run if a waiting after-hook held the core or the process. Drop does not end that run.
func TestAfterHooksWaitWithoutCore(t *testing.T) {
	t.Parallel()
	p := newPool(t)
	var ends []func()
	for i, tenant := range "00001123" { // the shares of the tenants
		ends = append(ends, hold(t, p, string(tenant), fmt.Sprint(i)))
	}
	p.Drop("0")
	mustAllow(t, p, module("0", "0", wasm.Module("allow")))
	for _, end := range ends {
		end()
	}
}

func TestCallerGivesUp(t *testing.T) {
	t.Parallel()
	p := newPool(t)
	ctx, cancel := context.WithCancel(t.Context())
	left := make(chan bool)
	m, loads := counted(Module{Plugin: "a", Load: func(ctx context.Context) ([]byte, error) {
		cancel()
		<-left
		return wasm.Module("allow"), ctx.Err()
	}})
	if _, err := p.Run(ctx, Run{Module: m, Serve: silent}); !errors.Is(err, context.Canceled) {
		t.Errorf("during the compilation: %v", err)
	}
	close(left)

	ctx, cancel = context.WithCancel(t.Context())
	if _, err := p.Run(ctx, Run{Module: m, Serve: func(ctx context.Context, _ []byte) []byte { cancel(); <-ctx.Done(); return nil }}); !errors.Is(err, context.Canceled) {
		t.Errorf("during the run: %v", err)
	}
	if _, err := p.Run(t.Context(), Run{Module: m, Serve: silent}); err != nil || loads.Load() != 1 {
		t.Errorf("afterwards: %d loads, error %v", loads.Load(), err)
	}
}

func TestErrorsOfTheNode(t *testing.T) {
	t.Parallel()
	unreadable := Module{Load: func(context.Context) ([]byte, error) { return nil, errors.New("no disk") }}
	for _, c := range []struct {
		command []string
		module  Module
		want    string
	}{
		{nil, unreadable, "no disk"},
		{[]string{filepath.Join(t.TempDir(), "absent")}, named("allow"), "start the process"},
		{[]string{os.Args[0], "exit"}, named("allow"), "exit status 3"},
	} {
		p := New(Config{Command: c.command})
		_, err := p.Run(t.Context(), Run{Module: c.module})
		if got := reason(err); !strings.HasPrefix(got, "not a failure") || !strings.Contains(got, c.want) || p.Processes() != 0 {
			t.Errorf("%d processes, error %q, want %q", p.Processes(), got, c.want)
		}
		p.Close()
	}
}

func TestCloseEndsRuns(t *testing.T) {
	t.Parallel()
	p := newPool(t)
	_, err := p.Run(t.Context(), Run{Module: named("allow"), Serve: func(context.Context, []byte) []byte { p.Close(); return nil }})
	if later := p.Warm(t.Context(), named("allow")); !errors.Is(err, ErrClosed) || !errors.Is(later, ErrClosed) {
		t.Errorf("errors %v and %v", err, later)
	}
}

// Callers of more plugins than processes, some of which give up, neither deadlock nor get the output of another run.
func TestManyCallers(t *testing.T) {
	t.Parallel()
	p := New(Config{Cores: 2})
	defer p.Close()
	var callers sync.WaitGroup
	for caller := range 24 {
		callers.Go(func() {
			random := rand.New(rand.NewPCG(1, uint64(caller)))
			for i := range 6 {
				plugin, input := random.IntN(MaxProcesses+3), fmt.Sprint(caller, " ", i)
				ctx, cancel := context.WithCancel(t.Context())
				if random.IntN(4) == 0 {
					time.AfterFunc(time.Duration(random.IntN(5000))*time.Microsecond, cancel)
				}
				result, err := p.Run(ctx, Run{Module: module(fmt.Sprint(plugin%3), fmt.Sprint(plugin), wasm.Module("echo")), Input: []byte(input)})
				if !errors.Is(err, context.Canceled) && (err != nil || string(result.Output) != input+"\n") || p.Processes() > MaxProcesses {
					t.Errorf("input %q: output %q, error %v, %d processes", input, result.Output, err, p.Processes())
				}
				cancel()
			}
		})
	}
	callers.Wait()
}
