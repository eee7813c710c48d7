package readahead

import "github.com/weir-store/weir/storage"

// LoadResult implements storage.ResultCache. No row changes, so a result stays valid.
func (s newestSnapshot) LoadResult(question any) (result any, ok bool) {
	result, ok = s.cache.results[question]
	return result, ok
}

// TrackReads implements storage.ResultCache.
func (s newestSnapshot) TrackReads() storage.ReadTracker { return &tracker{newestSnapshot: s} }

// tracker is the reader of a result that is being computed.
type tracker struct {
	newestSnapshot
	// outer is the tracker of the result that needs this one, if any.
	outer       *tracker
	uncacheable bool
}

func (t *tracker) TrackReads() storage.ReadTracker {
	return &tracker{newestSnapshot: t.newestSnapshot, outer: t}
}

func (t *tracker) MarkUncacheable() {
	for ; t != nil; t = t.outer {
		t.uncacheable = true
	}
}

func (t *tracker) StoreResult(question, result any) {
	if t.uncacheable {
		return
	}

	if len(t.cache.results) >= maxResults {
		clear(t.cache.results)
	}
	t.cache.results[question] = result
}
