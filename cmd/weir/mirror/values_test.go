package mirror

import (
	"testing"

	"github.com/weir-store/weir/core/canon"
)

func TestEncode(t *testing.T) {
	t.Parallel()

	const null = "<NULL>"
	for _, c := range []struct {
		value string
		to    sqlType
		want  string
		whole bool
	}{
		{`null`, sqlJSON, null, true},
		{`""`, sqlText, "", true},
		{`"a\u0000"`, sqlText, null, false},
		{`1`, sqlText, null, false},
		{`"true"`, sqlBoolean, null, false},
		{`-0.0`, sqlBigint, "0", true},
		{`12.50e1`, sqlBigint, "125", true},
		{`1.5`, sqlBigint, null, false},
		{`-9223372036854775808`, sqlBigint, "-9223372036854775808", true},
		{`9223372036854775808`, sqlBigint, null, false},
		{`1e999999999`, sqlBigint, null, false},
		{`1e99999999999`, sqlBigint, null, false},
		{`9e131071`, sqlNumeric, "9e131071", true},
		{`10e131071`, sqlNumeric, null, false},
		{`1e-16383`, sqlNumeric, "1e-16383", true},
		{`1.0e-16383`, sqlNumeric, null, false},
		{`"2028-02-29"`, sqlDate, "2028-02-29", true},
		{`"0000-01-01"`, sqlDate, null, false},
		{`"today"`, sqlDate, null, false},
		{`"2027-03-01t12:00:00.5z"`, sqlTimestamp, "2027-03-01T12:00:00.5Z", true},
		{`"2027-03-01 12:00"`, sqlTimestamp, "2027-03-01T12:00:00Z", true},
		{`"2027-03-01T12:00:00-16:00"`, sqlTimestamp, "2027-03-02T04:00:00Z", true},
		{`"2016-12-31T23:59:60Z"`, sqlTimestamp, "2017-01-01T00:00:00Z", true},
		{`"infinity"`, sqlTimestamp, null, false},
		{`"\u0000"`, sqlJSON, null, false},
		{`{"a":"\\u0000"}`, sqlJSON, `{"a":"\\u0000"}`, true},
		{`{"\u0000":1,"a":[1e131072,2,"\u0000"]}`, sqlJSON, `{"a":[null,2,null]}`, false},
	} {
		value, invalid := canon.Parse([]byte(c.value))
		if invalid != nil {
			t.Fatalf("parse %s: %v", c.value, invalid)
		}

		got := null
		text, whole := encode(value, c.to)
		if text != nil {
			got = *text
		}

		if got != c.want || whole != c.whole {
			t.Errorf("encode(%s, %s) = %s, %t, want %s, %t", c.value, c.to, got, whole, c.want, c.whole)
		}
	}
}
