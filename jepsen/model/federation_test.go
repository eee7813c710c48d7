package model_test

import (
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
)

func TestExchange(t *testing.T) {
	const lease = 10 * time.Second
	type ops = []model.ExchangeOperation
	// Each call takes half a second.
	call := func(second int64, in model.ExchangeInput, out model.ExchangeOutput) model.ExchangeOperation {
		at := second * int64(time.Second)
		return model.ExchangeOperation{Call: at, Return: at + int64(time.Second/2), Outcome: history.OK, Input: in, Output: out}
	}
	sender := func(second int64, step model.ExchangeStep) model.ExchangeOperation {
		return call(second, model.ExchangeInput{Step: step, Object: "x", AtSender: true}, model.ExchangeOutput{})
	}
	receiver := func(second int64, step model.ExchangeStep) model.ExchangeOperation {
		return call(second, model.ExchangeInput{Step: step}, model.ExchangeOutput{})
	}
	write := func(second int64, c model.Copy) model.ExchangeOperation {
		return call(second, model.ExchangeInput{Step: model.WriteOriginal, Object: c.Object, Value: c.Value}, model.ExchangeOutput{Version: c.Version})
	}
	read := func(second int64, copies ...model.Copy) model.ExchangeOperation {
		return call(second, model.ExchangeInput{Step: model.ReadCopies}, model.ExchangeOutput{Copies: copies})
	}
	ended := func(o model.ExchangeOperation, outcome history.Outcome) model.ExchangeOperation {
		o.Outcome = outcome
		if outcome == history.Unknown {
			o.Return = history.Never
		}
		return o
	}
	v1, v2 := model.Copy{Object: "x", Version: 1, Value: "one"}, model.Copy{Object: "x", Version: 2, Value: "two"}
	project, backup := sender(3, model.ProjectOriginal), sender(4, model.BackupCluster)
	resumed := sender(8, model.ResumeConnector)
	for _, row := range []struct {
		name  string
		ops   ops
		valid bool
	}{
		{"a copy may lag and be absent", ops{project, read(30, v1), read(31), read(32, v2)}, true},
		{"never projected", ops{read(4, v1)}, false},
		{"projection failed", ops{ended(project, history.Nothing), read(4, v1)}, false},
		{"projection unknown", ops{ended(project, history.Unknown), read(4, v1)}, true},
		{"within the lease", ops{project, sender(5, model.UnprojectOriginal), read(15, v1)}, true},
		{"after the lease", ops{project, sender(5, model.UnprojectOriginal), read(16, v1)}, false},
		{"deleted", ops{project, sender(5, model.DeleteOriginal), read(16, v1)}, false},
		{"withdrawal unknown", ops{project, ended(sender(5, model.DeleteOriginal), history.Unknown), read(60, v1)}, true},
		{"a second withdrawal extends nothing", ops{project, sender(5, model.UnprojectOriginal), sender(9, model.DeleteOriginal), read(16, v1)}, false},
		{"withdrawal lost by a restore", ops{project, backup, sender(5, model.DeleteOriginal), sender(7, model.RestoreCluster), resumed, read(30, v1)}, true},
		{"projection lost by a restore", ops{backup, sender(5, model.ProjectOriginal), sender(7, model.RestoreCluster), resumed, read(30, v1)}, false},
		{"version goes back", ops{project, read(4, v2), read(5), read(6, v1)}, false},
		{"concurrent reads", ops{project, read(4, v2), read(4, v1)}, true},
		{"new epoch", ops{project, read(4, v2), receiver(5, model.RestoreCluster), receiver(6, model.ResumeConnector), read(7, v1)}, true},
		{"other content", ops{project, read(4, model.Copy{Object: "x", Version: 1, Value: "three"})}, false},
		{"content of another version", ops{project, read(4, model.Copy{Object: "x", Version: 1, Value: "two"})}, false},
		{"two copies", ops{project, read(4, v1, v1)}, false},
		{"suspended by the receiver", ops{project, receiver(4, model.SuspendConnector), read(5, v1)}, false},
		{"resumed by the other side", ops{project, receiver(4, model.SuspendConnector), resumed, read(9, v1)}, false},
		{"suspended by the sender", ops{project, sender(4, model.SuspendConnector), read(14, v1)}, true},
		{"suspended for a lease", ops{project, sender(4, model.SuspendConnector), read(15, v1)}, false},
		{"resumed", ops{project, sender(4, model.SuspendConnector), resumed, read(15, v1)}, true},
	} {
		all := append(ops{write(1, v1), write(2, v2)}, row.ops...)
		wrong := slices.Concat(model.OnlyWritten(all), model.VersionsGrow(all), model.HiddenWhileSuspended(lease)(all))
		if v := model.Check(model.Exchange(lease), all, time.Minute); (v.Holds() && len(wrong) == 0) != row.valid {
			t.Errorf("%s: the model is %s, and the rules report %q", row.name, v.Result, wrong)
		}
	}
}
