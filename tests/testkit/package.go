package testkit

import (
	"github.com/weir-store/weir/core/connector/marketplace"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/worker/plugin/archive"
)

// Manifest is the plugin.json of the package that BodyOf returns.
const Manifest = `{"name":"check-total","version":"1.0.0","description":"Refuses negative totals","permissions":["object.get"],
"hooks":[{"before":"object.write","types":["invoice"]},{"after":"object.created"}],"config_schema":{"properties":{"limit":{"type":"integer"}}}}`

// BodyOf returns a valid body for an operation that takes one: a package with an empty module, or six bytes of text.
func BodyOf(operation string) []byte {
	if operation != integrations.Install.Name && operation != marketplace.Publish.Name {
		return []byte("hello\n")
	}
	members, end := archive.Service{}.Pack(integrations.Files{Manifest: []byte(Manifest), Module: []byte("\x00asm\x01\x00\x00\x00")})
	return append(members, end...)
}
