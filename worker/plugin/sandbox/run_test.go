package sandbox

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/weir-store/weir/worker/plugin/frame"
)

// FuzzFrames gives a run the output of a process that a module has taken over.
func FuzzFrames(f *testing.F) {
	seed := func(kind frame.Kind, data string, times int) {
		var out bytes.Buffer
		for range times {
			if err := frame.Write(&out, frame.Frame{Kind: kind, Data: []byte(data)}); err != nil {
				f.Fatal(err)
			}
		}
		f.Add(out.Bytes(), true)
		f.Add(out.Bytes(), false)
	}
	seed(frame.Done, "{}", 2)
	seed(frame.Ready, "", 1)
	seed(frame.Request, "a", MaxRequests+1)
	seed(frame.Log, strings.Repeat("a", MaxLog-1), 2)
	seed(frame.Sleep, "\xff\xff\xff\xff\xff\xff\xff\xff\x7f", 1)
	seed(frame.Failed, `{"Reason":"private text"}`, 1)
	seed(frame.Failed, `{"Reason":"trap","Detail":"\n`+strings.Repeat("a", 1000)+`"}`, 1)
	f.Fuzz(func(t *testing.T, output []byte, isAfter bool) {
		c := &process{cores: &New(Config{}).cores, clockFactor: patient, task: task{pause: func(bool) {}}, in: make(chan frame.Frame), out: make(chan frame.Frame, 1000)}
		c.ctx, c.kill = context.WithCancel(t.Context())
		go func() { c.read(bytes.NewReader(output)); close(c.in) }()
		r, requests := &Run{}, make(chan bool, len(output))
		if isAfter {
			r.Serve = func(context.Context, []byte) []byte { requests <- true; return nil }
		}
		result, err := c.run(t.Context(), r, 100*time.Millisecond)
		c.settle()
		if len(requests) > MaxRequests || len(result.Log) > MaxLog || len(result.Output) > MaxOutput {
			t.Errorf("%d requests, %d bytes of log, %d of output", len(requests), len(result.Log), len(result.Output))
		}
		if failure, ok := errors.AsType[*Failure](err); err != nil &&
			(!ok || causes[failure.Reason] == "" || utf8.RuneCountInString(failure.Detail) > 300 || strings.Contains(failure.Detail, "\n")) {
			t.Errorf("error %#v", err)
		}
	})
}
