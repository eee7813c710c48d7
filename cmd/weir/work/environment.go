package work

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/scheduling/job"
)

// withheld matches the variables of the worker's identity, and of a job that has started the worker.
var withheld = regexp.MustCompile(`^WEIR_(TOKEN|ACT_AS|IMPERSONATION|ORG|JOB_SCHEDULE_ID|JOB_SCHEDULED_FOR)=`)

// environment contains the variables that the processes of all jobs get.
type environment []string

// newEnvironment returns the variables of the worker with its servers, but without its credential.
func newEnvironment(worker remote.Endpoint) (environment, error) {
	e := slices.DeleteFunc(os.Environ(), func(variable string) bool {
		return withheld.MatchString(variable) || strings.Contains(variable, worker.Token)
	})
	e = append(e, "WEIR_SERVER="+strings.Join(worker.Servers, ","), "WEIR_CONTEXTS=false")
	if worker.CAFile == "" {
		return e, nil
	}
	path, err := filepath.Abs(worker.CAFile)
	if err != nil {
		return nil, fmt.Errorf("find the CA file: %w", err)
	}
	return append(e, "WEIR_CA_FILE="+path), nil
}

// of returns the variables for one job.
func (e environment) of(j *job.Lease) []string {
	all := slices.Concat(e, []string{
		"WEIR_JOB_ID=" + string(j.ID), "WEIR_JOB_NAME=" + j.Name, "WEIR_JOB_ATTEMPT=" + strconv.Itoa(j.Attempts), "WEIR_LEASE_TOKEN=" + j.LeaseToken,
	})
	if j.ScheduleID != "" {
		all = append(all, "WEIR_JOB_SCHEDULE_ID="+string(j.ScheduleID), "WEIR_JOB_SCHEDULED_FOR="+j.ScheduledFor.String())
	}
	if j.Token != "" {
		all = append(all, "WEIR_TOKEN="+j.Token)
	}
	return all
}
