package catalog_test

import (
	"slices"
	"testing"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/size"
)

func compactAll(w *workStore) {
	w.measure(`root audit.compact {"before_sequence":1000000}`)
	w.must(w.call)
}

func pruneTile(w *workStore) {
	w.do(`root audit.get {"sequence":256} last=hash`)
	w.measure(`root audit.prune {"to":256,"head":"$last"}`)
}

func manyTraces(w *workStore) {
	const trace = `{"actor_id":"reader%d","action":"read","operation":"audit.entries","entity":"audit","target_type":"audit","target_id":"audit","count":1}`
	w.measure(`system audit.trace {"traces":%s}`, listOf(serials(512), trace))
}

func manyReads(w *workStore) {
	const read = `{"minute":"2026-01-01T00:00:00.000000Z","actor_id":"reader%d","action":"read","operation":"object.get","entity":"object","targets":[{"count":1}]}`
	w.measure(`system read.commit {"batch":"5e0c","reads":%s}`, listOf(serials(reads.Max), read))
}

func objectsToErase(w *workStore) {
	ids := w.repeat(size.Of(50, 200), `zoe object.create {"type":"diary","data":{}}`)
	w.do(`root erasure.create {"subject_id":"zoe","reason":"ticket 18"} erasure=id`)
	w.do(`system erasure.step {"id":"$erasure","step":"archive"}`)
	w.measure(`system erasure.step {"id":"$erasure","step":"objects","objects":%s}`, listOf(ids, "%q"))
}

func TestRecordsOfAStrictReadCountForTheCaller(t *testing.T) {
	t.Parallel()
	seed, _ := scenarios(t)
	w := newWorkBase(t, seed).open(t, scenario{})
	w.do(`root read.set_policy {"type":"note","mode":"strict"}`)
	causes := w.WatchCauses(audit.Commit.Name)
	w.do(`alice object.get {"id":"$note"}`)
	if got := causes(); !slices.Equal(got, []urn.ID{"alice"}) {
		t.Errorf("the commands counted for %q", got)
	}
}
