// Package check renders the chart as Helm does, and holds what comes out to the
// types of Kubernetes and to the settings of a node.
package check

import (
	"bytes"
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/common/util"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/engine"
	apps "k8s.io/api/apps/v1"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	policy "k8s.io/api/policy/v1"
	"sigs.k8s.io/yaml"
)

var update = flag.Bool("update", false, "write deploy/kubernetes/weir.yaml")

const manifests = "../../kubernetes/weir.yaml"

// render returns the objects of the chart in the order of its files.
func render(t *testing.T, values map[string]any) []string {
	t.Helper()
	return renderOver(t, nil, values)
}

// renderOver replaces the defaults of the chart unless they are nil, as helm upgrade --reuse-values does.
func renderOver(t *testing.T, defaults, values map[string]any) []string {
	t.Helper()
	chart, err := loader.Load("../weir")
	if err != nil {
		t.Fatal(err)
	}
	if defaults != nil {
		chart.Values = defaults
	}

	release := common.ReleaseOptions{Name: "weir", Namespace: "default", Revision: 1, IsInstall: true}
	all, err := util.ToRenderValues(chart, values, release, common.DefaultCapabilities)
	if err != nil {
		t.Fatal(err)
	}
	files, err := engine.Render(chart, all)
	if err != nil {
		t.Fatal(err)
	}
	var names, objects []string
	for name := range files {
		if filepath.Ext(name) == ".yaml" && strings.TrimSpace(files[name]) != "" {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	for _, name := range names {
		for object := range strings.SplitSeq(files[name], "\n---\n") {
			objects = append(objects, strings.TrimSpace(object)+"\n")
		}
	}
	return objects
}

// read holds an object to its type: a field that the type has not is an error.
func read(t *testing.T, object string) any {
	t.Helper()
	var kind struct{ Kind string }
	if err := yaml.Unmarshal([]byte(object), &kind); err != nil {
		t.Fatalf("%v in\n%s", err, object)
	}
	as := map[string]any{
		"Service": &core.Service{}, "StatefulSet": &apps.StatefulSet{}, "Job": &batch.Job{},
		"PodDisruptionBudget": &policy.PodDisruptionBudget{},
		"ServiceAccount":      &core.ServiceAccount{}, "PersistentVolumeClaim": &core.PersistentVolumeClaim{},
	}[kind.Kind]
	if as == nil {
		t.Fatalf("nothing is known of kind %q", kind.Kind)
	}
	if err := yaml.UnmarshalStrict([]byte(object), as); err != nil {
		t.Errorf("%v in\n%s", err, object)
	}
	return as
}

// settings are the variables that a node knows.
func settings(t *testing.T) []string {
	t.Helper()
	sample, err := os.ReadFile("../../weir.conf.sample")
	if err != nil {
		t.Fatal(err)
	}
	known := []string{"WEIR_ROOT_KEY", "WEIR_HOST_KEY", "GOMEMLIMIT"}
	for _, line := range regexp.MustCompile(`(?m)^#([a-z-]+) = `).FindAllSubmatch(sample, -1) {
		known = append(known, "WEIR_"+strings.ToUpper(strings.ReplaceAll(string(line[1]), "-", "_")))
	}
	return known
}

// limit returns values with a memory limit.
func limit(memory any) map[string]any {
	return map[string]any{"resources": map[string]any{"limits": map[string]any{"memory": memory}}}
}

func TestChart(t *testing.T) {
	known := settings(t)
	for _, row := range []struct {
		name   string
		values map[string]any
		env    map[string]string
	}{
		{"as it comes", nil, map[string]string{"WEIR_JOIN": "weir-0.weir-nodes:8422,weir-1.weir-nodes:8422,weir-2.weir-nodes:8422", "WEIR_BOOTSTRAP_EXPECT": "3", "WEIR_ALLOW_PLAIN_HTTP": "true", "WEIR_ADVERTISE": "$(WEIR_NODE_ID).weir-nodes", "GOMEMLIMIT": "1431655765"}},
		{"memory in bytes", limit(3e9), map[string]string{"GOMEMLIMIT": "2000000000"}},
		{"memory in megabytes", limit("1500M"), map[string]string{"GOMEMLIMIT": "1000000000"}},
		{"memory with a fraction", limit("1.5Gi"), map[string]string{"GOMEMLIMIT": "1073741824"}},
		{"no limit of memory", limit(nil), map[string]string{"GOMEMLIMIT": ""}},
		{"federation", map[string]any{"federation": map[string]any{
			"advertise": "weir.example.org", "service": map[string]any{"annotations": map[string]any{"a": "b"}},
		}}, map[string]string{"WEIR_FEDERATION_LISTEN": "0.0.0.0:8423", "WEIR_FEDERATION_ADVERTISE": "weir.example.org"}},
		{"all that can be chosen", map[string]any{
			"replicas": 5, "tls": "weir-tls", "settings": map[string]any{"log-level": "warn", "log-entries": 5000},
			"storage": map[string]any{"class": "local"}, "podAnnotations": map[string]any{"a": "b"},
			"nodeSelector": map[string]any{"disk": "fast"}, "tolerations": []any{map[string]any{"key": "store", "operator": "Exists"}},
		}, map[string]string{"WEIR_BOOTSTRAP_EXPECT": "5", "WEIR_TLS_CERT": "/tls/tls.crt", "WEIR_LOG_LEVEL": "warn", "WEIR_LOG_ENTRIES": "5000"}},
	} {
		t.Run(row.name, func(t *testing.T) {
			var nodes *apps.StatefulSet
			for _, object := range render(t, row.values) {
				if set, ok := read(t, object).(*apps.StatefulSet); ok {
					nodes = set
				}
			}
			if nodes == nil {
				t.Fatal("there are no nodes")
			}
			got := map[string]string{}
			for _, v := range nodes.Spec.Template.Spec.Containers[0].Env {
				got[v.Name] = v.Value
				if !slices.Contains(known, v.Name) {
					t.Errorf("a node has no setting %s", v.Name)
				}
			}
			for name, want := range row.env {
				if got[name] != want {
					t.Errorf("%s is %q, want %q", name, got[name], want)
				}
			}
		})
	}
}

// The manifests for those who have no Helm are the chart as it comes.
func TestManifests(t *testing.T) {
	want := []byte("# Three nodes. Make the secret first: kubectl create secret generic weir-keys --from-literal=cluster-key=\"$(head -c 32 /dev/urandom | base64)\"\n" +
		"# The nodes pull the image from your registry: weir obs scaffold k8s --image writes its name into these manifests.\n" +
		"# For backups, a service account, a restore and scaling down, see weir docs show operating/kubernetes.\n" +
		"# Generated from deploy/helm/weir: go -C deploy/helm/check test -update\n" + strings.Join(render(t, nil), "---\n"))
	if *update {
		if err := os.WriteFile(manifests, want, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(manifests); err != nil || !bytes.Equal(got, want) {
		t.Errorf("%s is not what the chart gives (%v); write it again with: go test -update", manifests, err)
	}
}
