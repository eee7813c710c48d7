package load

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strconv"
	"syscall"
	"time"
)

// ownTime returns the CPU time of this process.
func ownTime() time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		return 0 // the result lacks this figure
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// CPUTime returns the CPU time of processes on this machine. It works only on Linux.
func CPUTime(processes ...int) (time.Duration, error) {
	var all time.Duration
	for _, p := range processes {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p))
		if err != nil {
			return 0, fmt.Errorf("CPU time of process %d: %w", p, err)
		}
		ticks, err := parseStat(stat)
		if err != nil {
			return 0, fmt.Errorf("CPU time of process %d: %w", p, err)
		}
		all += time.Duration(ticks) * tick
	}
	return all, nil
}

// tick is the unit of times in /proc, the same on all machines.
const tick = 10 * time.Millisecond

// parseStat returns the user and system time of a process: fields 14 and 15 in
// proc_pid_stat(5). Field 2 is the name in parentheses, which may contain any characters.
func parseStat(stat []byte) (ticks int64, err error) {
	fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:])
	if len(fields) < 13 {
		return 0, errors.New("/proc/PID/stat has too few fields")
	}
	for _, f := range fields[11:13] {
		n, err := strconv.ParseInt(string(f), 10, 64)
		if err != nil {
			return 0, fmt.Errorf("read /proc: %w", err)
		}
		ticks += n
	}
	return ticks, nil
}
