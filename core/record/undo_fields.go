package record

import (
	"reflect"

	"github.com/weir-store/weir/core/fieldundo"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// revertFields reverts the name, the status, the description and the remaining content independently. The remaining
// content is one value, since its parts can depend on each other: the headers of a webhook are meant for its URL.
func (s *Store[R]) revertFields(tx *op.Tx, id urn.ID, before, after state.View) error {
	now, _ := s.Find(tx, id)
	earlier, _ := s.Find(before, id)
	later, _ := s.Find(after, id)
	next := new(*now)
	was := new(*earlier)
	set := new(*later)

	var u fieldundo.Undo
	u.Require(s.kind.Fields(now).archived() == s.kind.Fields(set).archived())
	u.Require(s.kind.Fields(now).OwnerID == s.kind.Fields(was).OwnerID)
	for i, text := range s.kind.texts(next) {
		fieldundo.Value(&u, text, *s.kind.texts(was)[i], *s.kind.texts(set)[i])
		*s.kind.texts(was)[i] = *text
		*s.kind.texts(set)[i] = *text
	}

	if !reflect.DeepEqual(s.kind.content(was), s.kind.content(set)) {
		u.Require(reflect.DeepEqual(s.kind.content(next), s.kind.content(set)))
		copyFields(s.kind.content(next), s.kind.content(was))
	}

	if err := u.Err(); err != nil {
		return err
	}

	return s.restore(tx, now, next)
}

// texts returns pointers to the name, the status, and the description if the kind has one.
func (k *Kind[R]) texts(r *R) []*string {
	f := k.Fields(r)
	all := []*string{f.Name, f.Status}
	if description := reflect.ValueOf(r).Elem().FieldByName("Description"); description.Kind() == reflect.String {
		all = append(all, description.Addr().Interface().(*string))
	}

	return all
}
