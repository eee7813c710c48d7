package events_test

import (
	"testing"

	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

func TestEffects(t *testing.T) { playStories(t, "effects") }

func TestEffectsAtLevel12(t *testing.T) {
	t.Parallel()

	story.New(t, testkit.At(t, 12)).Play(`zoe object.create {"type":"note","data":{}} note=id
		zoe%gone object.delete {"id":"$note"}
		zoe%back rollback.create {"request_id":"gone"}
		zoe rollback.create {"request_id":"back"}
		zoe event.list {"target_id":"$note"} -> items.*.effect=created,deleted,created,deleted
		zoe event.list {"effect":"created"} -> items.*.type=object.created,object.restored
		zoe webhook.create {"url":"https://app.example/hooks","effects":["created"]} -> feature-level
		zoe notification_rule.create {"event_types":["*"],"effects":["created"],"recipients":{}} -> feature-level`)
}
