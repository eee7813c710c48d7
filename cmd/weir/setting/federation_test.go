package setting

import (
	"fmt"
	"strings"
	"testing"
)

func TestFederationAddresses(t *testing.T) {
	for _, c := range []struct{ listen, advertise, host, want string }{
		{"10.0.0.1", "", "", "{10.0.0.1:8423 }"},
		{"::", "Weir.Example.org", "", "{[::]:8423 weir.example.org:8423}"},
		{":9000", "[2001:db8::1]", "", "{:9000 [2001:db8::1]:8423}"},
		{"0.0.0.0", "", "node1", "{0.0.0.0:8423 }"},
		{"0.0.0.0", "", "", "is missing"},
		{":8423", "0.0.0.0", "", "not an address that a partner"},
		{":8423", "a.example:0", "", "not an address that a partner"},
		{":8423", "https://a.example", "", "is a URL"},
		{"8423", "", "", "has no host"},
		{"", "a.example", "", "is required"},
	} {
		env := map[string]string{"WEIR_FEDERATION_LISTEN": c.listen, "WEIR_FEDERATION_ADVERTISE": c.advertise, "WEIR_ADVERTISE": c.host}
		s, err := Load(Source{Env: func(name string) string { return env[name] }, Flag: func(string) (string, bool) { return "", false }})
		if err == nil {
			err = s.CheckHTTP()
		}
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(s.Federation)
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
