package server

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"time"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/cluster/trust"
	"github.com/weir-store/weir/internal/sleep"
)

// credentials are the keys and certificates that the node reads again when their files
// change.
type credentials struct {
	config *Config
	// identity is the certificate for other nodes.
	identity *trust.Identity
	// server is the certificate for clients; nil without TLS.
	server *trust.Reloaded[tls.Certificate]
}

func openCredentials(c *Config) (*credentials, error) {
	identity, err := openIdentity(c)
	if err != nil {
		return nil, err
	}
	k := &credentials{config: c, identity: identity}
	if c.TLSCert != "" {
		k.server, err = trust.ReloadKeyPair(c.TLSCert, c.TLSKey)
	}
	return k, err
}

// serverTLS returns the TLS configuration for clients; nil without TLS.
func (k *credentials) serverTLS() *tls.Config {
	if k.server == nil {
		return nil
	}
	return &tls.Config{MinVersion: tls.VersionTLS13, GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
		cert, _ := k.server.Get() // the last valid one; watch logs why a newer one is not used
		return &cert, nil
	}}
}

// certificates returns the certificates in use: http for clients, cluster for other nodes.
func (k *credentials) certificates() map[string]*x509.Certificate {
	all := map[string]*x509.Certificate{}
	if cert, err := k.identity.Certificate(); err == nil { // a node may wait for its first one
		all["cluster"] = cert
	}
	if k.server != nil {
		cert, _ := k.server.Get() // the last valid one
		all["http"] = cert.Leaf
	}
	return all
}

// reloadEvery is how often the node checks whether keys and certificates have changed.
const reloadEvery = time.Second

// credentialFile is a key or a certificate in a file.
type credentialFile struct {
	setting, path string
	// reload uses the file if it has changed. It returns the reason why the file can't be
	// used for as long as that is so.
	reload  func() error
	failure failure
}

// watch reads the files again when they change, until ctx is done, and logs each failure
// once.
func (k *credentials) watch(ctx context.Context, n *cluster.Node) {
	c := k.config
	files := []*credentialFile{{setting: "cluster-tls-cert", path: c.Certificates.Cert, reload: k.identity.Reload}}
	if k.server != nil {
		files = append(files, &credentialFile{setting: "tls-cert", path: c.TLSCert, reload: func() error { _, err := k.server.Get(); return err }})
	}
	if c.KeyFile != "" {
		files = append(files, &credentialFile{setting: "cluster-key-file", path: c.KeyFile, reload: k.reloadKeys(n)})
	}
	for sleep.For(ctx, reloadEvery) {
		for _, f := range files {
			if err := f.reload(); f.failure.isNew(err) {
				c.Log.Error("failed to reload key or certificate", "setting", f.setting, "file", f.path, "error", err)
			}
		}
	}
}

// failure is the reason why a file can't be used.
type failure struct{ found, logged string }

// isNew reports whether a failure has to be logged: once, after two checks in a row that
// found it, because files that are being replaced may be missing or not match for a moment.
func (f *failure) isNew(err error) bool {
	text := ""
	if err != nil {
		text = err.Error()
	}
	lasts := text == f.found
	f.found = text
	if !lasts || text == f.logged {
		return false
	}
	f.logged = text
	return err != nil
}

// reloadKeys returns the function that uses the cluster keys in the file if they differ
// from those in use. The file may have changed while the node was starting.
func (k *credentials) reloadKeys(n *cluster.Node) func() error {
	file := keyFile{path: k.config.KeyFile, used: k.config.Keys, former: k.config.FormerKeys}
	change := func(keys trust.Keys) error {
		if err := n.Rekey(keys); err != nil {
			return fmt.Errorf("change the cluster keys: %w", err)
		}
		s := n.Status()
		k.config.Log.Info("changed the cluster keys", "uses", s.UsesKey, "accepts", s.AcceptsKeys)
		return nil
	}
	return func() error {
		if err := file.reload(change); err != nil || file.former {
			return err
		}
		return trust.KeepStrictKeys(k.config.Data)
	}
}

// keyFile is the file of the cluster keys as it was last read.
type keyFile struct {
	path string
	used trust.Keys
	// former accepts lines that earlier versions accepted as keys, until there are none.
	former bool
	// rejected is the content that can't be used, and problem the reason; nil if the last
	// content could be used.
	rejected []byte
	problem  error
}

// reload calls use with the keys in the file if they have changed. It returns the reason
// why they can't be used for as long as that is so.
func (f *keyFile) reload(use func(trust.Keys) error) error {
	text, err := os.ReadFile(f.path)
	if err != nil {
		return err
	}
	if f.rejected != nil && bytes.Equal(text, f.rejected) {
		return f.problem
	}
	keys, misread, err := trust.ReadKeys(text, f.former)
	if err == nil && !keys.Equal(f.used) {
		err = use(keys)
	}
	if err != nil {
		f.rejected, f.problem = text, err
		return err
	}
	f.used, f.rejected, f.former = keys, nil, misread != nil
	return nil
}
