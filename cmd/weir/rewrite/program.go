package rewrite

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"sync"
	"time"

	"github.com/weir-store/weir/cmd/weir/child"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
)

// maxOutput is the size at which the output of one run ends the program.
const maxOutput = 2 * op.MaxLimit * canon.MaxContent

// program is the transform of --exec. It runs once for each page, since most programs write nothing to a pipe before
// their input ends.
type program struct {
	command string
	stderr  io.Writer

	mu sync.Mutex // lets one process run at a time, and guards works
	// works reports that a run has had the exit status 0.
	works bool
}

func (p *program) check([]objects.Object) error { return nil }

func (p *program) apply(ctx context.Context, page []objects.Object) ([]result, error) {
	if len(page) == 0 {
		return nil, nil
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	return p.applyInParts(ctx, page)
}

// applyInParts halves the input of a run that fails, until it has found the objects that cause this.
func (p *program) applyInParts(ctx context.Context, page []objects.Object) ([]result, error) {
	results, skip := p.run(ctx, page)
	if err := ctx.Err(); err != nil || skip == nil {
		return results, err
	}

	if !p.works {
		_, broken := p.run(ctx, nil)
		if !p.works {
			const format = "--exec: %s; it also fails without input, so check the command"
			return nil, cmp.Or(ctx.Err(), fmt.Errorf(format, output.Clean(broken.detail)))
		}
	}

	if len(page) == 1 {
		return []result{{skip: skip}}, nil
	}

	first, err := p.applyInParts(ctx, page[:len(page)/2])
	if err != nil {
		return nil, err
	}
	second, err := p.applyInParts(ctx, page[len(page)/2:])

	return append(first, second...), err
}

// run runs the program once. It returns a result for each object, or else the reason why it cannot.
func (p *program) run(ctx context.Context, page []objects.Object) (results []result, _ *reason) {
	var stdin bytes.Buffer
	for _, o := range page {
		stdin.Write(o.Data)
		stdin.WriteByte('\n')
	}

	var stdout, stderr limitedBuffer
	c := exec.CommandContext(ctx, "/bin/sh", "-c", p.command)
	c.Stdin = &stdin
	c.Stdout = &stdout
	c.Stderr = &stderr
	c.SysProcAttr = child.Attributes()
	c.WaitDelay = time.Second // a process that the shell has started can keep the pipes open

	if err := c.Run(); err != nil {
		lines := strings.Split(strings.TrimSpace(string(stderr.content)), "\n")
		detail := fmt.Sprintf("the program has failed (%v): %.300s", err, lines[len(lines)-1])
		return nil, &reason{causeFailed, strings.TrimSuffix(detail, ": ")}
	}
	p.works = true

	for values := json.NewDecoder(bytes.NewReader(stdout.content)); ; {
		var data json.RawMessage
		if err := values.Decode(&data); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, &reason{causeInvalidResult, "the output of the program is not JSON: " + err.Error()}
		}
		results = append(results, result{data: data})
	}

	if len(results) != len(page) {
		const format = "the program has printed %d results; print one for each line, also if it is unchanged"
		return nil, &reason{causeNotOneObject, fmt.Sprintf(format, len(results))}
	}

	_, _ = p.stderr.Write(stderr.content) // these messages are optional

	return results, nil
}

// limitedBuffer keeps up to maxOutput bytes.
type limitedBuffer struct{ content []byte }

// Write implements io.Writer.
func (b *limitedBuffer) Write(p []byte) (int, error) {
	if len(b.content)+len(p) > maxOutput {
		return 0, errors.New("its output is too large")
	}

	b.content = append(b.content, p...)

	return len(p), nil
}
