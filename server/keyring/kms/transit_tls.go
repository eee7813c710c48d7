package kms

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"

	"github.com/weir-store/weir/internal/textfile"
)

// tlsConfig returns the configuration in the variables that the clients of Vault and OpenBao read.
func (t *transit) tlsConfig() (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: t.env("TLS_SERVER_NAME")}
	if t.env("CACERT") != "" {
		pem, err := t.readPEM("CACERT")
		if config.RootCAs = x509.NewCertPool(); err != nil || !config.RootCAs.AppendCertsFromPEM(pem) {
			return nil, errors.New("needs a readable file with certificates in PEM in VAULT_CACERT")
		}
	}
	if t.env("CLIENT_CERT") == "" && t.env("CLIENT_KEY") == "" {
		return config, nil
	}
	// An agent may renew the files at any time. Unlike Certificates, this also sends a certificate of an
	// authority that the server does not list.
	config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return t.clientCertificate() }
	_, err := t.clientCertificate()
	return config, err
}

func (t *transit) clientCertificate() (*tls.Certificate, error) {
	certificate, err := t.readPEM("CLIENT_CERT")
	if err != nil {
		return nil, clientError{err}
	}
	key, err := t.readPEM("CLIENT_KEY")
	if err != nil {
		return nil, clientError{err}
	}
	pair, err := tls.X509KeyPair(certificate, key)
	if err != nil {
		return nil, clientError{fmt.Errorf("VAULT_CLIENT_CERT and VAULT_CLIENT_KEY are not a certificate and its unencrypted key in PEM: %w", err)}
	}
	return &pair, nil
}

// readPEM returns the file in a variable. Errors do not repeat the value, which may be a key by mistake.
func (t *transit) readPEM(variable string) ([]byte, error) {
	if t.env(variable) == "" {
		return nil, fmt.Errorf("VAULT_%s is not set; a client certificate needs both VAULT_CLIENT_CERT and VAULT_CLIENT_KEY", variable)
	}
	content, err := os.ReadFile(t.env(variable))
	if err != nil {
		return nil, fmt.Errorf("the file in VAULT_%s cannot be read: %w", variable, errors.Unwrap(err))
	}
	if text, err := textfile.Decode(content); err == nil { // PEM allows any bytes between blocks, but no byte-order mark before one
		return []byte(text), nil
	}
	return content, nil
}
