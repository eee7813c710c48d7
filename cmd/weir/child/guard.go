package child

import (
	"io"
	"os/exec"
	"strconv"
	"syscall"
)

// GuardGroup kills a process group if this program dies before it calls release. The signal of Attributes reaches only one
// process, and not the programs that a script has started. It needs /bin/sh.
func GuardGroup(group int) (release func(), err error) {
	c := exec.Command("/bin/sh", "-c", `read -r line || kill -s KILL -- "-$0"`, strconv.Itoa(group))
	c.Env, c.SysProcAttr = []string{}, &syscall.SysProcAttr{Setsid: true} // signals to the group of this program must not reach it
	pipe, err := c.StdinPipe()
	if err == nil {
		err = c.Start()
	}
	if err != nil {
		return nil, err
	}
	return func() {
		_, _ = io.WriteString(pipe, "\n") // both fail only if the shell was killed
		_ = c.Wait()
	}, nil
}
