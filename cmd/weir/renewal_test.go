//go:build e2e

package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/deploy"
	"github.com/weir-store/weir/internal/process"
	"github.com/weir-store/weir/tests/loopback"
)

// service is a node that runs as its systemd unit starts it.
type service struct {
	*program
	// etc is its directory of settings and keys.
	etc     string
	address string
	node    *process.Node
}

// startService starts a node by the command line of the unit. The root directory is a
// temporary one, and credentials are copied once, as systemd does.
func startService(t *testing.T) *service {
	t.Helper()
	unit, err := deploy.Files.ReadFile("systemd/weir.service")
	if err != nil {
		t.Fatal(err)
	}
	s := &service{program: newProgram(t)}
	s.etc = filepath.Join(s.home, "etc", "weir")
	credentials := filepath.Join(s.home, "run", "credentials")
	if err := errors.Join(os.MkdirAll(s.etc, 0o700), os.MkdirAll(credentials, 0o700)); err != nil {
		t.Fatal(err)
	}
	ports := freeAddresses(t, 3)
	s.address = ports[0]
	s.write("cluster.key", []byte(strings.Repeat("k", 40)+"\n"))
	cert, key := certificate(t)
	s.renew(writeInPlace, cert, key)
	s.write("weir.conf", fmt.Appendf(nil, "node-id = a\nbootstrap-expect = 1\nlisten = %s\ncluster-listen = %s\ngossip-listen = %s\n"+
		"tls-cert = %s/tls.crt\ntls-key = %[4]s/tls.key\n", ports[0], ports[1], ports[2], s.etc))

	expand := strings.NewReplacer("%E", filepath.Join(s.home, "etc"), "%S", filepath.Join(s.home, "var", "lib"), "%d", credentials).Replace
	for _, m := range regexp.MustCompile(`(?m)^LoadCredential=([^:]+):(.+)$`).FindAllStringSubmatch(string(unit), -1) {
		text, err := os.ReadFile(expand(m[2]))
		if err == nil {
			err = os.WriteFile(filepath.Join(credentials, m[1]), text, 0o400)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	start := regexp.MustCompile(`(?m)^ExecStart=\S+/weir (.+)$`).FindSubmatch(unit)
	s.node = process.New("service", "https://"+s.address, filepath.Join(s.home, "service.log"))
	s.node.Transport = anyCertificate
	startNode(t, s.node, s.command("", strings.Fields(expand(string(start[1])))...))
	return s
}

func (s *service) write(name string, text []byte) {
	s.t.Helper()
	if err := os.WriteFile(filepath.Join(s.etc, name), text, 0o640); err != nil {
		s.t.Fatal(err)
	}
}

// renew puts a certificate and its key in the place of those that the node has.
func (s *service) renew(replace func(dir, name string, text []byte) error, cert, key string) {
	s.t.Helper()
	for name, from := range map[string]string{"tls.crt": cert, "tls.key": key} {
		text, err := os.ReadFile(from)
		if err == nil {
			err = replace(s.etc, name, text)
		}
		if err != nil {
			s.t.Fatal(err)
		}
	}
}

func writeInPlace(dir, name string, text []byte) error {
	return os.WriteFile(filepath.Join(dir, name), text, 0o640)
}

func writeByRename(dir, name string, text []byte) error {
	next := filepath.Join(dir, name+".next")
	return errors.Join(os.WriteFile(next, text, 0o640), os.Rename(next, filepath.Join(dir, name)))
}

// writeAsCopy keeps the time of the file that is replaced, as copies of files that were
// built reproducibly have it.
func writeAsCopy(dir, name string, text []byte) error {
	next := filepath.Join(dir, name+".next")
	info, err := os.Stat(filepath.Join(dir, name))
	if err != nil {
		return err
	}
	return errors.Join(os.WriteFile(next, text, 0o640), os.Chtimes(next, info.ModTime(), info.ModTime()), os.Rename(next, filepath.Join(dir, name)))
}

// writeByLink has the name be a link to a file of another version, as certbot and the
// volumes of Kubernetes do.
func writeByLink(dir, name string, text []byte) error {
	version, err := os.MkdirTemp(dir, "version")
	if err != nil {
		return err
	}
	link := filepath.Join(version, "link")
	return errors.Join(os.WriteFile(filepath.Join(version, name), text, 0o640), os.Symlink(filepath.Join(version, name), link), os.Rename(link, filepath.Join(dir, name)))
}

// until waits for a condition, a few seconds at the most.
func (s *service) until(what string, is func() bool) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), 30*time.Second)
	defer cancel()
	every := time.NewTicker(20 * time.Millisecond)
	defer every.Stop()
	for !is() {
		select {
		case <-ctx.Done():
			s.t.Fatalf("%s: not within 30 s", what)
		case <-every.C:
		}
	}
}

