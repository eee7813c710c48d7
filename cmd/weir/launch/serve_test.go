package launch

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/server"
)

type printer interface{ Print() }

func TestMissingService(t *testing.T) {
	declared := *system.Ops
	defer func() { *system.Ops = declared }()
	op.NewQuery(system.Ops, op.Spec[struct{}, op.Nothing]{
		Name: "print", Access: op.Open("read"), Needs: []op.Service{op.ServiceOf[printer]()},
		Prepare: func(op.Env, *struct{}) (string, error) { return "", nil },
	}, nil)
	keys, err := server.RandomKeys()
	if err != nil {
		t.Fatal(err)
	}
	_, err = open(server.Config{NodeID: "n1", Data: t.TempDir(), Listen: "127.0.0.1:0", Keys: keys, Log: slog.New(slog.DiscardHandler)})
	if failure.Status(err) != 2 || !strings.Contains(err.Error(), "cluster.print needs the service launch.printer") {
		t.Errorf("exit status %d: %v", failure.Status(err), err)
	}
}
