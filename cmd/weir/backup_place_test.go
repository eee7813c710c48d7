package main

import (
	"errors"
	"strconv"
	"testing"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/places"
)

func TestPlacesOfBackups(t *testing.T) {
	t.Parallel()
	for _, row := range []struct{ place, path string }{
		{"/tmp/x", "/tmp/x"},
		{"x/y", "x/y"},
		{"file:/tmp/x", "/tmp/x"},
		{"file:///tmp/x/", "/tmp/x"},
		{"FILE:///tmp/x", "/tmp/x"},
		{"file:///tmp/my%20backups%3F", "/tmp/my backups?"},
		{"file:///tmp/Zürich", "/tmp/Zürich"},
		{"./file:/tmp/x", "file:/tmp/x"}, // where older versions put file:/tmp/x
		{"/tmp/a%20b", "/tmp/a%20b"},
		{"daily:1", "daily:1"},
		{"file://host/tmp/x", ""},
		{"file://tmp", ""},
		{"file:tmp/x", ""},
		{"file:", ""},
		{"file:///tmp/x?y", ""},
		{"file:///tmp/x#y", ""},
		{"file:///tmp/100%", ""},
		{"s3:/bucket/x", ""},
		{"s3:bucket", ""},
		{"ftp://host/x", ""},
		{"", ""},
	} {
		t.Run(row.place, func(t *testing.T) {
			depot, err := new(places.Flags).Open(row.place)
			var usage *failure.UsageError
			if row.path == "" && errors.As(err, &usage) && usage.Fix != "" {
				return
			}
			if err != nil || depot.String() != row.path {
				t.Errorf("got %v %v, want %q", depot, err, row.path)
			}
		})
	}
}

// Without credentials a bucket opens only if the IAM role is asked for. Open sends no request.
func TestBucketWithAnIAMRole(t *testing.T) {
	for _, name := range []string{"ACCESS_KEY_ID", "SECRET_ACCESS_KEY", "WEB_IDENTITY_TOKEN_FILE"} {
		t.Setenv("AWS_"+name, "")
		t.Setenv("WEIR_S3_"+name, "")
	}
	for _, role := range []bool{false, true} {
		var p places.Flags
		c := &cobra.Command{}
		p.Register(c)
		if err := c.ParseFlags([]string{"--s3-endpoint=http://127.0.0.1:9", "--s3-iam-role=" + strconv.FormatBool(role)}); err != nil {
			t.Fatal(err)
		}
		if _, err := p.Open("s3://backups"); (err == nil) != role {
			t.Errorf("with the role %v: %v", role, err)
		}
	}
}
