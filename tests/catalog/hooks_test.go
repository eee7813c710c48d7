package catalog_test

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/references"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

// allowing is a runtime whose before-hooks allow all changes.
type allowing struct{ integrations.Runtime }

func (allowing) RunBefore(context.Context, *integrations.Row, urn.ID, []byte) ([]byte, error) {
	return []byte("{}"), nil
}

func allowAllHooks(s *testkit.Solo) {
	s.Configure(func(c *gateway.Config) {
		op.Provide[integrations.Runtime](c.Services, allowing{op.Provided[integrations.Runtime](c.Services)})
	})
}

// withPlugin returns a store with a plugin of the cluster that has all hooks and all operations, and a call of that plugin.
func withPlugin(t *testing.T) (*testkit.Solo, op.Call) {
	t.Helper()
	s := testkit.New(t)
	allowAllHooks(s)
	script := story.Unseeded(t, s)
	script.Play(`root start {} id=id principal=principal_id << {"name":"all","version":"1","permissions":["*.*"],"hooks":[` +
		`{"before":"object.write"},{"before":"object.delete"},{"before":"scope.project"},{"before":"deployment.create"}]}`)
	return s, op.Call{Proof: &op.Proof{Principal: urn.ID(script.Names["principal"]), Credential: urn.ID(script.Names["id"])}}
}

// withoutHooks lists the entries about objects, shares and deployments that need no plugin.
var withoutHooks = []string{
	"object read", "object access_check", "object file_link", "object ownership_transfer", "object rollback", "object purge", "projection revoke",
	"deployment gate_check", "deployment deploy_start", "deployment deploy_complete", "deployment deploy_fail", "deployment deploy_rollback",
}

// credential matches an output with a credential, a link that works without one, or the value of a secret.
var credential = regexp.MustCompile(`"(\w*_)?(token|secret|password|recovery_codes)":["[]|[?&]link=|"secret_id":.*"value":`)

// No change of content, deletion, share or deployment of any scenario skips a before-hook, and a plugin with all grants can run no
// operation that returns a credential.
func TestPluginsAcrossTheCatalog(t *testing.T) {
	size.Long(t)
	t.Parallel()
	each(t, func(t *testing.T, o *op.Operation, seed []step, sc scenario) {
		s, call := withPlugin(t)
		p := play(t, s, seed, sc)
		call.Op, call.Input = o.Name, op.JSON(p.expand(sc.call.input))
		if output := p.must(sc.call); !o.Internal && (o.Secret || credential.Match(output)) {
			if _, err := s.Run(t.Context(), withBody(&call)); err == nil || !strings.Contains(err.Error(), "plugins cannot") {
				t.Errorf("a plugin gets %v for an operation that returns %s", err, output)
			}
		}
		testkit.EqualText(t, s.Look(func(v state.View) error {
			for sequence := range audit.Size(v) {
				if e, ok := audit.EntryAt(v, sequence+1); ok && e.Outcome == chain.OK && slices.Contains([]string{"object", "projection", "deployment"}, e.Entity) {
					checkHooked(t, e)
				}
			}
			return nil
		}), nil)
	})
}

func checkHooked(t *testing.T, e *chain.Entry) {
	t.Helper()
	action := e.Entity + " " + e.Action
	endsDraft := action == "object delete" && strings.Contains(string(e.Metadata), objects.FactOriginal)
	exempt := slices.Contains(withoutHooks, action) || references.IsCascaded(e) || endsDraft
	if hooked := strings.Contains(string(e.Metadata), `"plugin_1"`); hooked == exempt {
		t.Errorf("%s: %s has a hook: %t", e.Operation, action, hooked)
	}
}
