package sandbox

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"time"

	"github.com/weir-store/weir/worker/plugin/frame"
)

const (
	// firstLoadWait is how long calls wait for Module.Load, and laterLoadWait how long after a failed attempt.
	firstLoadWait = 5 * time.Second
	laterLoadWait = time.Second
	reportEvery   = time.Minute
)

var errSlowLoad = errors.New("load the module of the plugin: its storage or its key does not answer in time")

// checkedCode is the machine code from the last Check. An installed plugin is usually activated next, and then needs no compilation.
type checkedCode struct {
	tenant string
	module [sha256.Size]byte
	code   []byte
}

// prepare gives s a process that has compiled m. Only a check ends with its caller, since no later call can use its process.
// If the caller should not wait for the attempt, prepare calls giveUp once, and continues.
func (p *Pool) prepare(ctx context.Context, s *slot, m Module, giveUp func(error)) (err error) {
	if s.purpose != checking {
		ctx = context.WithoutCancel(ctx)
	}
	began := time.Now()
	defer func() { p.noteAttempt(s, m, err, time.Since(began)) }()
	if s.module == nil {
		if err := p.load(ctx, s, m, giveUp); err != nil {
			return err
		}
	} else if f, ok := errors.AsType[*Failure](s.failure); ok && f.Reason != frame.Crashed {
		giveUp(f) // the compilation will probably fail again, which can take long
	}
	child, err := p.start(s.tenant)
	if err != nil {
		return fmt.Errorf("start the process of the plugin: %w", err)
	}
	code, err := child.compile(ctx, s.module, s.code, p.limits.compile)
	if err != nil {
		child.kill()
		return err
	}
	s.process, s.code = child, code
	if s.purpose == checking {
		p.checked.Store(&checkedCode{s.tenant, sha256.Sum256(s.module), code})
	}
	return nil
}

// load reads the module into s. While that takes too long, the calls of the plugin fail at once.
func (p *Pool) load(ctx context.Context, s *slot, m Module, giveUp func(error)) error {
	ctx, cancel := context.WithTimeout(ctx, CompileLimit)
	defer cancel()
	defer context.AfterFunc(p.ctx, cancel)()
	wait := p.limits.firstLoad
	if s.failure != nil {
		wait = p.limits.laterLoad
	}
	noted := make(chan struct{})
	slow := time.AfterFunc(wait, func() {
		defer close(noted)
		p.noteAttempt(s, m, errSlowLoad, wait)
		giveUp(errSlowLoad)
	})
	module, err := m.Load(ctx)
	if !slow.Stop() {
		<-noted
	}
	switch {
	case err != nil && ctx.Err() != nil:
		return errSlowLoad
	case err != nil:
		return fmt.Errorf("load the module of the plugin: %w", err)
	case len(module) > frame.MaxInput:
		return &Failure{Reason: frame.InvalidModule, Detail: "the file is too large"}
	}
	if c := p.checked.Load(); c != nil && c.tenant == s.tenant && c.module == sha256.Sum256(module) {
		p.checked.CompareAndSwap(c, nil)
		s.code = c.code
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	s.module, s.failure = module, nil
	return nil
}

// noteAttempt records the result of an attempt to give s a process, and lets its tenant begin another compilation. After a failure,
// calls get its error for as long as the attempt took. So a quick failure is tested again at once, and a slow one delays few calls.
func (p *Pool) noteAttempt(s *slot, m Module, err error, took time.Duration) {
	if errors.Is(err, ErrOverloaded) || p.ctx.Err() != nil {
		err = nil
	}
	if err != nil && m.Report != nil && time.Since(s.reported) >= reportEvery {
		s.reported = time.Now()
		m.Report(err)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	s.compiling, s.failure, s.retryAt = false, err, time.Now().Add(took)
	p.dispatch()
}
