package model_test

import (
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
)

// exchangeSteps builds a history about the object x, in which one call follows the other.
type exchangeSteps struct {
	now time.Duration
	ops []model.ExchangeOperation
}

func (s *exchangeSteps) add(in model.ExchangeInput, out model.ExchangeOutput) *exchangeSteps {
	s.now += time.Millisecond
	o := model.ExchangeOperation{Call: int64(s.now), Return: int64(s.now) + 1, Outcome: history.OK, Input: in, Output: out}
	s.ops = append(s.ops, o)

	return s
}

func (s *exchangeSteps) do(steps ...model.ExchangeStep) *exchangeSteps {
	for _, step := range steps {
		s.add(model.ExchangeInput{Step: step, Object: "x", Key: "scan", AtSender: true}, model.ExchangeOutput{})
	}

	return s
}

func (s *exchangeSteps) write(version uint64) *exchangeSteps {
	in := model.ExchangeInput{Step: model.WriteOriginal, Object: "x", Value: versionOfX(version).Value}

	return s.add(in, model.ExchangeOutput{Version: version})
}

func (s *exchangeSteps) put(digest string) *exchangeSteps {
	return s.add(model.ExchangeInput{Step: model.PutFile, Object: "x", Key: "scan", Value: digest}, model.ExchangeOutput{})
}

func (s *exchangeSteps) read(version uint64) *exchangeSteps {
	out := model.ExchangeOutput{Versions: []model.Copy{versionOfX(version)}}

	return s.add(model.ExchangeInput{Step: model.ReadCopies}, out)
}

func (s *exchangeSteps) download(key, digest string) *exchangeSteps {
	out := model.ExchangeOutput{Files: []model.FileCopy{{Object: "x", Key: key, Digest: digest}}}

	return s.add(model.ExchangeInput{Step: model.ReadCopies}, out)
}

func (s *exchangeSteps) wait(d time.Duration) *exchangeSteps {
	s.now += d

	return s
}

func versionOfX(version uint64) model.Copy {
	return model.Copy{Object: "x", Version: version, Value: string(rune('0' + version))}
}

func TestExchangeOfFilesAndPurges(t *testing.T) {
	const (
		lease          = 10 * time.Second
		share, unshare = model.ProjectOriginal, model.UnprojectOriginal
		remove, purge  = model.DeleteOriginal, model.PurgeOriginal
	)

	shared := func() *exchangeSteps { return new(exchangeSteps).write(1).put("aa").do(share) }
	corrected := func() *exchangeSteps { return shared().do(unshare).write(2).do(share) }
	restored := []model.ExchangeStep{model.RestoreCluster, model.ResumeConnector}

	for name, row := range map[string]struct {
		steps            *exchangeSteps
		confirmed, valid bool
	}{
		"a replaced file may lag":        {steps: shared().put("bb").wait(lease).download("scan", "aa"), valid: true},
		"other bytes":                    {steps: shared().download("scan", "ab")},
		"another key":                    {steps: shared().download("note", "aa")},
		"a file before its upload":       {steps: shared().download("scan", "bb").put("bb")},
		"a deleted file within a lease":  {steps: shared().do(model.DeleteFile).download("scan", "aa"), valid: true},
		"a deleted file after a lease":   {steps: shared().do(model.DeleteFile).wait(lease).download("scan", "aa")},
		"a file after its object":        {steps: shared().do(unshare).wait(lease).download("scan", "aa")},
		"a file during a suspension":     {steps: shared().do(model.SuspendConnector).wait(lease).download("scan", "aa")},
		"an earlier version":             {steps: shared().write(2).read(2).wait(lease).read(1), valid: true},
		"a version that was not written": {steps: shared().read(2)},
		"a withdrawal on its way":        {steps: corrected().read(1), valid: true},
		"withdrawn, after a lease":       {steps: corrected().wait(lease).read(1)},
		"withdrawn, after a later one":   {steps: corrected().read(2).read(1)},
		"withdrawn with a later one":     {steps: shared().write(2).do(unshare, share).wait(lease).read(1)},
		"the same version again":         {steps: shared().do(unshare, share).write(2).wait(lease).read(1), valid: true},
		"a confirmed purge":              {steps: shared().read(1).do(remove, purge), confirmed: true, valid: true},
		"an unconfirmed purge":           {steps: shared().read(1).do(remove, purge)},
		"a purge that a restore lost":    {steps: shared().read(1).do(remove, purge).do(restored...), valid: true},
		"a purged version":               {steps: shared().do(remove, purge).wait(lease).read(1), confirmed: true},
	} {
		ops := row.steps.ops
		wrong := slices.Concat(model.OnlyWritten(ops), model.HiddenWhileSuspended(lease)(ops), model.WholeFiles(lease)(ops),
			model.FinalWithdrawals(lease)(ops), model.ConfirmedPurges(map[string]bool{"x": row.confirmed})(ops))

		if v := model.Check(model.Exchange(lease), ops, time.Minute); (v.Holds() && len(wrong) == 0) != row.valid {
			t.Errorf("%s: the model is %s, and the rules report %q; want valid to be %t", name, v.Result, wrong, row.valid)
		}
	}
}
