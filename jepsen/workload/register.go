package workload

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"sync/atomic"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
)

// registerLoad writes and reads objects and their versions from several clients. Most writes are
// conditional.
type registerLoad struct {
	Recorded[model.RegisterInput, model.RegisterOutput]
	token  string
	values atomic.Uint64
}

// register is an object with the newest version that its clients know.
type register struct {
	id   urn.ID
	seen atomic.Uint64
}

// content is the data of an object.
type content struct {
	Value string `json:"value"`
}

var firstVersion = model.RegisterOutput{Version: 1, Value: "first"}

func (w *registerLoad) prepare(ctx context.Context, c *Cluster) (err error) {
	w.token, err = c.User(ctx, "register-writer")
	return err
}

func (w *registerLoad) begin(ctx context.Context, r *rand.Rand, _ int) (*register, error) {
	o, err := objects.Create.Call(ctx, w.Cluster.OnRandomNode(r, w.token), objects.CreateInput{Type: "register", Data: Encode(firstVersion.Value)})
	x := &register{id: o.ID}
	x.seen.Store(1)
	return x, err
}

func (w *registerLoad) turn(ctx context.Context, r *rand.Rand, client int, x *register) history.Outcome {
	in := model.RegisterInput{Object: string(x.id)}
	switch n := r.IntN(20); {
	case n < 8:
		in.Expect = x.seen.Load()
		fallthrough
	case n < 10:
		in.Write = fmt.Sprintf("v%d", w.values.Add(1))
	case n < 13:
		in.Version = 1 + r.Uint64N(x.seen.Load()+1)
	}
	runner := w.Cluster.OnRandomNode(r, w.token)
	return w.Record(ctx, client, in, func(ctx context.Context) (model.RegisterOutput, error) {
		return x.call(ctx, runner, in)
	})
}

func (x *register) call(ctx context.Context, runner op.Runner, in model.RegisterInput) (model.RegisterOutput, error) {
	var o objects.Object
	var err error
	if in.Write == "" {
		o, err = objects.Get.Call(ctx, runner, objects.GetInput{ID: x.id, Version: in.Version})
	} else {
		o, err = objects.Update.Call(ctx, runner, objects.UpdateInput{ID: x.id, Data: Encode(in.Write), Version: in.Expect})
	}
	if f, ok := fault.Of(err); ok && f.Code == fault.VersionConflict {
		x.learn(f)
	}
	if err != nil {
		return model.RegisterOutput{}, err
	}
	if in.Version == 0 {
		x.seen.Store(o.Version)
	}
	return model.RegisterOutput{Version: o.Version, Value: Decode(o.Data)}, nil
}

// learn takes the current version from the error of a conditional write.
func (x *register) learn(f *fault.Fault) {
	for _, m := range f.Members {
		if n, ok := m.Value.(uint64); ok && m.Name == "current" {
			x.seen.Store(n)
		}
	}
}

// Judge implements Workload.
func (w *registerLoad) Judge(_ context.Context, end *End) (Result, error) {
	return Judge(w.name, end, model.Register(firstVersion), w.History.Operations(), model.OneValue)
}

// Encode returns the data of an object with a value.
func Encode(value string) op.JSON { return op.JSON(`{"value":"` + value + `"}`) }

// Decode returns the value in the data of an object, or the reason why it has none.
func Decode(data op.JSON) string {
	var c content
	if err := json.Unmarshal(data, &c); err != nil {
		return "unreadable: " + err.Error()
	}
	return c.Value
}