// shown returns the certificate that clients get; nil while the node does not answer.
func (s *service) shown() *x509.Certificate {
	conn, err := loopback.DialTLS(s.t.Context(), s.address, &tls.Config{InsecureSkipVerify: true})
	if err != nil {
		return nil
	}
	defer func() { _ = conn.Close() }() // nothing was sent
	return conn.ConnectionState().PeerCertificates[0]
}

func (s *service) metrics() string {
	answer, err := loopback.NewClient(anyCertificate).Get(s.node.URL + "/metrics")
	if err != nil {
		s.t.Fatal(err)
	}
	text, err := io.ReadAll(answer.Body)
	if err := errors.Join(err, answer.Body.Close()); err != nil {
		s.t.Fatal(err)
	}
	return string(text)
}

func leaf(t *testing.T, file string) *x509.Certificate {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	block, _ := pem.Decode(text)
	cert, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		t.Fatal(err)
	}
	return cert
}

// TestRenewalUnderSystemd renews the certificate and the cluster key of a running
// service, however the files are replaced, and breaks both.
func TestRenewalUnderSystemd(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("starts processes")
	}
	s := startService(t)
	for _, way := range []struct {
		name    string
		replace func(dir, name string, text []byte) error
	}{{"by rename", writeByRename}, {"by a copy with the same time", writeAsCopy}, {"by symbolic link", writeByLink}, {"by another symbolic link", writeByLink}, {"in place", writeInPlace}} {
		cert, key := certificate(t)
		want := leaf(t, cert)
		s.renew(way.replace, cert, key)
		if got := s.shown(); !want.Equal(got) {
			t.Errorf("a certificate that was replaced %s is not used", way.name)
		}
		if line := fmt.Sprintf("weir_certificate_not_after_seconds{use=\"http\"} %v\n", float64(want.NotAfter.Unix())); !strings.Contains(s.metrics(), line) {
			t.Errorf("replaced %s: the metrics lack %s", way.name, line)
		}
	}
	if !strings.Contains(s.metrics(), `weir_certificate_not_after_seconds{use="cluster"} `) {
		t.Error("the metrics lack the certificate for other nodes")
	}

	s.write("cluster.key", []byte(strings.Repeat("k", 40)+"\n"+strings.Repeat("n", 40)+"\n"))
	s.until("the renewed cluster key", func() bool { return strings.Contains(s.node.Tail(), "changed the cluster keys") })

	before := s.shown()
	s.write("tls.key", []byte("half a key"))
	s.write("cluster.key", []byte("short"))
	for _, cause := range []string{`"setting":"tls-cert"`, `"setting":"cluster-key-file"`} {
		line := regexp.MustCompile(`"msg":"failed to reload key or certificate".*` + cause + `.*"error":"[^"]+`)
		s.until(cause, func() bool { return line.MatchString(s.node.Tail()) })
	}
	if got := s.shown(); !before.Equal(got) {
		t.Error("the last good certificate is no longer used")
	}
}
