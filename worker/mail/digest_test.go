package mail_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/tests/testkit"
)

func (w *mailWorld) daily(u user, hour int, zone string) {
	w.t.Helper()
	w.Call(u, "notification.set_preferences", `{"topics":{"*":{"email":"daily"},"urgent":{"email":"immediate"}},"daily_hour":%d,"timezone":%q}`, hour, zone)
}

// Each local date has one digest, also where the clock skips or repeats its hour.
func TestDigestAcrossDaylightSaving(t *testing.T) {
	for _, c := range []struct {
		zone, change string
		hour         int
		// shifted is the time of the digest on the date of the change, if it differs.
		shifted string
	}{
		{"Europe/Berlin", "2026-03-29", 9, ""},
		{"Europe/Berlin", "2026-10-25", 9, ""},
		{"America/New_York", "2026-03-08", 9, ""},
		{"America/New_York", "2026-11-01", 9, ""},
		{"Australia/Lord_Howe", "2026-04-05", 9, ""},
		{"Australia/Lord_Howe", "2026-10-04", 9, ""},
		{"America/New_York", "2026-03-08", 2, "03:00"},
		{"America/New_York", "2026-11-01", 1, ""},
		{"Australia/Lord_Howe", "2026-10-04", 2, "02:30"},
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			mailInWorld(t, func(t *testing.T, w *mailWorld) {
				zone, err := time.LoadLocation(c.zone)
				if err != nil {
					t.Fatal(err)
				}
				change, err := time.ParseInLocation(time.DateOnly, c.change, zone)
				if err != nil {
					t.Fatal(err)
				}
				pass(change.AddDate(0, 0, -2).Sub(w.Now()))
				w.daily(w.viewer("ann"), c.hour, c.zone)
				w.rule("billing", "")
				for range 4 * 4 {
					w.emit("billing")
					pass(6*time.Hour - 5*time.Minute)
				}
				for i, m := range w.received(0, 4) {
					want := fmt.Sprintf("%s %02d:00", change.AddDate(0, 0, i-2).Format(time.DateOnly), c.hour)
					if i == 2 && c.shifted != "" {
						want = c.change + " " + c.shifted
					}
					if got := m.at.In(zone).Format("2006-01-02 15:04"); got != want {
						t.Errorf("got a digest at %s, want %s", got, want)
					}
				}
			})
		})
	}
}

func TestDigestContent(t *testing.T) {
	mailInWorld(t, func(t *testing.T, w *mailWorld) {
		ann := w.viewer("ann")
		w.daily(ann, 9, "UTC")
		w.rule("billing", fmt.Sprintf(`,"title":%q,"body":%q`, strings.Repeat(`"`, 256), strings.Repeat("&", 4096)))
		w.rule("news", "")
		w.rule("urgent", "")
		w.emit(strings.Fields("urgent " + strings.Repeat("billing ", 53))...)
		w.received(time.Hour, 1)
		m := w.received(mailDay, 1)[0]
		contains(t, m.subject, "53 unread")
		contains(t, m.text, "Further unread notifications: 3", "Unsubscribe")
		contains(t, m.html, "Further unread notifications: 3", "</html>")
		if n := strings.Count(m.text, "/notifications/ntf_"); n != 50 {
			t.Errorf("the digest lists %d notifications", n)
		}

		// The earlier ones are still unread, but not listed again.
		w.emit("billing", "news")
		m = w.received(mailDay, 1)[0]
		contains(t, m.subject, "2 unread")

		w.emit("news")
		pass(time.Minute)
		w.Call(ann, "notification.read_all", `{}`)
		w.received(2*mailDay, 0)
		entries := w.Length()
		w.received(10*mailDay, 0)
		if w.Length() != entries {
			t.Errorf("%d log entries without a pending notification", w.Length()-entries)
		}

		w.Call(w.As(""), "notification.unsubscribe", `{"token":%q}`, m.token())
		w.emit("billing", "news", "urgent")
		contains(t, w.received(2*mailDay, 1)[0].subject, "custom.urgent")
	})
}

// The last digest was at 20:00 UTC on the first day, and the preferences change an hour later.
func TestChangeMovesTheDigest(t *testing.T) {
	for _, c := range []struct {
		hour int
		zone string
		// want counts the hours from the start of the first day.
		want time.Duration
	}{
		{22, "UTC", 24 + 22},
		{2, "UTC", 48 + 2},
		{10, "UTC", 24 + 10},
		{9, "Asia/Tokyo", 48},
		{23, "Pacific/Honolulu", 48 + 9}, // 24 + 9 is on the date of the last one
	} {
		mailInWorld(t, func(t *testing.T, w *mailWorld) {
			ann := w.viewer("ann")
			w.daily(ann, 20, "UTC")
			w.rule("billing", "")
			w.emit("billing")
			w.received(20*time.Hour+time.Minute, 1)
			w.emit("billing")
			pass(time.Hour)
			w.daily(ann, c.hour, c.zone)
			if got := w.received(3*mailDay, 1)[0].at.Sub(testkit.Start); got.Truncate(time.Minute) != c.want*time.Hour {
				t.Errorf("%d in %s: sent after %v, want %d h", c.hour, c.zone, got, c.want)
			}
		})
	}
}

func TestRetryOfRefusedDigest(t *testing.T) {
	mailInWorld(t, func(t *testing.T, w *mailWorld) {
		w.daily(w.viewer("ann"), 9, "UTC")
		w.rule("billing", "")
		w.replyWith(550, "5.1.1")
		w.emit("billing")
		w.received(mailDay, 0)
		dead := w.dead(outbox.Refused)
		w.replyWith(0, "")
		if got := w.Call(w.Admin(), "mail.retry", `{"id":%q}`, dead.ID); got["status"] != outbox.Waiting || got["kind"] != "digest" {
			t.Errorf("got %v", got)
		}
		contains(t, w.received(time.Second, 1)[0].Get("Message-ID"), string(dead.ID))
	})
}
