//go:build e2e

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestManualAndCompletion(t *testing.T) {
	t.Parallel()
	p := newProgram(t)
	p.ok("help", "man", "man1")
	for _, page := range []string{"weir-config-check.1", "weir-sdk-typescript.1", "weir-db-history.1", "weir-obs-scaffold-k8s.1", "weir-dx-openapi-diff.1"} {
		if text, err := os.ReadFile(filepath.Join(p.home, "man1", page)); err != nil || !strings.Contains(string(text), "EXAMPLE") {
			t.Errorf("%s: %v", page, err)
		}
	}
	for line, want := range map[string]string{
		"obs scaffold": "k8s\t", "cluster maintain --mode": "read_only\n", "object list --output": "yaml\n", "docs show": "concepts\n",
	} {
		if out := p.ok(append(append([]string{"__complete"}, strings.Fields(line)...), "")...); !strings.Contains(out, want) {
			t.Errorf("%s: completion gives %s", line, out)
		}
	}
}

// TestSecretsOnTheCommandLine are refused, and not repeated where logs may keep them.
func TestSecretsOnTheCommandLine(t *testing.T) {
	t.Parallel()
	p := newProgram(t)
	for _, line := range []string{"login hunter2", "auth login --identifier ann@example.com --password hunter2", "key introspect --token=hunter2"} {
		if r := p.run("", strings.Fields(line)...); r.status != 2 || strings.Contains(r.out+r.err, "hunter2") {
			t.Errorf("weir %s: status %d\n%s%s", line, r.status, r.out, r.err)
		}
	}
}

// TestFiles writes what the program carries.
func TestFiles(t *testing.T) {
	t.Parallel()
	p := newProgram(t)
	for _, row := range []struct {
		args   string
		status int
		says   string
	}{
		{"obs dashboards export out", 0, "out/overview.json\n"},
		{"obs alerts export out", 0, "out/weir.rules.yml\n"},
		{"obs alerts export out", 2, "already exists"},
		{"obs alerts export out --force", 0, "out/weir.rules.yml\n"},
		{"obs scaffold systemd out", 0, "out/weir.service\nout/weir.conf\n"},
		{"obs scaffold helm chart", 0, "chart/templates/_pod.tpl\n"},
		{"obs scaffold k8s out", 0, "out/weir.yaml\n"},
		{"obs scaffold compose out", 0, "out/compose.yaml\n"},
		{"obs scaffold k8s pushed --image registry.example.org/weir:1.0", 0, "pushed/weir.yaml\n"},
		{"obs scaffold compose pushed --image registry.example.org/weir:1.0", 0, "pushed/compose.yaml\n"},
		{"obs scaffold compose other --image weir:1}", 2, "--image: is not an image name"},
		{"obs scaffold", 0, "compose"},
		{"config check --config out/weir.conf", 2, "--node-id: is missing"},
		{"sdk openapi", 0, `"openapi"`},
		{"dx openapi diff out/overview.json", 2, "out/overview.json: not an OpenAPI document"},
		{"dx openapi lint nowhere", 2, "no such file"},
		{"dx openapi diff", 2, "too few"},
		{"dx ci --against old.json", 0, "weir dx openapi diff old.json\n"},
		{"dx changelog", 2, "git repository"},
		{"help object nothing", 2, `weir object has no command "nothing"`},
		{"help object get", 0, "weir object get ID"},
		{"completion nothing", 2, `has no command "nothing"`},
		{"obs down --dir out", 2, "has no files of weir obs up"},
	} {
		r := p.run("", strings.Fields(row.args)...)
		if r.status != row.status || !strings.Contains(r.out+r.err, row.says) {
			t.Errorf("weir %s: status %d, want %d and %q\n%s%s", row.args, r.status, row.status, row.says, r.out, r.err)
		}
	}
	for _, name := range []string{"weir.yaml", "compose.yaml"} {
		text, err := os.ReadFile(filepath.Join(p.home, "pushed", name))
		if err != nil || !strings.Contains(string(text), "registry.example.org/weir:1.0") || strings.Contains(string(text), "weir:dev") {
			t.Errorf("%s does not name the image: %v", name, err)
		}
	}
	document := p.ok("sdk", "openapi")
	if r := p.run(document, "dx", "openapi", "diff", "-"); r.status != 0 || r.out != "" {
		t.Errorf("a document and itself: status %d\n%s%s", r.status, r.out, r.err)
	}
	if r := p.run(strings.ReplaceAll(document, `"/v1/objects"`, `"/v1/things"`), "dx", "openapi", "diff", "-"); r.status != 1 || !strings.Contains(r.out, "gone: POST /v1/things\n") {
		t.Errorf("a route that is gone: status %d\n%s%s", r.status, r.out, r.err)
	}
}

// TestMonitoringWithoutDocker has all files written, and hears how to use them.
func TestMonitoringWithoutDocker(t *testing.T) {
	t.Parallel()
	p := newProgram(t, "PATH=")
	r := p.run("", "obs", "up", "--dir", "obs", "--metrics", "127.0.0.1:1,https://127.0.0.1:2")
	for _, want := range []string{
		"http://127.0.0.1:1/metrics is unreachable", "prometheus --config.file=" + p.home + "/obs/prometheus.yml",
		"GF_PATHS_PROVISIONING=" + p.home + "/obs/grafana", "docker compose and docker-compose are not installed",
	} {
		if r.status != 1 || !strings.Contains(r.err, want) {
			t.Errorf("status %d, want 1 and %q\n%s", r.status, want, r.err)
		}
	}
	for name, want := range map[string]string{
		"targets.json": `"127.0.0.1:2"`, "prometheus.yml": "files: [targets.json]", "weir.rules.yml": "WeirWithoutLeader",
		"compose.yaml": "/obs/prometheus.yml", "dashboards/overview.json": "raft_role", "grafana/dashboards/weir.yaml": "/dashboards",
		"grafana/datasources/weir.yaml": "PROMETHEUS_URL",
	} {
		if text, err := os.ReadFile(filepath.Join(p.home, "obs", name)); err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%s has no %s: %v", name, want, err)
		}
	}
}
