package sample

import (
	"testing"

	"github.com/weir-store/weir/tests/size"
)

var rows = size.Of(1, 2)

type fixture struct{}

func (fixture) fill() int { return rows }

func TestDirect(t *testing.T) { t.Log(size.Sample(2, []int{1, 2})) }

func TestThroughAMethod(t *testing.T) { t.Log(fixture{}.fill()) }

func TestWithAnEqualName(t *testing.T) {
	rows := 3
	t.Log(rows, fixture{})
}

func TestLong(t *testing.T) { size.Long(t) }
