package catalog_test

import (
	"github.com/weir-store/weir/tests/size"
)

func secretReaders(w *workStore) {
	for _, reader := range w.repeat(many, `root principal.create {"id":"reader#","kind":"user"}`) {
		w.do(`alice secret.grant {"id":"$db","holder_id":%q}`, reader)
		w.do(`%s secret.resolve {"secret_id":"$db"}`, reader)
	}
}

func pendingReferences(w *workStore) {
	w.repeat(size.Of(200, 990), `alice secret.grant {"id":"$db","holder_id":"bob","not_before":"2030-01-01T00:00:00Z"}`)
}

func secretVersions(w *workStore) {
	w.repeat(size.Of(100, 500), `alice secret.rotate {"id":"$db","value":"v#"}`)
}

func destroyedVersions(w *workStore) {
	secretVersions(w)
	w.measure(`alice secret.destroy {"id":"$db","versions":%s}`, listOf(serials(100), "%d"))
	w.must(w.call)
}

func knownFindings(w *workStore) {
	found := w.repeat(size.Of(100, 500), `alice object.create {"type":"leaky","data":{}}`)
	w.measure(`system secret.report_scan {"found":%s}`, listOf(found, `{"secret_id":"$found","version":1,"object_id":%q,"object_version":1}`))
	w.must(w.call)
}
