//go:build e2e

package deploy_test

import (
	"archive/zip"
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

const library = "example.org/lib"

func TestLicensesOfAProgram(t *testing.T) {
	t.Parallel()
	folder, out, err := collect(t, "LICENSE", "NOTICE.txt", "inner/COPYING", "testdata/LICENSE", "license.sh")
	if err != nil {
		t.Fatalf("licenses.sh: %v\n%s", err, out)
	}

	for file, want := range map[string]bool{
		"README.md": true, "modules.txt": true, "go/LICENSE": true, "bip39/LICENSE": true,
		library + "/LICENSE": true, library + "/NOTICE.txt": true, library + "/inner/COPYING": true,
		library + "/testdata/LICENSE": false, library + "/license.sh": false,
	} {
		if _, err := os.Stat(filepath.Join(folder, file)); (err == nil) != want {
			t.Errorf("licenses.sh wrote %s: %t, want %t", file, err == nil, want)
		}
	}
}

func TestModuleWithoutALicenseFails(t *testing.T) {
	t.Parallel()
	_, out, err := collect(t, "NOTICE", "inner/LICENSE")
	if want := library + " has no licence file"; err == nil || !strings.Contains(out, want) {
		t.Errorf("licenses.sh returned %v and printed %q, want a failure with %q", err, out, want)
	}
}

// collect builds a program that links a module with these files, and runs licenses.sh on it.
func collect(t *testing.T, files ...string) (folder, output string, err error) {
	t.Helper()
	dir := t.TempDir()
	err = os.CopyFS(dir, fstest.MapFS{
		"proxy/" + library + "/@v/v1.0.0.info": {Data: []byte(`{"Version":"v1.0.0"}`)},
		"proxy/" + library + "/@v/v1.0.0.mod":  {Data: []byte("module " + library + "\n")},
		"proxy/" + library + "/@v/v1.0.0.zip":  {Data: moduleZip(t, files)},

		"app/go.mod":  {Data: []byte("module app\nrequire " + library + " v1.0.0\n")},
		"app/main.go": {Data: []byte("package main\nimport _ \"" + library + "\"\nfunc main() {}\n")},
	})
	if err != nil {
		t.Fatal(err)
	}

	run := func(program string, args ...string) (string, error) {
		c := exec.CommandContext(t.Context(), program, args...)
		c.Dir = dir + "/app"
		c.Env = append(os.Environ(), "GOPROXY=file://"+dir+"/proxy", "GOMODCACHE="+dir+"/modules", "GOSUMDB=off",
			"GOFLAGS=-modcacherw")
		out, err := c.CombinedOutput()

		return string(out), err
	}

	if out, err := run("go", "build", "-mod=mod", "-buildvcs=false", "."); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}

	script, err := filepath.Abs("licenses.sh")
	if err != nil {
		t.Fatal(err)
	}

	folder = dir + "/licenses"
	output, err = run(script, "app", folder)

	return folder, output, err
}

func moduleZip(t *testing.T, files []string) []byte {
	t.Helper()
	var b bytes.Buffer
	archive := zip.NewWriter(&b)
	for _, name := range append(files, "lib.go") {
		w, err := archive.Create(library + "@v1.0.0/" + name)
		if err != nil {
			t.Fatal(err)
		}

		if _, err := w.Write([]byte("package lib\n")); err != nil {
			t.Fatal(err)
		}
	}

	if err := archive.Close(); err != nil {
		t.Fatal(err)
	}

	return b.Bytes()
}
