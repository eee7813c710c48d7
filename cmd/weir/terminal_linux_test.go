//go:build e2e

package main

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// console is an interactive shell in a pseudo-terminal.
type console struct {
	t      *testing.T
	master *os.File
	unread string
}

// console starts a shell that has the environment of the program, and finds it as $WEIR.
func (p *program) console(t *testing.T) *console {
	t.Helper()
	fd, err := unix.Open("/dev/ptmx", unix.O_RDWR|unix.O_NOCTTY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	number, err := unix.IoctlGetInt(fd, unix.TIOCGPTN)
	if err := cmp.Or(err, unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0)); err != nil {
		t.Fatal(err)
	}
	tty, err := os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	// A shell cannot reset the signals that its parent ignores, as under nohup or in a background job.
	weir, shell := p.command(""), exec.Command("env", "--default-signal", "bash", "--norc", "--noediting", "-i")
	shell.Dir, shell.Env = weir.Dir, append([]string{"PS1=prompt>", "HISTFILE=", "WEIR=" + cmp.Or(os.Getenv("TEST_WEIR_BINARY"), weir.Path)}, weir.Env...)
	shell.Stdin, shell.Stdout, shell.Stderr, shell.SysProcAttr = tty, tty, tty, &syscall.SysProcAttr{Setsid: true, Setctty: true}
	if err := cmp.Or(shell.Start(), tty.Close()); err != nil {
		t.Fatal(err)
	}
	c := &console{t: t, master: os.NewFile(uintptr(fd), "terminal")}
	t.Cleanup(func() {
		if err := c.master.Close(); err != nil {
			t.Error(err)
		}
		_ = shell.Wait() // the hangup ends it
	})
	c.send("", "prompt>")
	return c
}

// send types keys, waits for the texts in their order, and returns the output up to the last one.
func (c *console) send(keys string, texts ...string) (out string) {
	c.t.Helper()
	_, err := c.master.WriteString(keys)
	err = cmp.Or(err, c.master.SetReadDeadline(time.Now().Add(time.Minute)))
	for _, text := range texts {
		for buffer := make([]byte, 4096); !strings.Contains(c.unread, text); {
			if err != nil {
				c.t.Fatalf("%v before %q:\n%s%s", err, text, out, c.unread)
			}
			var n int
			n, err = c.master.Read(buffer)
			c.unread += string(buffer[:n])
		}
		end := strings.Index(c.unread, text) + len(text)
		out, c.unread = out+c.unread[:end], c.unread[end:]
	}
	return out
}

func TestCommandsInATerminal(t *testing.T) {
	t.Parallel()
	v := startVault(t)
	for name, content := range map[string]string{
		"app.env": "DB=value-one", "plain.env": "A=1",
		// Each server holds a lock. The second one is an orphan in a session of its own.
		"start.sh":  "(setsid sh server.sh daemon &); until test -e daemon.up; do sleep 0.1; done; rm daemon.up; sh server.sh main; true",
		"server.sh": `exec 9> $1.lock; flock -n 9 || echo "$1 still runs"; trap 'sleep 0.3; exit' TERM; touch $1.up; echo "$1 has $DB"; while :; do sleep 0.1; done`,
		// The script reads only after the signals. A read can miss a signal that arrives just before it, and take input before it stops.
		"ask.sh": `trap 'echo continued' CONT; trap 'echo interrupted; seen=1' INT; echo started; until test "$seen"; do sleep 0.1; done
			until read -r a < /dev/tty; do :; done; echo "answer=$a input=$(test -t 0 || cat)"`,
		"hidden.sh": `stty -a | grep -o -- '-\?echo '; stty -echo; echo "hidden $DB"; read -r a`,
		"hangup.sh": `kill -HUP $PPID $$; echo survived`,
	} {
		v.write(t, name, content)
	}
	v.owner.ok("secret", "import", "app.env", "--holder", "api")
	rotate := func(t *testing.T, value string) {
		if r := v.owner.run(value, "secret", "rotate", "DB", "--value", "-"); r.status != 0 {
			t.Fatal(r.err)
		}
	}
	const restarting, plain = "$WEIR secret run --env-file app.env --interval 100ms --restart -- sh ", "$WEIR secret run --env-file plain.env -- sh "

	t.Run("restart", func(t *testing.T) {
		c := v.api.console(t)
		// The shell replaces itself by weir, which must not stop the other child that it inherits.
		c.send("sh -c 'sh server.sh sidecar & echo $! > sidecar.pid; echo $$ > weir.pid; exec "+restarting+"start.sh'\n", "main has value-one")
		c.send("\x1a", "Stopped", "prompt>")
		rotate(t, "value-two")
		if out := c.send("fg\n", "main has value-two"); strings.Contains(out, "still runs") {
			t.Errorf("the old servers ran beside the new ones:\n%s", out)
		}
		c.send("\x1a", "Stopped", "prompt>")
		c.send("bg; kill $(cat weir.pid); wait $(cat weir.pid); echo status=$?\n", "status=143")
		c.send("for s in main daemon sidecar; do flock -n $s.lock echo $s-ended || echo $s-runs; done; kill $(cat sidecar.pid)\n", "main-ended", "daemon-ended", "sidecar-runs", "prompt>")
	})
	t.Run("restart at a prompt", func(t *testing.T) {
		c := v.api.console(t)
		c.send(restarting+"hidden.sh\n", "hidden value-")
		rotate(t, "value-three")
		c.send("", "\necho ", "hidden value-three")
		c.send("\x03", "prompt>")
		c.send("echo status=$?\n", "status=130")
	})
	for line, input := range map[string]string{plain + "ask.sh": "\r", "echo rows | " + plain + "ask.sh": "rows", "echo rows | " + plain + "ask.sh | (trap '' INT; cat)": "rows"} {
		t.Run("prompt", func(t *testing.T) {
			t.Parallel()
			c := v.api.console(t)
			c.send(line+"\n", "started")
			c.send("\x1a", "Stopped", "prompt>")
			c.send("fg\n", "continued")
			c.send("\x03", "interrupted")
			if out := c.send("sure\n", "answer=sure input="+input, "prompt>"); strings.Contains(out, "interrupted") {
				t.Errorf("Ctrl-C arrived twice:\n%s", out)
			}
		})
	}
	t.Run("nohup", func(t *testing.T) {
		t.Parallel()
		v.api.console(t).send("nohup "+plain+"hangup.sh | cat\n", "survived")
	})
	t.Run("worker", func(t *testing.T) {
		t.Parallel()
		c := v.owner.console(t)
		v.owner.ok("job", "enqueue", "--queue", "prompts", "--name", "ask")
		c.send("$WEIR job work --queue prompts --max 1 --exec 'cat /dev/tty'\n", "exit-1", "prompt>")
		v.owner.ok("job", "enqueue", "--queue", "hangups", "--name", "serve")
		c.send("$WEIR job work --queue hangups --grace-seconds 0 --exec 'echo $PPID > worker.pid; setsid sh server.sh job >&2; true' &\n", "job has")
		c.send("kill -HUP $(cat worker.pid); wait; flock -n job.lock echo status=$?\n", "status=0")
	})
}
