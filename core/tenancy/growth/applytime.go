package growth

import (
	"strings"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// The sources of work.
const (
	SourceTenant    = "tenant"
	SourceCluster   = "cluster"
	SourceAnonymous = "anonymous"
	SourceOthers    = "others"
)

// Work is the time that a node has recently spent applying the commands of one source.
type Work struct {
	Source   string `json:"source" op:"enum=tenant|cluster|anonymous|others" doc:"one tenant, the cluster itself, the calls without a credential, or all further tenants"`
	Rank     int    `json:"rank,omitempty" doc:"the position of a tenant, from 1; the metric weir_apply_recent_seconds has it as its label"`
	OwnerID  urn.ID `json:"owner_id,omitempty" doc:"the principal that names the tenant"`
	Services bool   `json:"services,omitempty" doc:"true for the service accounts in the organizations of a self-registered principal"`
	Commands int64  `json:"commands" doc:"the number of commands, including rejected ones; an estimate for the last five minutes"`
	ApplyMs  int64  `json:"apply_ms" doc:"the time of these commands, in milliseconds"`
}

// TenantWork returns an empty Work for a result of TenantOf.
func TenantWork(tenant urn.ID) Work {
	id, services := strings.CutSuffix(string(tenant), servicesSuffix)
	return Work{Source: SourceTenant, OwnerID: urn.ID(id), Services: services}
}

// TenantOf returns the tenant of an acting principal, or of the work that the cluster does for an organization. A self-registered user
// cannot get further ones by creating service accounts.
func TenantOf(v state.View, now state.Time, actor urn.ID) urn.ID {
	if urn.IsValid(actor, urn.PrefixOrg) || SelfRegistered(v, actor) {
		return Payer(v, now, actor)
	}
	return identity.UserOf(v, actor)
}

// OwnerOf returns the user of an agent, the owner of the organization of a service account, and else the principal itself.
func OwnerOf(v state.View, now state.Time, principal urn.ID) urn.ID {
	return urn.ID(strings.TrimSuffix(string(Payer(v, now, principal)), servicesSuffix))
}

// WorkMeter is the service of a node that measures the time of commands. It is optional.
type WorkMeter interface {
	// Recent returns the top tenants in the order of their time, followed by the other sources that have commands.
	Recent(v state.View, now state.Time, top int) []Work
}

// recentWork returns the work that this node has measured. The past has none, and a question about some limits does not need it.
func recentWork(v *op.View, setting string, top int) []Work {
	meter, ok := v.Services[op.ServiceOf[WorkMeter]()].(WorkMeter)
	if !ok || v.Past() || setting != "" {
		return nil
	}
	return meter.Recent(v.Now, v.Time, top)
}
