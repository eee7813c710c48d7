package bucket_test

import (
	"errors"
	"io/fs"
	"testing"

	"github.com/weir-store/weir/storage/backup/bucket"
)

func TestUploadToALockedBucket(t *testing.T) {
	for name, row := range map[string]struct {
		lost      int    // responses
		conflicts int    // with other uploads
		stored    string // before
		ok        bool
	}{
		"a new object":                 {0, 0, "", true},
		"a repeated upload":            {1, 0, "", true},
		"an upload in progress":        {0, 1, "", true},
		"the same object":              {0, 0, "content", true},
		"an object of another content": {0, 0, "contents", false},
	} {
		t.Run(name, func(t *testing.T) {
			l := startLocked(t)
			l.lost, l.conflicts = row.lost, row.conflicts
			if row.stored != "" {
				l.objects["/weir/prod/file"] = []byte(row.stored)
			}
			b := open(t, l.URL, "weir/prod")
			if err := b.Put(t.Context(), "file", []byte("content")); (err == nil) != row.ok {
				t.Error(err)
			}
			if stored := string(l.objects["/weir/prod/file"]); row.ok != (stored == "content") {
				t.Errorf("stored is %q", stored)
			}
		})
	}
}

func TestSizeOfAnObject(t *testing.T) {
	l := startLocked(t)
	l.objects["/weir/prod/file"] = []byte("content")
	b := open(t, l.URL, "weir/prod")
	if size, err := b.Size(t.Context(), "file"); size != 7 || err != nil {
		t.Errorf("%d bytes, %v", size, err)
	}
	if _, err := b.Size(t.Context(), "other"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a missing object: %v", err)
	}
}

// Keys are used before a web identity token, and that before an IAM role, which is used
// only if an option asks for it.
func TestCredentials(t *testing.T) {
	identity := map[string]string{"AWS_ROLE_ARN": role, "AWS_WEB_IDENTITY_TOKEN_FILE": "token"}
	for name, row := range map[string]struct {
		env              map[string]string
		iamRole          bool
		ok               bool
		tokens, metadata int // requests
	}{
		"keys":                      {map[string]string{"AWS_ACCESS_KEY_ID": user, "AWS_SECRET_ACCESS_KEY": secret, "AWS_WEB_IDENTITY_TOKEN_FILE": "token"}, true, true, 0, 0},
		"a web identity":            {identity, false, true, 1, 0},
		"a web identity and a role": {identity, true, true, 1, 0},
		"a web identity that the service refuses": {map[string]string{"AWS_ROLE_ARN": "arn:aws:iam::1:role/x", "AWS_WEB_IDENTITY_TOKEN_FILE": "token"}, true, false, 1, 0},
		"an IAM role": {nil, true, true, 0, 3},
		"nothing":     {nil, false, false, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			l := startLocked(t)
			for name, value := range row.env {
				if value == "token" {
					value = l.token
				}
				t.Setenv(name, value)
			}
			b, err := bucket.Open("weir", bucket.Options{IAMRole: row.iamRole}.WithEnvironment())
			if err == nil {
				err = b.Put(t.Context(), "file", []byte("content"))
			}
			if (err == nil) != row.ok || l.tokens != row.tokens || l.metadata != row.metadata {
				t.Errorf("%v, with %d requests for tokens and %d for metadata", err, l.tokens, l.metadata)
			}
		})
	}
}
