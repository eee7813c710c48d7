package catalog_test

import (
	"github.com/weir-store/weir/core/objects/references"
	"github.com/weir-store/weir/core/op"
)

// referToNote creates many items that refer to a new note, the target.
func (w *workStore) referToNote(onDelete string) {
	w.do(`alice object.create {"type":"note","data":{}} target=id`)
	w.do(`root contract.set {"type":"item","schema":{},"references":[{"path":"data.note","type":"note","on_delete":%q}]}`, onDelete)
	w.do(`alice object.create_many {"items":%s}`, numberedList(manyItems, `{"type":"item","data":{"note":"$target"}}`))
}

func cascadeMostReferrers(w *workStore) {
	w.referToNote("cascade")
	w.do(`alice object.delete {"id":"$target"}`)
	w.measure(`system object.cascade {"tenant_id":"alice"}`)
}

func linkMostReferrers(w *workStore) {
	w.do(`root contract.archive {"type":"comment"}`) // ends the build of the scenario
	w.referToNote("keep")
	w.do(`root contract.set {"type":"item","schema":{},"references":[` +
		`{"path":"data.note","type":"note","on_delete":"restrict","existing":true}]}`)
	w.measurePlanned("contract.build", func(v *op.View) (any, error) {
		build, _ := new(references.Turns).Next(v)
		return build.Plan(v)
	})
}

func restoreMostReferrers(w *workStore) {
	w.referToNote("cascade")
	w.doAs("deletion", `alice object.delete {"id":"$target"}`)
	w.cascade()
	w.measure(`alice rollback.create {"request_id":"deletion"}`)
}

// deleteBesideReferrers deletes a target whose referrers no longer restrict it.
func deleteBesideReferrers(w *workStore) {
	w.referToNote("restrict")
	w.do(`root contract.archive {"type":"item"}`)
	w.measure(`alice object.delete {"id":"$target"}`)
}

func createWithMostReferences(w *workStore) {
	targets := listOf(w.createItems(100, ""), "%q")
	w.do(`root contract.set {"type":"list","schema":{},"references":[{"path":"data.a","type":"item","on_delete":"restrict"},{"path":"data.b","type":"item"}]}`)
	w.measure(`alice object.create {"type":"list","data":{"a":%s,"b":%s}}`, targets, targets)
}
