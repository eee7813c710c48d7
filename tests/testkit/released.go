package testkit

import (
	"embed"
	"encoding/base64"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/solo"
	"github.com/weir-store/weir/storage/memdb"
)

// releasedLog has the entries that commit b4788ed wrote for these calls, each in base64.
// Registered and verified are, with the password Correct-Horse-7 unless another is named:
// ann@bücher.example, kim@maİl.example, jo@bücher.example (Correct-Horse-8),
// jo@xn--bcher-kva.example (Correct-Horse-9), and eve@example.com, whose password is
// Café-Horse-7 with a decomposed é. Registered only is new@bücher.example. ReleasedUser
// has an organization with invitations to Jane.Doe@corp.example and zoe@bücher.example,
// and objects of the types "café" (decomposed), " note " and "note". An entry of the
// registry has the tags "café" (decomposed) and " food ", and ReleasedUser a relationship
// " chéf " (decomposed) to bob. A rule forbids to delete objects of the type "café" (decomposed), and the
// principals "." and ".." exist.
//
//go:embed testdata/released.log
var releasedLog embed.FS

// ReleasedUser owns what there is in the store of Released.
const ReleasedUser urn.ID = "usr_01890a5d0c1e7000a0000000000000a1"

// Released is a store whose log was written by commit b4788ed.
func Released(tb testing.TB) *Solo {
	tb.Helper()
	s := empty(tb, memdb.New(), core.NewCatalog())
	log, err := releasedLog.ReadFile("testdata/released.log")
	if err != nil {
		tb.Fatal(err)
	}
	for line := range strings.Lines(string(log)) {
		data, err := base64.StdEncoding.DecodeString(strings.TrimSpace(line))
		if err != nil {
			tb.Fatal(err)
		}
		s.Append(data)
	}
	s.Root = solo.RootToken.Reveal()
	s.Clock.Advance(time.Hour)
	return s
}
