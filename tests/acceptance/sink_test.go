//go:build e2e

package acceptance_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/weir-store/weir/internal/process"
)

// receiverIP is the only internal address that users' destinations may have. Other tests expect
// that 127.0.0.1 is refused.
const receiverIP = "127.0.0.2"

// sink accepts the requests of webhooks that tests create in passing.
var sink *httptest.Server

// openSink starts sink, and lets nodes call it and the other receivers, which have the same
// certificate.
func openSink(certificates string) error {
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return err
	}
	template := &x509.Certificate{NotAfter: time.Now().Add(24 * time.Hour), IPAddresses: []net.IP{net.ParseIP(receiverIP)}}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		return err
	}
	config := &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: private}}}
	sink, err = serveReceiver(config, func(http.ResponseWriter, *http.Request) {})
	return errors.Join(
		err,
		os.Mkdir(certificates, 0o700),
		os.WriteFile(filepath.Join(certificates, "receiver.pem"), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o600),
		os.Setenv("SSL_CERT_DIR", certificates+":"+os.Getenv("SSL_CERT_DIR")),
		os.Setenv("WEIR_OUTBOUND_ALLOW", receiverIP+"/32"),
	)
}

func serveReceiver(config *tls.Config, handler http.HandlerFunc) (*httptest.Server, error) {
	l, err := listenForReceiver()
	if err != nil {
		return nil, err
	}
	s := &httptest.Server{Listener: l, TLS: config, Config: &http.Server{Handler: handler}}
	s.StartTLS()
	return s, nil
}

// listenForReceiver listens on a port that no node has. Nodes use another IP address, so the system could select the same
// number, and they refuse to call their own ports at any address.
func listenForReceiver() (l net.Listener, err error) {
	for range 10 {
		var addresses []string
		if addresses, err = process.FreeAddresses(1); err != nil {
			return nil, err
		}
		_, port, _ := strings.Cut(addresses[0], ":")
		if l, err = net.Listen("tcp", receiverIP+":"+port); err == nil { // another receiver may have the port
			break
		}
	}
	return l, err
}
