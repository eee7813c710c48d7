package notifications_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/fixture/teamtest"
	"github.com/weir-store/weir/tests/testkit"
)

func TestPreferenceInputs(t *testing.T) {
	s := teamtest.New(t)
	const get, set = "notification.preferences", "notification.set_preferences"
	many := make([]string, 101)
	for i := range many {
		many[i] = fmt.Sprintf(`"t%d":{}`, i)
	}

	for _, c := range [][2]string{
		{`{"topics":{"billing":{"in_app":"daily"}}}`, "/topics/billing/in_app"},
		{`{"topics":{"billing":{"webhook":"daily"}}}`, "validation-failed"},
		{`{"topics":{"billing":{"sms":"off"}}}`, "sms"},
		{`{"topics":{"security":{"email":"daily"}}}`, "only immediate"},
		{`{"topics":{"a/b":{}}}`, "/topics/a~1b"},
		{`{"topics":{` + strings.Join(many, ",") + `}}`, "at most 100"},
		{`{"daily_hour":24}`, "/daily_hour"},
		{`{"daily_hour":-1}`, "/daily_hour"},
		{`{"timezone":"Mars/Olympus"}`, "/timezone"},
		{`{"quiet_hours":{"start":"7:00","end":"08:00"}}`, "/quiet_hours/start"},
		{`{"quiet_hours":{"start":"07:00","end":"24:00"}}`, "/quiet_hours/end"},
		{`{"quiet_hours":{"start":"07:00","end":"07:00"}}`, "must differ"},
	} {
		s.Expect("bob", set, c[0], c[1])
	}

	for _, want := range []string{
		`{"topics":{"*":{"email":"off"},"security":{"email":"immediate"}},"daily_hour":0,"timezone":"Asia/Tokyo","quiet_hours":{"start":"22:00","end":"07:00"},"email":"none"}`,
		`{"topics":{},"daily_hour":9,"timezone":"UTC","email":"none"}`,
	} {
		// The outputs are compared byte for byte, so they are not decoded.
		for _, call := range []*op.Call{{Op: set, Input: op.JSON(want)}, {Op: get, Input: op.JSON(`{}`)}} {
			reply, err := s.Users["bob"].Run(t.Context(), call)
			if err != nil {
				t.Fatalf("%s: %v", call.Op, err)
			}
			testkit.EqualText(t, string(reply.Output), want)
		}
	}

	s.Verify()
}
