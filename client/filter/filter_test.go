package filter_test

import (
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/client/filter"
	"github.com/weir-store/weir/client/weirtest"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/urn"
)

func Example() {
	fmt.Println(filter.AllOf(
		filter.New("data.name = ? OR data.tags IN ?", `O'Brien "Bob"`, []string{"a", "b"}),
		filter.New("? LIKE ?", filter.Path("sale price"), filter.Like("%?", "50%")),
	))
	// Output: (data.name = "O'Brien \"Bob\"" OR data.tags IN ("a", "b")) AND (data.`sale price` LIKE "%50\\%")
}

// stored has objects with one value each, in the order of their creation.
type stored struct {
	*weirtest.Actor
	t   *testing.T
	ids []urn.ID
}

func store(t *testing.T, data ...string) *stored {
	t.Helper()
	s := &stored{Actor: weirtest.Start(t).Principal("ann"), t: t}
	for _, text := range data {
		s.ids = append(s.ids, s.Object("item", text))
	}
	return s
}

// expect fails unless a filter selects the objects with some indexes.
func (s *stored) expect(f filter.Filter, want ...int) {
	s.t.Helper()
	in := objects.ListInput{Where: objects.Where{Filter: f.String()}}
	in.Limit = 200
	page, err := objects.List.Call(s.t.Context(), s.Actor, in)

	var got []int
	for _, item := range page.Items {
		got = append(got, slices.Index(s.ids, item.ID))
	}
	if err != nil || !slices.Equal(got, want) {
		s.t.Errorf("the filter %s selects %v, %v; want %v", f, got, err, want)
	}
}

func TestTextStaysText(t *testing.T) {
	pieces := []string{
		"'", `"`, "`", `\`, `\`, "%", "%", "_", "?", ")", "(", ",", " or ", "--", "\n", "\x00", "\x7f", "\u2028", "é", "😀",
		"a", `\u0022`, "' or id != '", `" or id != "`,
	}
	random := rand.New(rand.NewPCG(1, 2))
	var texts, data []string
	for range 120 {
		var b strings.Builder
		for range random.IntN(4) {
			b.WriteString(pieces[random.IntN(len(pieces))])
		}

		encoded, _ := json.Marshal(map[string]any{"v": b.String(), "by": map[string]int{"." + b.String(): 1}})
		texts = append(texts, b.String())
		data = append(data, string(encoded))
	}

	s := store(t, data...)
	for _, text := range texts {
		where := func(holds func(string, string) bool) (indexes []int) {
			for i, other := range texts {
				if holds(other, text) {
					indexes = append(indexes, i)
				}
			}
			return indexes
		}

		equal := where(func(a, b string) bool { return a == b })
		s.expect(filter.New("data.v = ?", text), equal...)
		s.expect(filter.New("data.v != '?''?' AND ?", filter.New("data.v IN ?", []any{text, 1})), equal...)
		s.expect(filter.New("? = 1", filter.Path("by", "."+text)), equal...)
		s.expect(filter.New("data.v LIKE ?", filter.Like("?", text)), equal...)
		s.expect(filter.New("data.v LIKE ?", filter.Like("?%", text)), where(strings.HasPrefix)...)
		s.expect(filter.New("data.v LIKE ?", filter.Like("%?", text)), where(strings.HasSuffix)...)
		s.expect(filter.New("data.v LIKE ?", filter.Like("%?%", text)), where(strings.Contains)...)
	}
}

func TestValues(t *testing.T) {
	s := store(t, `{"v":12345678901234567890123}`, `{"v":12345678901234567890124}`, `{"v":0.1}`, `{"v":true}`, `{}`,
		`{"v":"2027-03-01T11:00:00.5Z"}`, `{"v":0.10000000000000000001}`, `{"v":-1e21}`)
	large, _ := new(big.Int).SetString("12345678901234567890123", 10)
	noon := time.Date(2027, 3, 1, 12, 0, 0, 5e8, time.FixedZone("", 3600))

	values := []any{large, json.Number("12345678901234567890124"), 0.1, true, nil, noon}
	for i, value := range append(values, json.Number("0.10000000000000000001"), -1e21) {
		s.expect(filter.New("data.v = ?", value), i)
	}

	all := []int{0, 1, 2, 3, 4, 5, 6, 7}
	s.expect(filter.New("id IN ?", s.ids[1:3]), 1, 2)
	s.expect(filter.New("id IN ?", []string(nil)))
	s.expect(filter.New("data.v NOT IN ?", []int{}), all...)
	s.expect(filter.New("id IN ? OR id IN ?", []int{}, filter.New("SELECT id FROM item WHERE data.v = ?", true)), 3)
	s.expect(filter.AllOf(), all...)
	s.expect(filter.AnyOf())

	either := filter.AnyOf(filter.New("data.v = ?", true), filter.New("data.v = ?", 0.1))
	s.expect(filter.New("id = ? AND ?", s.ids[3], either), 3)
}

func TestTimesRangesAndSteps(t *testing.T) {
	s := store(t, `{"at":"2027-03-01 12:00:00+01"}`, `{"at":"2027-03-02"}`)
	s.ids = append(s.ids, s.Object("item", fmt.Sprintf(`{"made by":%q}`, s.ids[0])))
	at := time.Date(2027, 3, 1, 11, 0, 0, 0, time.UTC)

	s.expect(filter.New("data.at BETWEEN time(?) AND time(?)", at, "2027-03-01 23:00"), 0)
	s.expect(filter.New("?->data.at = time(?)", filter.Path("made by"), at), 2)
}

func TestMistakesAreRefused(t *testing.T) {
	s := store(t)
	for _, f := range []filter.Filter{
		filter.New("data.v = '?'", "a"),
		filter.New(`data.v = "\"?"`, "a"),
		filter.New("data.v = '"),
		filter.New("data.v = ?"),
		filter.New("data.v = ?", "\xff"),
		filter.New("data.v = ?", math.NaN()),
		filter.New("data.v = ?", json.Number("1 OR id != 1")),
		filter.New("data.v = ?", map[string]int{}),
		filter.New("data.v IN ?", [][]int{{1}}),
		filter.New("data.v LIKE ?", filter.Like("%", "a")),
		filter.AnyOf(filter.New("id != 1"), filter.New("?")),
	} {
		_, err := objects.List.Call(t.Context(), s.Actor, objects.ListInput{Where: objects.Where{Filter: f.String()}})
		if f.Err() == nil || !fault.Is(err, fault.ValidationFailed) {
			t.Errorf("the filter %s has the error %v and gets %v, want both to refuse it", f, f.Err(), err)
		}
	}
}
