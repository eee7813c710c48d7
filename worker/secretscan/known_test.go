package secretscan

import (
	"encoding/base64"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/leak"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// known returns the secret that holds a document back; "" if there is none.
func (w *world) known(object urn.ID, document string) (secret urn.ID) {
	w.t.Helper()
	w.equal(w.Leading(w.t.Context(), func(v *op.View) error {
		if f, ok := leak.Known(v, object, op.JSON(document)); ok {
			secret = f.SecretID
		}
		return nil
	}), nil)
	return secret
}

func TestKnownLeakFollowsTheValue(t *testing.T) {
	inBubble(t, func(w *world) {
		const later = "later-Vz81-Kq55-"
		note, other := w.note(w.alice, leaking), w.note(w.alice, `{}`)
		db := secrets.Input{ID: w.secret(w.alice, "db", value, false)}
		w.after(time.Minute)
		w.equal(w.known(note, leaking), db.ID)
		w.equal(w.known(note, `{"a":["`+base64.StdEncoding.EncodeToString([]byte("app:"+value))+`"]}`), db.ID)
		w.equal(w.known(note, `{"dsn":"postgres://app:@db"}`), "")
		w.equal(w.known(other, leaking), "")

		w.Clock.Advance(time.Second)
		for i := range 5 {
			testkit.Do(w.t, w.alice, secrets.Rotate.Call, secrets.RotateInput{Input: db, Value: fmt.Sprint(later, i)})
		}
		w.equal(w.known(note, leaking), db.ID)
		w.equal(w.known(note, `{"guess":"`+later+`4"}`), "")

		testkit.Do(w.t, w.alice, secrets.Destroy.Call, secrets.DestroyInput{Input: db, Versions: []uint64{1}})
		w.equal(w.known(note, leaking), db.ID)
		testkit.Do(w.t, w.alice, leak.Dismiss.Call, leak.DismissInput{Input: db, ObjectID: note})
		w.equal(w.known(note, leaking), "")
		w.Verify()
	})
}

func TestFindingsOfAnEarlierLevelAreKnown(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const second = `{"key":"second-Vz81-Kq55"}`
		w := newWorld(t, testkit.At(t, 10))
		notes := []urn.ID{w.note(w.alice, leaking), w.note(w.alice, leaking), w.note(w.alice, second)}
		db, api := w.secret(w.alice, "db", value, false), w.secret(w.alice, "api", "second-Vz81-Kq55", false)
		w.after(time.Minute)
		testkit.Do(w.t, w.Admin(), system.RaiseLevel.Call, system.RaiseLevelInput{Level: 11})
		testkit.Do(w.t, w.alice, leak.Dismiss.Call, leak.DismissInput{Input: secrets.Input{ID: db}, ObjectID: notes[0]})
		w.equal([]urn.ID{w.known(notes[0], leaking), w.known(notes[1], leaking), w.known(notes[2], second)}, []urn.ID{"", db, api})
		w.Verify()
	})
}
