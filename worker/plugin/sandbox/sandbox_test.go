package sandbox

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/weir-store/weir/tests/wasm"
	"github.com/weir-store/weir/worker/plugin/host"
)

func TestMain(m *testing.M) {
	switch os.Args[len(os.Args)-1] {
	case host.Command:
		os.Exit(host.Main())
	case "exit":
		os.Exit(3)
	case "node":
		runNode()
	}
	m.Run()
}

// runNode prints the ID of a paused child, and waits to be killed.
func runNode() {
	p := New(Config{})
	if err := p.Warm(context.Background(), named("allow")); err != nil {
		panic(err)
	}
	fmt.Println(p.slots[0].process.pid)
	select {}
}

// patient is a clock factor with which no result depends on the load of the machine.
const patient = 1 << 30

func newPool(tb testing.TB) *Pool {
	tb.Helper()
	p := New(Config{Cores: 1})
	p.limits.clockFactor = patient
	tb.Cleanup(p.Close)
	return p
}

// pidOf returns the process of a plugin once it is idle; 0 if it has ended.
func pidOf(t *testing.T, p *Pool, m Module, purpose purpose) int {
	t.Helper()
	s, err := p.acquire(t.Context(), &claim{key: key{m.Tenant, m.Plugin, purpose}, digest: m.Digest, granted: make(chan *slot, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer p.release(s)
	if s.process == nil {
		return 0
	}
	return s.process.pid
}

func module(tenant, plugin string, code []byte) Module {
	return Module{Tenant: tenant, Plugin: plugin, Digest: "1", Load: func(context.Context) ([]byte, error) { return code, nil }}
}

func named(name string) Module { return module(name, name, wasm.Module(name)) }

// reason returns the reason of a Failure, "" for nil, and the text of other errors.
func reason(err error) string {
	if f, ok := errors.AsType[*Failure](err); ok {
		return f.Reason
	}
	if err != nil {
		return "not a failure: " + err.Error()
	}
	return ""
}

func mustAllow(t *testing.T, p *Pool, m Module) {
	t.Helper()
	if result, err := p.Run(t.Context(), Run{Module: m}); err != nil || string(result.Output) != "{}" {
		t.Errorf("%s: output %q, error %v", m.Plugin, result.Output, err)
	}
}

func silent(context.Context, []byte) []byte { return nil }

func TestBeforeHook(t *testing.T) {
	t.Parallel()
	large := strings.Repeat("x", MaxOutput)
	for name, c := range map[string]struct {
		module              []byte
		input, want, reason string
	}{
		"allow":                   {module: wasm.Module("allow"), want: "{}"},
		"refuse":                  {module: wasm.Module("refuse"), want: `{"refuse":[{"index":0,"reason":"refused by the test"}]}`},
		"input ends after a line": {module: wasm.Module("echo"), input: `{"a":1}`, want: "{\"a\":1}\n"},
		"large unread input":      {module: wasm.Module("allow"), input: large + large, want: "{}"},
		"largest output":          {module: wasm.Printing(large), want: large},
		"one byte more":           {module: wasm.Printing(large + "x"), reason: "output"},
		"both outputs count":      {module: wasm.Module("leak"), input: large[:MaxOutput/2], reason: "output"},
		"new instance":            {module: wasm.Module("fresh")},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPool(t)
			for range 3 {
				result, err := p.Run(t.Context(), Run{Module: module("a", "a", c.module), Input: []byte(c.input)})
				if reason(err) != c.reason || string(result.Output) != c.want {
					t.Fatalf("output %.80q, error %v; want %.80q, %q", result.Output, err, c.want, c.reason)
				}
			}
		})
	}
}

func TestBeforeHookLeavesNoText(t *testing.T) {
	t.Parallel()
	p := newPool(t)
	for name, want := range map[string]*Failure{
		"leak":           {Reason: "exit", ExitStatus: 1},
		"table":          {Reason: "trap"},
		"unknown-import": {Reason: "invalid-module"},
	} {
		result, err := p.Run(t.Context(), Run{Module: named(name), Input: []byte("private")})
		if diff := cmp.Diff(error(want), err); diff != "" || result.Log != nil || result.Output != nil {
			t.Errorf("%s: result %+v\n%s", name, result, diff)
		}
	}
	result, err := p.Run(t.Context(), Run{Module: named("leak"), Input: []byte("own"), Debug: true})
	if string(result.Log) != "own\n" || err == nil || err.Error() != "the plugin exited with an error: status 1" {
		t.Errorf("with Debug: log %q, error %v", result.Log, err)
	}
}

func TestAfterHook(t *testing.T) {
	t.Parallel()
	hundred := slices.Repeat([]string{"a"}, MaxRequests)
	long := strings.Repeat("x", 2*MaxLog)
	for name, c := range map[string]struct {
		module             []byte
		input, log, reason string
		requests           []string
	}{
		"lines":          {module: wasm.Printing("a\r\n\n \r\nb\nc"), requests: []string{"a", "b", "c"}},
		"most requests":  {module: wasm.Printing(strings.Repeat("a\n", MaxRequests)), requests: hundred},
		"one more":       {module: wasm.Printing(strings.Repeat("a\n", MaxRequests+1)), requests: hundred, reason: "requests"},
		"one more, last": {module: wasm.Printing(strings.Repeat("a\n", MaxRequests) + "a"), requests: hundred, reason: "requests"},
		"replies":        {module: wasm.Module("leak"), input: "abc", requests: []string{"abc", "bc", "c"}, log: "abc\nbc\nc\n\n", reason: "exit"},
		"long log":       {module: wasm.Module("leak"), input: long, requests: []string{long}, log: long[:MaxLog], reason: "exit"},
		"endless line":   {module: wasm.Module("output"), reason: "output"},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPool(t)
			for range 2 {
				var requests []string
				result, err := p.Run(t.Context(), Run{Module: module("a", "a", c.module), Input: []byte(c.input), Serve: func(_ context.Context, request []byte) []byte {
					requests = append(requests, string(request))
					if len(request) > 3 {
						return nil
					}
					return request[1:]
				}})
				if reason(err) != c.reason || string(result.Log) != c.log || result.Output != nil || !slices.Equal(requests, c.requests) {
					t.Fatalf("requests %.20q, log %.40q, output %.40q, error %v", requests, result.Log, result.Output, err)
				}
			}
		})
	}
}

