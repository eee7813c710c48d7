package objects

import (
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// withObjects is implemented by each output of a command that has content.
type withObjects interface{ objects() []*Object }

func (o *Object) objects() []*Object { return []*Object{o} }

func (o *CreateManyOutput) objects() []*Object {
	all := make([]*Object, len(o.Items))
	for i := range o.Items {
		all[i] = &o.Items[i]
	}
	return all
}

// Repeat returns the output of an earlier command for a repeated call, with the content that the caller may see now. Beyond the budget
// of work it omits the content, because an error would suggest that the command was not applied.
func Repeat(tx *op.Tx, o *op.Operation, output op.JSON) (op.JSON, error) {
	if !o.ShowsContent || !feature.ReadChecks.Enabled(tx) {
		return output, nil
	}
	state.Charge(tx, 2*len(output)*state.ByteWork)
	return op.EditOutput(o, output, func(out any) {
		rest := out.(withObjects).objects()
		tx.WithinBudget(func() {
			for len(rest) > 0 {
				rest[0].showAgain(tx.View(), Recipient{Authorized: o.EchoesContent})
				rest = rest[1:]
			}
		})
		for _, object := range rest {
			object.withhold()
		}
	})
}

// showAgain replaces the content of an earlier output, if it had any.
func (o *Object) showAgain(v *op.View, to Recipient) {
	if o.Data == nil {
		return
	}
	state.Charge(v, state.RecordWork)
	id, n := o.storedVersion()
	if x, ok := FindVersion(v, id, n); ok {
		ReadWork.Charge(v, x.Size)
		if out := x.Output(v, to); out.Err == nil {
			o.show(out)
			return
		}
	}
	o.withhold()
}

// Reread returns the content of the version in the output of a command, as the caller may see it now. It has no data if
// the output had none, so it shows nothing that the reply does not.
func (o *Object) Reread(v *op.View) Output {
	id, n := o.storedVersion()
	x, ok := FindVersion(v, id, n)
	if !ok || o.Data == nil {
		return Output{}
	}

	return x.Output(v, Recipient{})
}

// withhold removes the content, and the warning, which can name a part of it.
func (o *Object) withhold() { o.Data, o.Redacted, o.Warning = nil, nil, "" }
