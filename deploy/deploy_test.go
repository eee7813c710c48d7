package deploy

import (
	"strings"
	"testing"
)

func TestUnitAllowsADiskAndABackupFolder(t *testing.T) {
	unit, err := Files.ReadFile("systemd/weir.service")
	if err != nil {
		t.Fatal(err)
	}

	for setting, want := range map[string]bool{
		"DynamicUser=":                    false, // systemd cannot move a mount point to /var/lib/private
		"User=weir":                       true,
		"StateDirectory=weir":             true, // moves the data of a dynamic user back
		"RequiresMountsFor=/var/lib/weir": true,
		"ReadWritePaths=-/backups/weir":   true,
	} {
		if got := strings.Contains(string(unit), "\n"+setting); got != want {
			t.Errorf("the unit has %s: %t, want %t", setting, got, want)
		}
	}
}
