package jepsen

import (
	"debug/buildinfo"
	"fmt"
	"os/exec"
	"slices"
	"strings"
)

// useFailpoints reports whether the run requires failpoints and all its programs have them. Other programs ignore the
// rules for failpoints, so their faults would seem to be injected.
func (c *Config) useFailpoints() bool {
	if !c.Failpoints() {
		return false
	}

	for _, program := range []string{c.Binary, c.Previous} {
		if program == "" {
			continue
		}
		if err := checkFailpoints(program); err != nil {
			c.say("running without failpoints: %v", err)
			return false
		}
	}
	return true
}

// checkFailpoints returns an error unless a program was built with failpoints. It reads the build settings, which
// earlier releases contain too.
func checkFailpoints(program string) error {
	path, err := exec.LookPath(program)
	if err != nil {
		return err
	}
	info, err := buildinfo.ReadFile(path)
	if err != nil {
		return err
	}

	for _, setting := range info.Settings {
		if setting.Key == "-tags" && slices.Contains(strings.Split(setting.Value, ","), "failpoints") {
			return nil
		}
	}
	return fmt.Errorf("%s was built without -tags failpoints", program)
}
