package contract_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

func TestEntriesOfAnInputHaveTheBudgetOfAValidation(t *testing.T) {
	t.Parallel()
	var entries []string
	for i := range 64 {
		entries = append(entries, fmt.Sprintf(`"data.lines.a%d":"data.lines.b%d"`, i, i))
	}

	trial := `"type":"order","schema":{},"renamed":{` + strings.Join(entries, ",") + "}"
	order := func(lines int) string { return `"data":{"lines":[` + strings.Repeat("0,", lines) + `{"a0":1,"b0":2}]}` }

	s := story.New(t, testkit.New(t))
	s.Play(`una contract.validate {` + trial + "," + order(10_000) + `} -> errors.*.code=renamed
		una contract.validate {` + trial + "," + order(100_000) + `} -> evaluation-limit
		una object.create {"type":"order",` + order(100_000) + `}
		una contract.check {` + trial + `} -> items.0.errors.*.code=evaluation-limit`)
}