func TestCheck(t *testing.T) {
	t.Parallel()
	p := newPool(t)
	allow := wasm.Module("allow")
	for _, c := range []struct {
		module []byte
		want   string
	}{
		{allow, ""},
		{wasm.Module("start-loop"), ""},
		{nil, "not WebAssembly"},
		{[]byte("some text\n"), "not WebAssembly"},
		{allow[:len(allow)-1], "not valid WebAssembly"},
		{append(allow[:8:8], 1, 1, 9), "not valid WebAssembly"},
		{wasm.Module("unknown-import"), "unknown import env.system"},
		{wasm.Module("global-import"), "env"},
		{wasm.Module("wrong-signature"), "fd_write"},
		{wasm.Module("no-start"), "no function _start"},
		{wasm.Module("large-memory"), "too much memory: it begins with 4096 MiB"},
		{wasm.Module("large-table"), "100000000 entries"},
	} {
		err := p.Check(t.Context(), "a", c.module)
		if c.want == "" && err != nil || c.want != "" && (reason(err) != "invalid-module" || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("error %v, want %q", err, c.want)
		}
		if n := p.Processes(); n != 0 {
			t.Errorf("%d processes after a check", n)
		}
	}
}

// Each module fails for its own reason, while the plugin of another tenant keeps its process and succeeds.
func TestMisbehavingPlugins(t *testing.T) {
	t.Parallel()
	hang := func(context.Context, []byte) []byte { <-t.Context().Done(); return nil }
	for _, c := range []struct {
		name, reason string
		serve        func(context.Context, []byte) []byte
		survives     bool // the process
	}{
		{"loop", "timeout", nil, false},
		{"start-loop", "timeout", nil, false},
		{"recursion", "timeout", nil, false},
		{"sleep", "timeout", nil, true},
		{"sleep", "timeout", silent, true},
		{"allow", "timeout", hang, true},
		{"deep", "trap", nil, true},
		{"table", "trap", nil, true},
		{"memory", "memory", nil, true},
		{"output", "output", nil, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := newPool(t)
			p.limits.before, p.limits.after = time.Minute, time.Minute
			if c.reason == "timeout" {
				p.limits.before, p.limits.after = 100*time.Millisecond, 100*time.Millisecond
			}
			bad, badLoads := counted(named(c.name))
			good, goodLoads := counted(module("good", "good", wasm.Module("allow")))
			for range 2 {
				done := make(chan error)
				go func() { _, err := p.Run(t.Context(), Run{Module: bad, Serve: c.serve}); done <- err }()
				mustAllow(t, p, good)
				if err := <-done; reason(err) != c.reason {
					t.Errorf("error %v, want %s", err, c.reason)
				}
			}
			if badLoads.Load() != 1 || goodLoads.Load() != 1 {
				t.Errorf("%d and %d loads, want one each", badLoads.Load(), goodLoads.Load())
			}
			purpose := before
			if c.serve != nil {
				purpose = after
			}
			if pid := pidOf(t, p, bad, purpose); (pid != 0) != c.survives {
				t.Errorf("afterwards the process is %d", pid)
			}
		})
	}
}

