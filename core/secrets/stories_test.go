package secrets_test

import (
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/tests/fixture/inspect"
	"github.com/weir-store/weir/tests/testkit/story"
)

var functions = inspect.Functions{
	"held": func(v *op.View, in inspect.Input) any { return secrets.IsHeld(v, in.Secret) },
	"accepted": func(v *op.View, in inspect.Input) any {
		s, _ := secrets.Find(v, in.Secret)
		return secrets.VisibleByAccepted(v, s)
	},
	"stored": func(v *op.View, in inspect.Input) any {
		s, _ := secrets.Find(v, in.Secret)
		_, ok := s.Stored(v, 1)

		return ok
	},
}

func TestOnlyManagersChangeASecret(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/managers.txt", functions.Open)
}

func TestSecretsStayInTheirOrganization(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/organizations.txt", functions.Open)
}

func TestRefusalsNameTheirCause(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/refusals.txt", functions.Open)
}

func TestOffersAndBlocks(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/offers.txt", functions.Open)
}
