package objects_test

import (
	"testing"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
)

func TestChecksShareOneHashOfTheContent(t *testing.T) {
	t.Parallel()
	c := objects.Mutation{Content: op.PlainText([]byte(`{"a":1}`))}
	first := c.Subject()
	if first != op.SubjectOf([]byte(`{"a":1}`)) {
		t.Error("the subject is not that of the content")
	}
	c.Content = op.PlainText(nil)
	if c.Subject() != first {
		t.Error("the content was hashed again")
	}
}
