package mirror

import (
	"strings"
	"testing"
)

func TestMalformedURLsDoNotShowTheirPassword(t *testing.T) {
	t.Parallel()

	for _, text := range []string{
		"mysql://u:planted@127.0.0.1/db",
		"host=127.0.0.1 password=planted",
		"postgres://u:12/planted@127.0.0.1/db",
		"postgres://u:a@planted@127.0.0.1/db",
		"postgres://u:12?planted=a@127.0.0.1/db",
		"postgres://u:planted%zz@127.0.0.1/db",
		"postgres://u:planted/db",
		"postgres://u@127.0.0.1/db?password=planted&sslmode=planted",
		"postgres://u:planted@127.0.0.1/db?sslmode=verify-full&sslrootcert=/missing",
	} {
		if _, _, err := parseURL(text); err == nil || strings.Contains(err.Error(), "planted") {
			t.Errorf("parseURL(%q) has the error %v, want one without the password", text, err)
		}
	}
}

func TestPasswordInURL(t *testing.T) {
	t.Parallel()

	for text, want := range map[string]bool{
		"postgres://u@127.0.0.1:5432/db":         false,
		"postgresql://u:a%40b@127.0.0.1/db":      true,
		"postgres://127.0.0.1/db?password=a%40b": true,
	} {
		config, got, err := parseURL(text)
		if err != nil || got != want || (want && config.Password != "a@b") {
			t.Errorf("parseURL(%q) = %t, %v, want %t, and the password a@b", text, got, err, want)
		}
	}
}
