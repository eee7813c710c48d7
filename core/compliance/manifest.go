package compliance

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// layer describes one layer that the product should have. Whether it exists follows from the
// catalog and the tables.
type layer struct {
	number int
	pkg    string
	doc    string
	// invariants are the numbers of the invariants that the layer must maintain.
	invariants []uint64
}

var layers = []layer{
	{0, "compliance", "compliance", []uint64{1, 2, 3, 4, 5, 6, 7, 8, 9, 10}},
	{1, "registry", "registry", []uint64{1, 4, 5, 8, 9}},
	{1, "registry/contract", "contracts", []uint64{1, 4, 8, 9}},
	{1, "registry/template", "templates", []uint64{1, 4, 8, 9}},
	{2, "identity", "identity", []uint64{1, 2, 4, 5, 7, 8, 9}},
	{2, "identity/apikey", "API keys", []uint64{2, 4, 5, 7, 10}},
	{2, "identity/session", "sessions", []uint64{2, 4, 5, 7, 10}},
	{2, "auth", "passwords", []uint64{2, 4, 7, 10}},
	{3, "objects", "objects", []uint64{1, 3, 4, 5, 8, 9}},
	{4, "tenancy", "tenancy", []uint64{1, 3, 4, 5, 7, 8, 9}},
	{4, "tenancy/tuple", "tuples", []uint64{1, 3, 4, 5, 8, 9}},
	{4, "tenancy/org", "organizations", []uint64{1, 3, 4, 5, 7, 8, 9}},
	{4, "tenancy/setting", "settings", []uint64{3, 4, 5, 8, 9}},
	{4, "tenancy/share", "share links", []uint64{3, 4, 5, 8, 9, 10}},
	{4, "tenancy/billing", "billing", []uint64{3, 4, 5, 8, 9}},
	{5, "rules", "rules", []uint64{1, 4, 5, 6, 8, 9}},
	{5, "access", "access decisions", []uint64{2, 3, 6, 7}},
	{6, "audit", "audit", []uint64{4, 5, 10}},
	{7, "temporal", "temporal", []uint64{4, 5, 8, 9}},
	{8, "environments", "environments", []uint64{3, 4, 5, 7, 8, 9}},
	{9, "flow", "flow", []uint64{3, 4, 5, 8, 9}},
	{10, "deployments", "deployments", []uint64{3, 4, 5, 7, 8, 9}},
	{11, "secrets", "secrets", []uint64{1, 3, 4, 5, 7, 8, 9, 10}},
	{12, "integrations", "integrations", []uint64{3, 4, 5, 7, 8, 9, 10}},
	{13, "connector", "connectors", []uint64{3, 4, 5, 7, 8, 9, 10}},
	{14, "events", "events", []uint64{3, 4, 5, 7, 8, 9, 10}},
	{15, "notifications", "notifications", []uint64{3, 4, 5, 7, 8, 9}},
	{16, "scheduling", "scheduling", []uint64{3, 4, 5, 7, 8, 9, 10}},
	{16, "scheduling/job", "jobs", []uint64{3, 4, 7, 10}},
}

// find returns the name of a layer, and whether the catalog contains operations of it.
func find(c *op.Catalog, pkg string) (name string, present bool) {
	for _, l := range layers {
		if l.pkg == pkg {
			return fmt.Sprintf("%d, %s", l.number, l.doc), l.operations(c) > 0
		}
	}
	return pkg, false
}

// operations returns the number of operations of the layer.
func (l *layer) operations(c *op.Catalog) int {
	n := 0
	for _, o := range c.Operations() {
		if packageOf(o) == l.pkg {
			n++
		}
	}
	return n
}

// packageOf returns the folder below core in which an operation is declared.
func packageOf(o *op.Operation) string {
	const core = "/core/"
	dir := o.File[:max(strings.LastIndexByte(o.File, '/'), 0)]
	return dir[min(strings.LastIndex(dir+"/", core)+len(core), len(dir)):]
}

// tables returns the names of the layer's tables.
func (l *layer) tables() []string {
	names := []string{}
	for _, t := range state.Tables() {
		if s := t.Space(); s.Layer == l.doc && !slices.Contains(names, s.Name) {
			names = append(names, s.Name)
		}
	}
	return names
}

// checks returns the names of the checks about the layer.
func (l *layer) checks() []string {
	names := []string{}
	for _, c := range checks {
		if c.needs == l.pkg {
			names = append(names, c.name)
		}
	}
	return names
}
