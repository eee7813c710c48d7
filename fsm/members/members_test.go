package members_test

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/fsm/members"
)

const reservation = `{"jobs":[{},{"id":"a","backoff":{"policy":"a\"long\\"},"grant":["x","y",""],"unknown":{"name":"0123456789"},` +
	`"payload":{"id":"b","result":"}]"},"error":null,"name":"short"}]}`

func TestLargeMembers(t *testing.T) {
	t.Parallel()
	var got []string
	for _, m := range members.Large(job.Reserve.Output, []byte(reservation), 10) {
		got = append(got, fmt.Sprint(m.ID, " ", m.Path, " ", reservation[m.Start:m.End]))
	}
	want := []string{
		`a /jobs/1/backoff/policy "policy":"a\"long\\"`,
		`a /jobs/1/grant "grant":["x","y",""]`,
		`a /jobs/1/payload "payload":{"id":"b","result":"}]"}`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func FuzzLargeMembers(f *testing.F) {
	f.Add([]byte(reservation))
	f.Add([]byte(`{"jobs":[{"payload":"\`))
	f.Fuzz(func(t *testing.T, doc []byte) {
		end := 0
		for _, m := range members.Large(job.Reserve.Output, doc, 1) {
			if m.Start <= end || !bytes.HasSuffix(doc[m.Start:m.End], m.Value) {
				t.Fatalf("%+v overlaps the member before it, or does not end with its value", m)
			}
			end = m.End
		}
	})
}
