package op_test

import (
	"context"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/op"
)

type clock interface{ Now() string }

type fixed string

func (f fixed) Now() string { return string(f) }

func TestServices(t *testing.T) {
	set := &op.Set{Noun: "probe"}
	c := op.NewQuery(set, op.Spec[struct{}, op.Nothing]{
		Name: "time", Access: op.Open("read"), Needs: []op.Service{op.ServiceOf[clock]()},
		Prepare: func(op.Env, *struct{}) (string, error) { return "", nil },
	}, func(*op.View, struct{}) (op.Nothing, error) { return op.Nothing{}, nil })
	catalog, services := op.NewCatalog(set), op.Services{}
	if err := services.Missing(catalog); err == nil || !strings.Contains(err.Error(), "probe.time") || !strings.Contains(err.Error(), "clock") {
		t.Errorf("without the service: %v", err)
	}
	op.Provide[clock](services, fixed("noon"))
	if err := services.Missing(catalog); err != nil {
		t.Error(err)
	}
	if got := services.For(c.Operation, op.ServiceOf[clock]()).(clock).Now(); got != "noon" {
		t.Errorf("got %q", got)
	}
	defer func() {
		if recover() == nil {
			t.Error("a service that is not declared can be used")
		}
	}()
	services.For(c.Operation, op.ServiceOf[context.Context]())
}
