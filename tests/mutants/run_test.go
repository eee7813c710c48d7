//go:build e2e

package main

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestRunReportsTheMissedMutants(t *testing.T) {
	t.Chdir("../..")

	const layer = "tests/mutants/testdata/account"
	for _, row := range []struct {
		name      string
		options   options
		want      []string
		wantError bool
	}{
		{
			name:    "all",
			options: options{places: []string{"./" + layer + "/..."}},
			want: []string{
				"6 of 6 conditions, seed 0",
				"/account.go:9:15\tunreached\tWithdraw: closed",
				"/account.go:13:5\tsurvived\tWithdraw: amount > 1000",
				": missed 2 of 6",
				"caught 4 of 6",
			},
			wantError: true,
		},
		{
			name:    "one line",
			options: options{places: []string{layer + "/account.go:17"}},
			want:    []string{"1 of 1 conditions, seed 0", ": missed 0 of 1", "caught 1 of 1"},
		},
		{
			name:    "other conditions that no test reaches",
			options: options{places: []string{layer}, wide: true, unreached: true},
			want: []string{
				"9 of 9 conditions, seed 0",
				"/account.go:9:15\tunreached\tWithdraw: closed",
				"/account.go:21:5\tunreached\tWithdraw: amount == 0",
				"/account.go:48:18\tunreached\tMayOpen: verified",
				": missed 3 of 9",
			},
		},
		{
			name:    "a requirement",
			options: options{places: []string{layer + "/account.go:48:9"}, wide: true},
			want:    []string{"1 of 1 conditions, seed 0", ": missed 0 of 1", "caught 1 of 1"},
		},
		{
			name: "equivalent mutants",
			options: options{
				places:      []string{layer + "/account.go:9"},
				equivalents: "# A reason.\n" + layer + "/account.go Withdraw: closed\tno account is closed\n",
			},
			want: []string{"1 of 1 conditions, seed 0; 1 more in equivalent.txt", ": missed 0 of 1", "caught 1 of 1"},
		},
		{
			name:      "an equivalent mutant that is gone",
			options:   options{places: []string{layer}, equivalents: layer + "/account.go Withdraw: closed #2\n"},
			want:      []string{},
			wantError: true,
		},
	} {
		t.Run(row.name, func(t *testing.T) {
			var out strings.Builder
			row.options.tests = "."

			if err := run(t.Context(), row.options, &out); (err != nil) != row.wantError {
				t.Errorf("run returned %v, want an error: %t", err, row.wantError)
			}

			got := lines([]byte(strings.ReplaceAll(out.String(), layer, "")))
			if diff := cmp.Diff(row.want, got); diff != "" {
				t.Errorf("the report differs (-want +got):\n%s", diff)
			}
		})
	}
}
