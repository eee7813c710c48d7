package kms_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/server/keyring/kms"
	"github.com/weir-store/weir/tests/kmstest"
)

// savePEM writes a file as an editor on Windows does.
func savePEM(t *testing.T, path, kind string, content []byte) string {
	t.Helper()
	text := "\uFEFF" + strings.ReplaceAll(string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: content})), "\n", "\r\n")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// newCertificate writes a self-signed certificate for a host name to the files crt and key in a directory.
func newCertificate(t *testing.T, dir, name string) tls.Certificate {
	t.Helper()
	key := ed25519.NewKeyFromSeed(keyring.NewKey())
	template := &x509.Certificate{DNSNames: []string{name}, NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	savePEM(t, filepath.Join(dir, "crt"), "CERTIFICATE", der)
	savePEM(t, filepath.Join(dir, "key"), "PRIVATE KEY", private)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}

// listen starts a server, with TLS unless config is nil.
func listen(t *testing.T, handler http.Handler, config *tls.Config) *httptest.Server {
	t.Helper()
	server := httptest.NewUnstartedServer(handler)
	server.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	server.TLS = config
	if config != nil {
		server.StartTLS()
	} else {
		server.Start()
	}
	t.Cleanup(server.Close)
	return server
}

func TestTransitFollowsAStandby(t *testing.T) {
	s, secure := kmstest.Start(t, "weir"), &tls.Config{MinVersion: tls.VersionTLS12}
	active := listen(t, s, secure)
	env := vars{"VAULT_CACERT": savePEM(t, filepath.Join(t.TempDir(), "ca"), "CERTIFICATE", active.Certificate().Raw)}
	var leaked, looped atomic.Int32
	other := listen(t, http.HandlerFunc(func(http.ResponseWriter, *http.Request) { leaked.Add(1) }), nil)
	loop := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		looped.Add(1)
		kmstest.Standby("").ServeHTTP(w, r)
	})
	for name, row := range map[string]struct {
		standby http.Handler
		config  *tls.Config
		want    string
	}{
		"plain":        {kmstest.Standby(s.URL), nil, "<nil>"},
		"TLS":          {kmstest.Standby(active.URL), secure, "<nil>"},
		"upgrade":      {kmstest.Standby(active.URL), nil, "<nil>"},
		"downgrade":    {kmstest.Standby(other.URL), secure, "from HTTPS to plain HTTP"},
		"up and down":  {kmstest.Standby(listen(t, kmstest.Standby(other.URL), secure).URL), nil, "from HTTPS to plain HTTP"},
		"loop":         {loop, nil, "more than 3 times"},
		"another path": {kmstest.Standby(other.URL + "/login"), nil, "status 307"},
		"302":          {http.RedirectHandler(other.URL+"/v1/transit/decrypt/weir", http.StatusFound), nil, "status 302"},
	} {
		_, _, err := wrapper(t, s, "transit:"+listen(t, row.standby, row.config).URL+"/weir", env).Wrap(t.Context(), "c1", keyring.NewKey())
		if text := fmt.Sprint(err); !strings.Contains(text, row.want) || keyring.IsRefused(err) || strings.Contains(text, "127.0.0.1") {
			t.Errorf("%s: %v", name, err)
		}
	}
	if leaked.Load() != 0 || looped.Load() != 4 {
		t.Errorf("%d requests went to another server, and %d into the loop", leaked.Load(), looped.Load())
	}
}

func TestTransitWithClientCertificateAndServerName(t *testing.T) {
	s, serverDir, dir := kmstest.Start(t, "weir"), t.TempDir(), t.TempDir()
	var client atomic.Value
	server := listen(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		client.Store(r.TLS.PeerCertificates[0].DNSNames[0])
		s.ServeHTTP(w, r)
	}), &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{newCertificate(t, serverDir, "bao.test")}, ClientAuth: tls.RequireAnyClientCert})
	name, env := "transit:"+server.URL+"/weir", vars{"VAULT_CACERT": filepath.Join(serverDir, "crt")}
	fails := func(w keyring.Wrapper, want string) {
		t.Helper()
		if _, _, err := w.Wrap(t.Context(), "c1", keyring.NewKey()); err == nil || keyring.IsRefused(err) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	fails(wrapper(t, s, name, env), "VAULT_TLS_SERVER_NAME")
	env["VAULT_TLS_SERVER_NAME"] = "bao.test"
	fails(wrapper(t, s, name, env), "") // the alert of the server may be lost when it closes the connection

	newCertificate(t, dir, "first")
	env["VAULT_CLIENT_CERT"], env["BAO_CLIENT_KEY"] = filepath.Join(dir, "crt"), filepath.Join(dir, "key")
	w := wrapper(t, s, name, env)
	wrap(t, w, keyring.NewKey())
	newCertificate(t, dir, "renewed")
	wrap(t, w, keyring.NewKey())
	if client.Load() != "renewed" {
		t.Errorf("the server sees the certificate %v", client.Load())
	}

	for key, want := range map[string]string{
		"":                              "needs both",
		"hunter2":                       "VAULT_CLIENT_KEY cannot be read",
		filepath.Join(serverDir, "key"): "does not match",
	} {
		wrong := vars{"VAULT_CLIENT_CERT": env["VAULT_CLIENT_CERT"], "VAULT_CLIENT_KEY": key}
		if _, err := kms.Parse(name, func(name string) string { return wrong[name] }); !strings.Contains(fmt.Sprint(err), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	savePEM(t, env["BAO_CLIENT_KEY"], "PRIVATE KEY", nil)
	fails(w, "VAULT_CLIENT_KEY")
}