func TestModuleSeesNothingOfTheMachine(t *testing.T) {
	t.Parallel()
	p := newPool(t)
	random := map[string]bool{}
	// The child has the working folder of the test, so the first path would exist.
	for _, path := range []string{"sandbox_test.go", ".", t.TempDir()} {
		start := time.Now().Truncate(time.Millisecond)
		result, err := p.Run(t.Context(), Run{Module: named("wasi"), Input: []byte(path)})
		if err != nil || len(result.Output) != 768 {
			t.Fatalf("%d bytes, error %v", len(result.Output), err)
		}
		out := result.Output
		if out[0] != 0 || slices.Max(out[256:]) != 0 {
			t.Errorf("%s: %d calls succeeded, with the results %q", path, out[0], out[256:])
		}
		if now := time.Unix(0, int64(binary.LittleEndian.Uint64(out[72:]))); now.Before(start) || now.Nanosecond()%1e6 != 0 {
			t.Errorf("the module reads the time %v after %v", now, start)
		}
		random[string(out[80:96])] = true
	}
	if len(random) != 3 {
		t.Error("runs get the same random numbers")
	}
}

// slowToCompile returns a module whose compilation takes much longer than the interval of the checks.
func slowToCompile() []byte {
	body := "\x00" + strings.Repeat("\x41\x00\x28\x02\x00\x1a", 100_000) + "\x0b"
	code := append(binary.AppendUvarint([]byte{1}, uint64(len(body))), body...)
	start := binary.AppendUvarint([]byte("\x00asm\x01\x00\x00\x00\x01\x04\x01\x60\x00\x00\x03\x02\x01\x00\x05\x03\x01\x00\x01\x0a"), uint64(len(code)))
	return append(start, code...)
}

func TestCompileLimit(t *testing.T) {
	t.Parallel()
	p := newPool(t)
	p.limits.compile = time.Nanosecond
	if err := p.Check(t.Context(), "a", slowToCompile()); reason(err) != "timeout" || !strings.Contains(err.Error(), "compilation took longer") {
		t.Errorf("error %v", err)
	}
}

func TestStartFunction(t *testing.T) {
	t.Parallel()
	// The start function sets a global, and _start traps unless it is set. The third function has a parameter.
	withStart := func(section string) []byte {
		return []byte("\x00asm\x01\x00\x00\x00\x01\x08\x02\x60\x00\x00\x60\x01\x7f\x00\x03\x04\x03\x00\x00\x01\x06\x06\x01\x7f\x01\x41\x00\x0b" +
			"\x07\x0a\x01\x06_start\x00\x01" + section +
			"\x0a\x15\x03\x06\x00\x41\x01\x24\x00\x0b\x09\x00\x23\x00\x45\x04\x40\x00\x0b\x0b\x02\x00\x0b")
	}
	p := newPool(t)
	for name, c := range map[string]struct{ section, reason string }{
		"runs first":       {"\x08\x01\x00", ""},
		"none":             {"", "trap"},
		"with a parameter": {"\x08\x01\x02", "invalid-module"},
		"unknown":          {"\x08\x01\x09", "invalid-module"},
		"twice":            {"\x08\x01\x00\x08\x01\x00", "invalid-module"},
	} {
		if _, err := p.Run(t.Context(), Run{Module: module("a", name, withStart(c.section)), Debug: true}); reason(err) != c.reason {
			t.Errorf("%s: error %v, want %q", name, err, c.reason)
		}
	}
}
