package catalog_test

import "github.com/weir-store/weir/core/op"

// permitAllData gives root both permissions.
func (w *workStore) permitAllData() {
	for _, p := range []op.Permission{op.ReadData, op.WriteData} {
		w.do(`root principal.permit {"id":"root","permission":%q}`, p)
	}
}

func patchLargestOfAnother(w *workStore) {
	w.permitAllData()
	w.do(`alice object.update {"id":"$note","data":%s}`, largestData)
	w.measure(`root object.patch {"id":"$note","patch":{"n":1},"all_data":true}`)
}

func modifyLargestOfAnother(w *workStore) {
	w.permitAllData()
	w.do(`alice object.update {"id":"$note","data":%s}`, largestData)
	w.measure(`root object.modify {"id":"$note","if":"data.list = 0","insert":{"data.list":[1]},"all_data":true}`)
}

func rollBackMostOfAnother(w *workStore) {
	w.permitAllData()
	for _, id := range w.createItems(manyItems, "") {
		w.doAs("migration", `root object.patch {"id":%q,"patch":{"m":1},"all_data":true}`, id)
	}

	w.measure(`root rollback.create {"request_id":"migration","all_data":true}`)
}
