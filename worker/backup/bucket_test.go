//go:build e2e

package backup_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/backups"
	"github.com/weir-store/weir/core/erasure"
	"github.com/weir-store/weir/storage/backup/bucket"
	"github.com/weir-store/weir/tests/s3test"
)

func TestBucket(t *testing.T) { // not parallel, because it sets the environment
	s3 := s3test.Start(t)
	for _, variable := range s3.Env() {
		name, value, _ := strings.Cut(variable, "=")
		t.Setenv(name, value)
	}
	n := newSealed(t)
	n.scheduler.Place = must(bucket.Open(s3test.Bucket+"/backups", bucket.Options{}.WithEnvironment()))
	purged := n.note("purged")
	n.attach(purged)
	n.pass(0)
	n.purge(purged)
	n.rotate(func() {})
	n.pass(31 * day)
	chunks := 0
	n.ok(n.scheduler.Place.Walk(t.Context(), "chunks", func(string) { chunks++ }))
	if n.kinds() != "F" || len(n.keyrings()) != 1 || chunks > 0 {
		t.Errorf("the bucket has the backups %s, %d keyrings and %d chunks", n.kinds(), len(n.keyrings()), chunks)
	}

	s3.Fail(s3test.DenyDelete)
	first := n.eraseAndRotate("sam")
	if e := n.erasure(first); e.Status != erasure.Erased {
		t.Errorf("the erasure is %s while the bucket has the former keyring", e.Status)
	}
	s3.Fail(func(w http.ResponseWriter, r *http.Request, service http.Handler) { service.ServeHTTP(w, r) })
	n.pass(time.Hour)
	n.confirmed(first)
	s3.Fail(func(w http.ResponseWriter, r *http.Request, service http.Handler) { // as a bucket with versioning
		w.Header().Set("X-Amz-Version-Id", "3HL4kqtJlcpXroDTDmJ")
		service.ServeHTTP(w, r)
	})
	n.confirmed(n.eraseAndRotate("kim"), formerKeyring)

	s3.Fail(func(w http.ResponseWriter, r *http.Request, _ http.Handler) {
		http.Error(w, "<Error><Code>AccessDenied</Code><Message>"+r.Header.Get("Authorization")+"</Message></Error>", http.StatusForbidden)
	})
	n.pass(day)
	if !strings.Contains(n.health().LastError, "403") || strings.Contains(n.health().LastError, s3test.AccessKey) {
		t.Errorf("the error is %q", n.health().LastError)
	}
}

func TestAForkInABucket(t *testing.T) { // not parallel, because it sets the environment
	for _, variable := range s3test.Start(t).Env() {
		name, value, _ := strings.Cut(variable, "=")
		t.Setenv(name, value)
	}

	n := newSealed(t)
	n.scheduler.Place = must(bucket.Open(s3test.Bucket+"/backups", bucket.Options{}.WithEnvironment()))
	rehearsal := n.restoreBeside(n.pass(0))
	rehearsed := rehearsal.begin()

	n.catchUp(rehearsal)
	early := n.pass(0)
	n.health(backups.Forked)
	n.forked(n.restoreNewest(), rehearsed, early)

	n.scheduler.Place = must(bucket.Open(s3test.Bucket+"/new", bucket.Options{}.WithEnvironment()))
	if n.pass(time.Minute) == early {
		t.Error("the empty prefix gets no backup, want one at once")
	}
	n.health()
}
