package catalog_test

import (
	"fmt"

	"github.com/weir-store/weir/core/environments/branch"
	"github.com/weir-store/weir/core/op"
)

// openBranch creates the branch $env of alice.
func (w *workStore) openBranch() {
	w.do(`alice environment.create {"name":"work","branch":true} env=id home=scope_id`)
}

// measureMerge measures the merge of all changes in the branch $env.
func (w *workStore) measureMerge() {
	var items []string
	for paging, more := "", true; more; {
		var page struct {
			Items      []branch.Change `json:"items"`
			NextCursor string          `json:"next_cursor"`
		}
		if err := op.Unmarshal(w.do(`alice environment.diff {"id":"$env","limit":200%s}`, paging), &page); err != nil {
			w.t.Fatal(err)
		}
		for _, c := range page.Items {
			items = append(items, fmt.Sprintf(`{"id":%q,"state":%q}`, c.ID, c.State))
		}
		paging, more = fmt.Sprintf(`,"cursor":%q`, page.NextCursor), page.NextCursor != ""
	}
	w.measure(`alice environment.merge {"id":"$env","scope_id":"$team","items":%s}`, listOf(items, "%s"))
}

func mergeMostItems(w *workStore) {
	w.openBranch()
	for _, id := range w.createItems(manyItems, "") {
		w.do(`alice+env object.patch {"id":"%s","patch":{"proposed":true}}`, id)
	}
	w.measureMerge()
}

func mergeLargeDrafts(w *workStore) {
	w.openBranch()
	for _, id := range w.repeat(8, `alice object.create {"type":"large","data":{"list":%s}}`, numberedList(30_000, "#")) {
		w.do(`alice+env object.patch {"id":"%s","patch":{"proposed":true}}`, id)
	}
	w.measureMerge()
}

func mergeManyFiles(w *workStore) {
	w.openBranch()
	w.do(`alice+env object.create {"type":"note","data":{}} parent=id`)
	w.repeat(many, `alice+env file.put {"id":"$parent","key":"file-#"}`)
	w.measureMerge()
}

func mergeManyAuthors(w *workStore) {
	w.openBranch()
	w.share([]string{w.names["note"]})
	for i, author := range w.repeat(101, `root principal.create {"id":"author-#","kind":"user"}`) {
		w.do(`alice scope.add_member {"id":"$team","principal_id":"%s","role":"viewer"}`, author)
		w.do(`alice scope.add_member {"id":"$home","principal_id":"%s","role":"editor"}`, author)
		w.do(`%s+env object.patch {"id":"$note","patch":{"n":%d}}`, author, i)
	}
	w.measureMerge()
}

func rollBackMerge(w *workStore) {
	mergeMostItems(w)
	w.doAs("merge", "alice environment.merge %s", w.call.input)
	w.measure(`alice rollback.create {"request_id":"merge"}`)
}

func promoteBesideDeleted(w *workStore) {
	for range 2 {
		w.forEach(w.createItems(manyItems, `,"environment_id":"$env"`), `object.delete {"id":"%s"}`)
	}
	w.createItems(manyPromoted, `,"environment_id":"$env"`)
	w.measure(`alice environment.promote {"id":"$env","all":true}`)
}
