//go:build e2e

package acceptance_test

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/kmstest"
)

var kmsAway = flag.Duration("kms-away", 0, "how long the key management system stays away after the restart of a node; the target is 1h")

// wrapperUp waits until the metrics of a node report the state of a wrapper.
func (r *rig) wrapperUp(t *testing.T, i int, wrapper string, up int) {
	t.Helper()
	want := fmt.Sprintf("keyring_wrapper_up{wrapper=%q} %d\n", wrapper, up)
	r.await(t, func() bool {
		response, err := web.Get(r.Nodes()[i] + "/metrics")
		noError(t, err)
		page, err := io.ReadAll(response.Body)
		noError(t, errors.Join(err, response.Body.Close()))
		return strings.Contains(string(page), want)
	}, func() string { return "the metrics lack " + want })
}

func TestKMSAway(t *testing.T) {
	startsNodes(t)
	kms := kmstest.Start(t, "weir")
	transit := kms.Transit("weir")
	r := newRig(t, nemesis.Options{Binary: filepath.Join(dir, "weir"), Env: append(kms.Environ(), "WEIR_KEYRING_WRAP="+transit)})
	secret := r.until(t, http.StatusCreated, 0, "POST", "/v1/secrets", `{"name":"db","value":"hunter2"}`)
	r.until(t, http.StatusCreated, 0, "POST", fmt.Sprintf("/v1/secrets/%s/refs", secret["id"]), `{"holder_id":"root"}`)
	resolves := func(i int) {
		t.Helper()
		if got := r.until(t, http.StatusOK, i, "POST", "/v1/secrets/resolve", `{"name":"db"}`); got["value"] != "hunter2" {
			t.Fatalf("%s resolves %v", r.Name(i), got)
		}
	}
	r.wrapperUp(t, 0, transit, 1)

	kms.SetAway(true)
	r.until(t, http.StatusAccepted, 0, "POST", "/v1/cluster/keys/rotate", `{"without_backup_keys":true}`)
	var status map[string]any
	r.await(t, func() bool {
		status = r.until(t, http.StatusOK, 0, "GET", "/v1/cluster/keys", "")
		return status["state"] == "idle"
	}, func() string { return fmt.Sprint("the rotation does not end: ", status) })

	restarted := r.leader(t)
	noError(t, r.Kill(restarted))
	noError(t, r.Start(restarted))
	r.degraded(t, restarted, "transit: the connection ended", true)
	r.wrapperUp(t, restarted, transit, 0)
	r.until(t, http.StatusServiceUnavailable, restarted, "GET", "/v1/secrets", "")
	for end := time.Now().Add(*kmsAway); ; <-time.After(time.Second) {
		resolves((restarted + 1) % 3)
		resolves((restarted + 2) % 3)
		code, ready := r.ask(restarted, "GET", "/readyz", "")
		if text := fmt.Sprint(ready); code != http.StatusServiceUnavailable || !strings.Contains(text, "keyring-unavailable") || !strings.Contains(text, "transit") {
			t.Fatalf("readiness without the KMS: %d %v", code, ready)
		}
		if !time.Now().Before(end) {
			break
		}
	}

	kms.SetAway(false)
	r.until(t, http.StatusOK, restarted, "GET", "/readyz", "")
	resolves(restarted)
	r.degraded(t, restarted, "keyring-unavailable", false)
	r.wrapperUp(t, restarted, transit, 1)
	diagnostics := r.until(t, http.StatusOK, restarted, "GET", "/v1/admin/diagnostics", "")
	for i := range 3 {
		log, err := os.ReadFile(filepath.Join(r.dir, r.Name(i)+".log"))
		noError(t, err)
		if strings.Contains(fmt.Sprint(string(log), diagnostics, status), kmstest.Token) {
			t.Errorf("%s shows the token of the KMS", r.Name(i))
		}
		stored, err := os.ReadFile(filepath.Join(r.dir, r.Name(i), "keyring"))
		noError(t, err)
		if text := string(stored); !strings.Contains(text, transit) || strings.Contains(text, `"key"`) || strings.Contains(text, `"secret"`) {
			t.Errorf("%s has a plain keyring", r.Name(i))
		}
	}
}
