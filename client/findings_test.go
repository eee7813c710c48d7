package client_test

import (
	"context"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/wire"
)

func TestDeleteReportsFindings(t *testing.T) {
	var logged strings.Builder
	defer slog.SetDefault(slog.Default())
	slog.SetDefault(slog.New(slog.NewTextHandler(&logged, nil)))

	warned := answer(204, http.Header{wire.HeaderFindings: {`[{"code":"referrers-ignored","detail":"d"}]`}}, "")
	plain := open(t, &servers{script: []step{warned, answer(204, nil, ""), warned}}, three)

	var got []op.GuardFinding
	handled := plain.WithFindingsHandler(func(_ context.Context, all []op.GuardFinding) { got = append(got, all...) })
	for _, c := range []op.Runner{handled.WithToken(token), handled, plain} {
		in := objects.DeleteInput{ID: "obj_01890a5d0c1e7000a000000000000003"}
		if _, err := objects.Delete.Call(t.Context(), c, in); err != nil {
			t.Fatal(err)
		}
	}

	if want := []op.GuardFinding{{Code: "referrers-ignored", Detail: "d"}}; !slices.Equal(got, want) {
		t.Errorf("the handler got %v, want %v", got, want)
	}

	if strings.Count(logged.String(), "referrers-ignored") != 1 {
		t.Errorf("the log has %q, want the finding of the client without a handler", &logged)
	}
}
