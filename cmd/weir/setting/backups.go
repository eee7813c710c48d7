package setting

import (
	"strconv"
	"strings"
	"time"

	"github.com/weir-store/weir/cmd/weir/failure"
)

// Backups configures scheduled backups.
type Backups struct {
	Place                  string
	Every, Keep, AuditKeep time.Duration
}

var backupSettings = []*Setting{
	{
		Name: "backup-to", Value: "PLACE", set: field(backupPlace, func(s *Server) *string { return &s.Backups.Place }),
		Doc: "A folder or s3://BUCKET/PREFIX for scheduled backups and the encrypted keyring. All nodes need the same place, so a folder must be shared. By default no backups are scheduled.",
	},
	{
		Name: "backup-every", Value: "DURATION", Default: "24h", set: field(period, func(s *Server) *time.Duration { return &s.Backups.Every }),
		Doc: "The time between two scheduled backups. The first of a week is full and verified, the others are incremental.",
	},
	{
		Name: "backup-keep", Value: "DURATION", Default: "30d", set: field(period, func(s *Server) *time.Duration { return &s.Backups.Keep }),
		Doc: "The age at which the backups of this cluster in backup-to are deleted, also manual ones. The last verified one stays, and so does each that a newer one builds on.",
	},
	{
		Name: "audit-keep", Value: "DURATION", Default: "0", set: field(periodOrNever, func(s *Server) *time.Duration { return &s.Backups.AuditKeep }),
		Doc: "The age at which audit entries move from the store to files in backup-to, which never expire. A legal hold or a longer retention policy keeps them. 0 keeps all entries in the store.",
	},
}

func backupPlace(text string) (string, *failure.UsageError) {
	if strings.Contains(text, ":") { // a URL
		return text, nil
	}
	return text, shellPath(text)
}

// period parses a duration that may be in days.
func period(text string) (time.Duration, *failure.UsageError) {
	d, err := time.ParseDuration(text)
	if number, ok := strings.CutSuffix(text, "d"); ok {
		var days uint64
		days, err = strconv.ParseUint(number, 10, 16)
		d = time.Duration(days) * 24 * time.Hour
	}
	if err != nil || d < time.Second {
		return 0, wrong("is not a duration of at least 1s", "write a number with a unit, such as 12h or 30d")
	}
	return d, nil
}

func periodOrNever(text string) (time.Duration, *failure.UsageError) {
	if text == "0" {
		return 0, nil
	}
	return period(text)
}
