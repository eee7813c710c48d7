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
	// tb is the test that ends the project.
	tb          testing.TB
	dir, binary string
	env         []string
}

func newProject(tb testing.TB, nodes int) *project {
	tb.Helper()
	const express = "/usr/share/nodejs/express"
	if _, err := os.Stat(express); err != nil {
		skip.Missing(tb, "Express", err)
	}
	skip.Without(tb, "node")
	skip.Without(tb, "tsc")
	p := &project{tb: tb, dir: tb.TempDir()}
	binary, err := built.Weir(tb.TempDir())
	check(tb, err)
	p.binary = binary
	settings := []string{"WEIR_DEV_EXPOSE_TOKENS=true", "WEIR_TRUSTED_PROXIES=127.0.0.1"}
	p.Processes, err = nemesis.Launch(tb.Context(), nemesis.Options{Binary: binary, Dir: tb.TempDir(), Nodes: nodes, Env: settings})
	check(tb, err)
	tb.Cleanup(func() { check(tb, p.Close()) })
	// The adapters must not use the token in the environment.
	p.env = append(os.Environ(), "WEIR_SERVER="+strings.Join(p.Nodes(), ","), "WEIR_TOKEN="+p.Root, "GOWORK=off", "NODE_PATH="+filepath.Dir(express))
	p.run(tb, binary, "sdk", "python", "--dir", ".")
	p.run(tb, binary, "sdk", "typescript", "--package", "--dir", "node_modules/weir")
	check(tb, os.Symlink(express, filepath.Join(p.dir, "node_modules", "express")))
	check(tb, os.CopyFS(p.dir, os.DirFS("testdata")))
	p.write(tb, "host.key", "\uFEFF"+p.Host+"\r\n") // as Notepad saves it
	return p
}

func check(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

func (p *project) write(tb testing.TB, name, content string) {
	tb.Helper()
	check(tb, os.WriteFile(filepath.Join(p.dir, name), []byte(content), 0o600))
}

func (p *project) command(tb testing.TB, args ...string) *exec.Cmd {
	tb.Helper()
	c := exec.CommandContext(tb.Context(), args[0], args[1:]...)
	c.Dir, c.Env = p.dir, p.env
	return c
}

// run returns the output of a program that must succeed.
func (p *project) run(tb testing.TB, args ...string) string {
	tb.Helper()
	out, err := p.command(tb, args...).CombinedOutput()
	if err != nil {
		tb.Fatalf("%s: %v\n%s", args[0], err, out)
	}
	return string(out)
}

// serve starts a program that prints its port, and returns its URL.
func (p *project) serve(tb testing.TB, args ...string) string {
	tb.Helper()
	var log bytes.Buffer
	c := p.command(tb, args...)
	c.Stderr = &log
	out, err := c.StdoutPipe()
	check(tb, err)
	check(tb, c.Start())
	tb.Cleanup(func() {
		err := c.Wait()
		if tb.Failed() { // the end of the test kills it
			tb.Logf("%q: %v\n%s", args, err, &log)
		}
	})
	port, err := bufio.NewReader(out).ReadString('\n')
	check(tb, err)
	return "http://127.0.0.1:" + strings.TrimSpace(port)
}

type headers map[string]string

type response struct {
	status int
	header http.Header
	body   string
}

// send makes a GET request, or with a body a POST request.
func send(tb testing.TB, url string, h headers, body string) response {
	tb.Helper()
	if body != "" {
		return sendWith(tb, loopback.Client, http.MethodPost, url, h, body)
	}
	return sendWith(tb, loopback.Client, http.MethodGet, url, h, "")
}

func sendWith(tb testing.TB, c *http.Client, method, url string, h headers, body string) response {
	tb.Helper()
	r, err := http.NewRequestWithContext(tb.Context(), method, url, strings.NewReader(body))
	check(tb, err)
	if body != "" {
		r.Header.Set("Content-Type", "application/json")
	}
	for name, value := range h {
		r.Header.Set(name, value)
	}
	got, err := c.Do(r)
	check(tb, err)
	content, err := io.ReadAll(got.Body)
	check(tb, err)
	check(tb, got.Body.Close())
	return response{got.StatusCode, got.Header, string(content)}
}
