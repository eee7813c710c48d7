package propose

import (
	"errors"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

func TestLargestCommandHasRoomForItsBasis(t *testing.T) {
	t.Parallel()
	errAdmitted := errors.New("the size was accepted")
	p := New(Options{Admit: func([]byte) error { return errAdmitted }})
	largest := make([]byte, 2<<20+op.MaxBasis)
	if _, err := p.Propose(t.Context(), largest); !errors.Is(err, errAdmitted) {
		t.Errorf("the largest command: %v", err)
	}
	if _, err := p.Propose(t.Context(), append(largest, 0)); !fault.Is(err, fault.PayloadTooLarge) {
		t.Errorf("one byte more: %v", err)
	}
}
