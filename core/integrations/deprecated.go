package integrations

import "github.com/weir-store/weir/core/urn"

// SecretFor returns the secret with a name if the plugin can send it to a host in a header; empty otherwise.
//
// Deprecated: use MaySend and Secrets.
func (p *Row) SecretFor(name, host, port string) urn.ID {
	if !p.MaySend(name, host, port, Place{}) {
		return ""
	}
	return p.Secrets[name]
}
