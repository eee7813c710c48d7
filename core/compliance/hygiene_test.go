package compliance_test

import (
	"encoding/hex"
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

const privateKey = "-----BEGIN PRIVATE KEY----- hunter2"

func TestWarningOmitsAKeyThatContainsTheSecret(t *testing.T) {
	t.Parallel()
	s := &store{Solo: testkit.New(t), t: t}
	testkit.Do(t, s.Admin(), objects.Create.Call, objects.CreateInput{Type: privateKey, Data: op.JSON(`{}`)})
	warnings := strings.Join(resultOf(s.inParts(1_000_000), "secret_hygiene").Warnings, "\n")
	if !strings.Contains(warnings, "object_type (its name is not shown)") {
		t.Errorf("no warning names the object type:\n%s", warnings)
	}
	if strings.Contains(warnings, "hunter2") || strings.Contains(warnings, hex.EncodeToString([]byte("hunter2"))) {
		t.Errorf("a warning contains the secret:\n%s", warnings)
	}
}

func TestOmittedWarningsAreCounted(t *testing.T) {
	t.Parallel()
	s := &store{Solo: testkit.New(t), t: t}
	for range 130 {
		testkit.Do(t, s.Admin(), objects.Create.Call, objects.CreateInput{Type: "note", Data: op.JSON(fmt.Sprintf(`{"key":%q}`, privateKey))})
	}
	for _, budget := range []int{70, 1_000_000} {
		r := resultOf(s.inParts(budget), "secret_hygiene")
		_, warnings := r.Problems()
		if len(r.Warnings) != 100 || r.Omitted != 30 || warnings[len(warnings)-1] != "warnings that are not listed: 30" {
			t.Errorf("with pages of %d rows: %d warnings are listed and %d omitted, want 100 and 30", budget, len(r.Warnings), r.Omitted)
		}
	}
}
