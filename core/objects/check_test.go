package objects_test

import (
	"testing"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
)

func TestChecksShareOneHashOfTheContent(t *testing.T) {
	t.Parallel()
	c := objects.Changed{Content: op.JSON(`{"a":1}`)}
	first := c.Subject()
	if first != op.SubjectOf(c.Content) {
		t.Error("the subject is not that of the content")
	}
	if c.Content = nil; c.Subject() != first {
		t.Error("the content was hashed again")
	}
}
