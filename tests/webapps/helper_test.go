//go:build e2e

package webapps_test

import (
	"bufio"
	"bytes"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/built"
	"github.com/weir-store/weir/tests/loopback"
	"github.com/weir-store/weir/tests/skip"
)

// project is the folder of an application, with the generated clients, and the cluster that it uses.
type project struct {
	*nemesis.Processes
	dir string
	env []string
}

func newProject(t *testing.T, nodes int) *project {
	t.Helper()
	const express = "/usr/share/nodejs/express"
	if _, err := os.Stat(express); err != nil {
		skip.Missing(t, "Express", err)
	}
	skip.Without(t, "node")
	skip.Without(t, "tsc")
	p := &project{dir: t.TempDir()}
	binary, err := built.Weir(t.TempDir())
	check(t, err)
	p.Processes, err = nemesis.Launch(t.Context(), nemesis.Options{Binary: binary, Dir: t.TempDir(), Nodes: nodes, Env: []string{"WEIR_DEV_EXPOSE_TOKENS=true"}})
	check(t, err)
	t.Cleanup(func() { check(t, p.Close()) })
	// The adapters must not use the token in the environment.
	p.env = append(os.Environ(), "WEIR_SERVER="+strings.Join(p.Nodes(), ","), "WEIR_TOKEN="+p.Root, "NODE_PATH="+filepath.Dir(express))
	p.run(t, binary, "sdk", "python", "--dir", ".")
	p.run(t, binary, "sdk", "typescript", "--package", "--dir", "node_modules/weir")
	check(t, os.Symlink(express, filepath.Join(p.dir, "node_modules", "express")))
	check(t, os.CopyFS(p.dir, os.DirFS("testdata")))
	p.write(t, "host.key", "\uFEFF"+p.Host+"\r\n") // as Notepad saves it
	return p
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (p *project) write(t *testing.T, name, content string) {
	t.Helper()
	check(t, os.WriteFile(filepath.Join(p.dir, name), []byte(content), 0o600))
}

func (p *project) command(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	c := exec.CommandContext(t.Context(), args[0], args[1:]...)
	c.Dir, c.Env = p.dir, p.env
	return c
}

// run returns the output of a program that must succeed.
func (p *project) run(t *testing.T, args ...string) string {
	t.Helper()
	out, err := p.command(t, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", args[0], err, out)
	}
	return string(out)
}

// serve starts a program that prints its port, and returns its URL.
func (p *project) serve(t *testing.T, args ...string) string {
	t.Helper()
	var log bytes.Buffer
	c := p.command(t, args...)
	c.Stderr = &log
	out, err := c.StdoutPipe()
	check(t, err)
	check(t, c.Start())
	t.Cleanup(func() {
		err := c.Wait()
		if t.Failed() { // the end of the test kills it
			t.Logf("%q: %v\n%s", args, err, &log)
		}
	})
	port, err := bufio.NewReader(out).ReadString('\n')
	check(t, err)
	return "http://127.0.0.1:" + strings.TrimSpace(port)
}

type headers map[string]string

type response struct {
	status int
	header http.Header
	body   string
}

// send makes a GET request, or with a body a POST request.
func send(t *testing.T, url string, h headers, body string) response {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, strings.NewReader(body))
	check(t, err)
	if body != "" {
		r.Method = http.MethodPost
		r.Header.Set("Content-Type", "application/json")
	}
	for name, value := range h {
		r.Header.Set(name, value)
	}
	got, err := loopback.Client.Do(r)
	check(t, err)
	content, err := io.ReadAll(got.Body)
	check(t, err)
	check(t, got.Body.Close())
	return response{got.StatusCode, got.Header, string(content)}
}
