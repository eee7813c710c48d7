//go:build e2e

package main

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/built"
)

// program is weir with an environment of its own.
type program struct {
	t    *testing.T
	home string
	env  []string
}

func newProgram(t *testing.T, env ...string) *program {
	return &program{t, t.TempDir(), env}
}

func (p *program) command(stdin string, args ...string) *exec.Cmd {
	p.t.Helper()
	binary, err := os.Executable()
	if err != nil {
		p.t.Fatal(err)
	}
	c := exec.CommandContext(p.t.Context(), binary, args...)
	c.Env = append([]string{asProgram + "=1", "PATH=" + os.Getenv("PATH"), "TMPDIR=" + p.home, "HOME=" + p.home, "XDG_CONFIG_HOME=" + p.home, built.AnyFreeShare}, p.env...)
	c.Dir, c.Stdin = p.home, strings.NewReader(stdin)
	return c
}

func (p *program) run(stdin string, args ...string) result {
	p.t.Helper()
	c := p.command(stdin, args...)
	var out, errs bytes.Buffer
	c.Stdout, c.Stderr = &out, &errs
	err := c.Run()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		p.t.Fatal(err)
	}
	return result{out.String(), errs.String(), c.ProcessState.ExitCode()}
}

// ok runs a command line that is to succeed, and gives what it prints.
func (p *program) ok(args ...string) string {
	p.t.Helper()
	r := p.run("", args...)
	if r.status != 0 {
		p.t.Fatalf("weir %s: status %d\n%s%s", strings.Join(args, " "), r.status, r.out, r.err)
	}
	return r.out
}
