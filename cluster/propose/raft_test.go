package propose

import (
	"bytes"
	"context"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/lane"
	"github.com/weir-store/weir/cluster/machine"
	"github.com/weir-store/weir/core/fault"
)

// oneAtATime is a machine whose entries have room for one command, which takes a second.
type oneAtATime struct {
	raft.MockFSM
	mu      sync.Mutex
	applied []string
}

func (m *oneAtATime) Apply(l *raft.Log) any {
	commands := bytes.Split(l.Data, []byte{'\n'})
	<-time.After(time.Second)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.applied = append(m.applied, string(commands[0]))
	replies := machine.Replies{measured{took: time.Second}}
	for range commands[1:] {
		replies = append(replies, measured{again: true})
	}
	return replies
}

// startProposer returns the proposer of a cluster of one node. A command is the name of its tenant.
func startProposer(t *testing.T, m raft.FSM) *Proposer {
	t.Helper()
	config, store := raft.DefaultConfig(), raft.NewInmemStore()
	config.LocalID, config.LogOutput = "n1", io.Discard
	address, transport := raft.NewInmemTransport("")
	r, err := raft.NewRaft(config, m, store, store, raft.NewInmemSnapshotStore(), transport)
	if err == nil {
		err = r.BootstrapCluster(raft.Configuration{Servers: []raft.Server{{ID: "n1", Address: address}}}).Error()
	}

	if err != nil {
		t.Fatal(err)
	}

	<-r.LeaderCh()
	p := New(Options{
		Raft: r, Admit: func([]byte) error { return nil }, Transferring: func(bool) {},
		Stamp: func() (time.Time, error) { return time.Now(), nil },
		Classify: func(command []byte) lane.Class {
			return lane.Class{Tenant: string(command), Lane: lane.Ordinary, Items: 1}
		},
		Pack: func(commands []machine.Stamped) ([]byte, error) {
			var lines [][]byte
			for _, c := range commands {
				lines = append(lines, c.Command)
			}
			return bytes.Join(lines, []byte{'\n'}), nil
		},
	})

	go p.Run()
	t.Cleanup(func() {
		p.Close()
		if err := r.Shutdown().Error(); err != nil {
			t.Error(err)
		}
	})

	return p
}

func TestPostponedCommandsAreAppliedOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := &oneAtATime{}
		p := startProposer(t, m)
		var callers sync.WaitGroup
		for _, tenant := range "abcdefgh" {
			callers.Go(func() {
				if reply, err := p.Propose(t.Context(), []byte{byte(tenant)}); err != nil || reply.(measured).again {
					t.Errorf("%c: %v, %v", tenant, reply, err)
				}
			})
		}
		callers.Wait()
		slices.Sort(m.applied)
		if strings.Join(m.applied, "") != "abcdefgh" {
			t.Errorf("applied: %v", m.applied)
		}
	})
}

func TestCommandsThatWouldTimeOutGetARetryAfter(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := &oneAtATime{}
		p := startProposer(t, m)
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		errs := make(chan error)
		for range 40 {
			go func() {
				_, err := p.Propose(ctx, []byte("a"))
				errs <- err
			}()
		}
		accepted := 0
		for range 40 {
			f, _ := fault.Of(<-errs)
			switch {
			case f == nil:
				accepted++
			case f.Code != fault.RateLimited || !slices.ContainsFunc(f.Members, func(m fault.Member) bool { return m.Name == "retry_after" }):
				t.Errorf("refused with %v", f)
			}
		}
		if accepted != 8 || len(m.applied) != accepted {
			t.Errorf("%d commands were accepted, and %d applied", accepted, len(m.applied))
		}
	})
}
