//go:build e2e

package browser_test

import (
	"bufio"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// python is the program that sees the packages of the system.
const python = "/usr/bin/python3"

// startExample starts the script of an application in docs/examples. It returns the URL that the script prints, and the folder of
// its temporary files. The test ends the script like Ctrl-C.
func startExample(t *testing.T, cmd *exec.Cmd) (url, temp string) {
	t.Helper()
	temp = t.TempDir()
	var problems strings.Builder
	cmd.Env = append(os.Environ(), "WEIR_BINARY="+binary, "PYTHON="+python, "TMPDIR="+temp)
	cmd.Stderr, cmd.SysProcAttr = &problems, &syscall.SysProcAttr{Setpgid: true}
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) // it may have failed
		_ = cmd.Wait()                                     // a shell reports the signal
		if left, _ := os.ReadDir(temp); problems.Len() > 0 || len(left) > 0 {
			t.Errorf("the example left the files %v, and reported:\n%s", left, problems.String())
		}
	})
	address := regexp.MustCompile(`Open (http://[\d.:]+)`)
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if m := address.FindStringSubmatch(lines.Text()); m != nil {
			return m[1], temp
		}
	}
	t.Fatal("the example ended before it was ready")
	return "", ""
}

// follow clicks a link or submits a form, and waits for the next page.
func (p *page) follow(name string) {
	p.t.Helper()
	eval[bool](p, "window.replaced = true")
	p.click(name)
	p.wait(`!window.replaced && document.readyState === "complete"`)
}

// choose selects the option with a text in the list with a name.
func (p *page) choose(name, text string) {
	p.t.Helper()
	eval[bool](p, `[...document.querySelectorAll("select[name=" + $1 + "] option")].find((o) => o.text === $2 && o.parentNode.checkVisibility()).selected = true`, name, text)
}

// expect waits until the elements that match a selector have exactly these texts.
func (p *page) expect(selector string, want ...string) {
	p.t.Helper()
	var got []string
	if !eventually(func() bool {
		var err error
		got, err = evaluate[[]string](p, "[...document.querySelectorAll($1)].map((e) => e.innerText)", selector)
		return err == nil && slices.Equal(got, want)
	}) {
		p.t.Fatalf("%s: got %q, want %q", selector, got, want)
	}
}
