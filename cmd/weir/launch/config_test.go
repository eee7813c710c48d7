package launch_test

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/launch"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/setting"
)

// wrong has a text that no setting may have, by what stands for its value in the
// documents. A path leads to something of the wrong kind.
var wrong = map[string]string{
	"": "perhaps", "NAME": "a\tb", "HOST": "a:1", "HOST:PORT": "a", "HOST[:PORT]": "8423", "HOST:PORT,...": "a:1,b", "N": "-1", "SIZE": "much", "SHARE": "2",
	"DURATION": "soon", "URL": "ftp://a", "ADDRESS": "nobody", "ORIGIN,...": "a", "NETWORK,...": "a", "CIDR,...": "10.0.0.0/40", "LEVEL": "loud",
	"FILE": "missing", "PATH": "missing", "DIR": "file", "KEY": "short", "TOKEN": "none", "PASSWORD": "of nobody", "DOMAIN": "a:1",
	"WRAPPER,...": "kms:a", "RECIPIENT": "age1", "PLACE": "s3://",
}

// right are settings that make a node.
var right = map[string]string{
	"node-id": "a", "data": "data", "bootstrap-expect": "1", "cluster-key-file": "cluster.key",
	"listen": "127.0.0.1:0", "cluster-listen": "127.0.0.1:0", "gossip-listen": "127.0.0.1:0",
}

// beside is what else is to be said where a setting has a meaning with others only,
// or none with some: those are empty.
var beside = map[string]map[string]string{
	"tls-cert":         {"tls-key": "missing"},
	"tls-key":          {"tls-cert": "missing"},
	"cluster-tls-cert": {"cluster-tls-key": "missing", "cluster-tls-ca": "missing"},
	"cluster-tls-key":  {"cluster-tls-cert": "missing", "cluster-tls-ca": "missing"},
	"cluster-tls-ca":   {"cluster-tls-cert": "missing", "cluster-tls-key": "missing"},
	"s3-endpoint":      {"files": "s3://bucket/prefix"},
	"cluster-key":      {"cluster-key-file": ""},
	"join-token":       {"cluster-key-file": "", "bootstrap-expect": ""},
	"join-token-file":  {"cluster-key-file": "", "bootstrap-expect": ""},
}

// flags gives settings as flags, but for one.
func flags(but string, settings ...map[string]string) (list []string) {
	all := map[string]string{}
	for _, s := range settings {
		maps.Copy(all, s)
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if all[name] != "" && name != but {
			list = append(list, "--"+name+"="+all[name])
		}
	}
	return list
}

// told runs a command with arguments and gives what it prints.
func told(t *testing.T, c *cobra.Command, args ...string) (string, error) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // a node that starts all the same ends at once
	var out bytes.Buffer
	c.SilenceErrors, c.SilenceUsage = true, true
	c.SetOut(&out)
	c.SetErr(&out)
	c.SetArgs(args)
	err := c.ExecuteContext(ctx)
	return out.String(), err
}

func config(t *testing.T, args ...string) (string, error) {
	t.Helper()
	format := output.Table
	return told(t, launch.Config(&format), args...)
}

// serve starts a node, which ends at once, and returns its log.
func serve(t *testing.T, args ...string) (string, error) {
	t.Helper()
	return told(t, launch.Serve(), append(args, "--shutdown-delay=0s", "--reserve-bytes=0", "--min-free-bytes=0", "--min-free-share=0")...)
}

// place is a folder to run in, with the files of settings that are right.
func place(t *testing.T) {
	t.Helper()
	t.Chdir(t.TempDir())
	write(t, "file", "")
	write(t, "cluster.key", strings.Repeat("k", 32))
}

func write(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// TestEverySettingIsChecked gives each setting a wrong value, in all ways in which
// it can be given. Check and serve must say the same, and leave nothing behind.
func TestEverySettingIsChecked(t *testing.T) {
	for _, s := range setting.All() {
		text, ok := wrong[s.Value]
		if strings.Contains(s.Value, "|") {
			text, ok = "neither", true
		}
		if !ok {
			t.Errorf("%s: there is no wrong value for %s", s.Name, s.Value)
			continue
		}
		t.Run(s.Name, func(t *testing.T) {
			place(t)
			others := flags(s.Name, right, beside[s.Name])
			if !s.Secret {
				write(t, "weir.conf", s.Name+" = "+text+"\n")
				refused(t, s, append(others, "--config=weir.conf"))
				refused(t, s, append(others, "--"+s.Name+"="+text))
			}
			t.Setenv(s.Env(), text)
			refused(t, s, others)
		})
	}
}

func refused(t *testing.T, s *setting.Setting, args []string) {
	t.Helper()
	_, err := config(t, append([]string{"check"}, args...)...)
	_, same := told(t, launch.Serve(), args...)
	if failure.Status(err) != 2 || failure.Status(same) != 2 || err.Error() != same.Error() {
		t.Fatalf("%v\ncheck says %v\nserve says %v", args, err, same)
	}
	if !strings.Contains(err.Error(), s.Name) && !strings.Contains(err.Error(), s.Env()) {
		t.Errorf("%v\n%v does not name %s", args, err, s.Name)
	}
	if _, err := os.Stat("data"); err == nil {
		t.Error("a directory was made")
	}
}

func TestCheck(t *testing.T) {
	place(t)
	if out, err := config(t, append([]string{"check"}, flags("", right)...)...); err != nil || !strings.Contains(out, "true") {
		t.Errorf("right settings: %v\n%s", err, out)
	}
	write(t, "weir.conf", "lisen = a:1\nhttp.request_timeout = soon\n")
	out, err := config(t, append([]string{"check", "--output", "json", "--config", "weir.conf"}, flags("", right)...)...)
	var v struct {
		Valid    bool
		Problems []struct{ Key, Problem, Fix string }
	}
	if json.Unmarshal([]byte(out), &v) != nil || v.Valid || len(v.Problems) != 2 || v.Problems[0].Key != "weir.conf:1" || v.Problems[0].Fix != "did you mean listen?" || failure.Status(err) != 2 {
		t.Errorf("wrong settings: %v\n%s", err, out)
	}
}

func TestPrint(t *testing.T) {
	place(t)
	key := "a secret that is longer than thirty-two bytes"
	t.Setenv("WEIR_CLUSTER_KEY", key)
	write(t, "weir.conf", "# mine\nhttp.request_timeout = 7s\n")
	out, err := config(t, "print", "--redact", "--output", "json", "--config", "weir.conf", "--node-id", "b")
	if err != nil || strings.Contains(out, key) {
		t.Fatalf("%v\n%s", err, out)
	}
	var list []struct{ Name, Value, From string }
	if err := json.Unmarshal([]byte(out), &list); err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	for _, s := range list {
		got[s.Name] = s.Value + " from " + s.From
	}
	for name, want := range map[string]string{
		"node-id": "b from --node-id", "request-timeout": "7s from weir.conf:2", "cluster-key": "(hidden) from WEIR_CLUSTER_KEY",
		"listen": "127.0.0.1:8420 from default", "root-key": " from default",
	} {
		if got[name] != want {
			t.Errorf("%s is %q, want %q", name, got[name], want)
		}
	}
	if len(got) != len(setting.All()) {
		t.Errorf("%d settings are shown, want %d", len(got), len(setting.All()))
	}
}
