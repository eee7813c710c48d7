package verbs_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/cmd/weir/failure"
)

func TestFileOfItemsIsOneCall(t *testing.T) {
	const a, b = `{"amount":1,"key":"a","metric":"m"}`, `{"amount":2,"key":"b","metric":"m"}`
	many := strings.Repeat(a+",", 499) + b
	for file, want := range map[string]string{
		a: a, a + "\n" + b: a + "," + b, "[" + many + "]": many, `{"events":[` + a + `]}`: a,
		"- {metric: m, amount: 1, key: a}\r\n- {metric: m, amount: 2, key: b}\r\n": a + "," + b,
	} {
		s := &verbsShell{replies: []string{`{"items":[]}`}}
		if _, err := s.run(t, file, "usage", "record", orgID, "-f", "-"); err != nil {
			t.Fatal(err)
		}
		if got := string(s.calls[0].Input); got != `{"id":"`+orgID+`","events":[`+want+`]}` {
			t.Errorf("%.100s became %.200s", file, got)
		}
	}
}

func TestFailedItemsFailTheCommand(t *testing.T) {
	const file = "- {metric: m, amount: 1, key: a}\n- metric: m\n  amount: 2\n  key: b\n"
	const reply = `{"items":[{"status":"recorded"},{"status":"failed","error":{"code":"idempotency-key-reused","errors":[{"pointer":"/key","detail":"is used"}]}}]}`
	for _, format := range []string{"table", "json"} {
		s := &verbsShell{replies: []string{reply}}
		out, err := s.run(t, file, "usage", "record", orgID, "-f", "-", "-o", format)
		if failure.Status(err) != 5 || !strings.Contains(out, "recorded") {
			t.Fatalf("%s: %v\n%s", format, err, out)
		}
		var text strings.Builder
		failure.Print(&text, err)
		if !strings.Contains(text.String(), "1 of 2 events failed\n  standard input:4 (/events/1/key): is used\n") {
			t.Errorf("%s: %s", format, &text)
		}
	}
}

func TestBillingOutput(t *testing.T) {
	const invoice = `{"lines":[{"quantity":1,"included":0,"amount":9,"price":9},{"metric":"m","quantity":3,"included":1,"amount":8,"price":4}]}`
	for _, row := range []struct{ args, reply, input, want string }{
		{"subscription set " + orgID + " --clear-plan", `{"plan":null,"terms":null}`, `"plan":null`, "terms  -\n"},
		{"subscription set " + orgID + " --plan a", `{"terms":{"prices":[{"amount":9}]}}`, `"plan":"a"`, "\nprices\nAMOUNT\n9\n"},
		{"invoice get " + orgID + " current", invoice, `"month":"current"`, "METRIC  QUANTITY  INCLUDED  AMOUNT\n        1         0         9\nm       3         1         8\n"},
		{"invoice get " + orgID + " current -o wide", invoice, `"month":"current"`, "AMOUNT  PRICE\n"},
		{"invoice list " + orgID + " -o name", `{"items":[{"org_id":"o","month":"2027-01"}]}`, orgID, "2027-01\n"},
		{"usage record " + orgID + " --events {} --dry-run", `{"items":[{"status":"recorded"}],"dry_run":true}`, `"events":[{}]`, "dry run: nothing was changed\n"},
	} {
		s := &verbsShell{replies: []string{row.reply}}
		out, err := s.run(t, "", strings.Fields(row.args)...)
		if err != nil || !strings.Contains(out, row.want) || !strings.Contains(string(s.calls[0].Input), row.input) {
			t.Errorf("%s: %v\n%s", row.args, err, out)
		}
	}
}
