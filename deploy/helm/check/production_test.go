package check

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"helm.sh/helm/v4/pkg/chart/common"
	apps "k8s.io/api/apps/v1"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
)

func valuesIn(t *testing.T, name string) map[string]any {
	t.Helper()
	values, err := common.ReadValuesFile("testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return values
}

// find returns the object of a type and a name.
func find[T interface{ GetName() string }](t *testing.T, objects []string, name string) (none T) {
	t.Helper()
	for _, object := range objects {
		if found, ok := read(t, object).(T); ok && found.GetName() == name {
			return found
		}
	}
	t.Fatalf("the chart has no %T named %s", none, name)
	return none
}

func equal[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s: got %+v, want %+v", what, got, want)
	}
}

func TestProductionChecklist(t *testing.T) {
	objects := render(t, valuesIn(t, "production.yaml"))
	nodes := find[*apps.StatefulSet](t, objects, "weir").Spec
	pod := nodes.Template.Spec

	account := find[*core.ServiceAccount](t, objects, pod.ServiceAccountName)
	equal(t, "annotations of the account", len(account.Annotations), 1)
	equal(t, "policy for zones", pod.TopologySpreadConstraints[0].WhenUnsatisfiable, core.DoNotSchedule)
	equal(t, "selector for zones", pod.TopologySpreadConstraints[0].LabelSelector, nodes.Selector)

	var mounted []string
	for _, mount := range pod.Containers[0].VolumeMounts {
		if slices.ContainsFunc(pod.Volumes, func(v core.Volume) bool { return v.Name == mount.Name }) {
			mounted = append(mounted, mount.MountPath)
		}
	}
	equal(t, "mounted volumes", mounted, []string{"/keys", "/backups", "/wrap"})

	for name, value := range map[string]string{"WEIR_BACKUP_TO": "/backups", "AWS_REGION": "eu-west-1"} {
		equal(t, name+" is set", slices.Contains(pod.Containers[0].Env, core.EnvVar{Name: name, Value: value}), true)
	}
}

func TestRestoreFillsTheVolumeOfTheFirstNode(t *testing.T) {
	values := valuesIn(t, "production.yaml")
	values["restore"] = map[string]any{"from": "/backups", "args": []any{"--at=2h"}}
	values["settings"] = map[string]any{"files": "s3://weir/new", "s3-iam-role": true}
	objects := render(t, values)
	nodes := find[*apps.StatefulSet](t, objects, "weir").Spec
	job := find[*batch.Job](t, objects, "weir-restore").Spec.Template.Spec
	claim := find[*core.PersistentVolumeClaim](t, objects, "data-weir-0")

	equal(t, "running nodes", *nodes.Replicas, 0)
	equal(t, "claim", claim.Spec, nodes.VolumeClaimTemplates[0].Spec)
	equal(t, "policy of the claim", claim.Annotations["helm.sh/resource-policy"], "keep")
	equal(t, "claim of the job", job.Volumes[0].PersistentVolumeClaim.ClaimName, claim.Name)
	equal(t, "user of the job", job.SecurityContext, nodes.Template.Spec.SecurityContext)
	equal(t, "command of the job", strings.Join(job.Containers[0].Args, " "),
		"backup restore /backups --data=/data --node-id=weir-0 --files=s3://weir/new --s3-iam-role=true --at=2h")
}

func TestUpgradeWithReusedValues(t *testing.T) {
	for _, values := range []map[string]any{nil, valuesIn(t, "production.yaml")} {
		objects := renderOver(t, valuesIn(t, "values-0.12.0.yaml"), values)
		equal(t, "objects with the released defaults", objects, render(t, values))

		// Kubernetes lets an upgrade change only these two of the fields that the chart sets.
		nodes := find[*apps.StatefulSet](t, objects, "weir").Spec
		nodes.Replicas = nil
		nodes.Template = core.PodTemplateSpec{}
		equal(t, "immutable fields", nodes, read(t, releasedFields).(*apps.StatefulSet).Spec)
	}
}

const releasedFields = `
kind: StatefulSet
spec:
  serviceName: weir-nodes
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: weir, app.kubernetes.io/instance: weir}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 20Gi}}}
`

// A node is ready only with a majority, so the nodes must start and find each other before they are ready.
func TestNodesDoNotWaitForReadiness(t *testing.T) {
	objects := render(t, nil)
	nodes := find[*apps.StatefulSet](t, objects, "weir").Spec
	names := find[*core.Service](t, objects, nodes.ServiceName).Spec

	equal(t, "pod management", nodes.PodManagementPolicy, apps.ParallelPodManagement)
	equal(t, "names of pods that are not ready", names.PublishNotReadyAddresses, true)
	equal(t, "liveness probe", nodes.Template.Spec.Containers[0].LivenessProbe.HTTPGet.Path, "/livez")
}
