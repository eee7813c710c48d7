package client_test

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/client/weirtest"
)

// exampleStore is the store of one example, in this process. It has the users alice and bob.
type exampleStore struct {
	URL        string
	AliceToken string
	Alice, Bob *client.Client

	// Stop stops the store.
	Stop func()
}

func startStore() exampleStore {
	ctx, cancel := context.WithCancel(context.Background())
	tb := &exampleTB{ctx: ctx}

	s := weirtest.Start(tb)
	alice := s.Principal("alice")
	bob := s.Principal("bob")

	stop := func() {
		cancel()
		for _, cleanup := range slices.Backward(tb.cleanups) {
			cleanup()
		}
	}

	return exampleStore{URL: s.URL, AliceToken: alice.Token, Alice: alice.Client, Bob: bob.Client, Stop: stop}
}

// exampleTB has the methods of a test that weirtest.Start needs, because an example has no test.
type exampleTB struct {
	testing.TB

	ctx      context.Context
	cleanups []func()
}

func (*exampleTB) Helper()                           {}
func (*exampleTB) Error(args ...any)                 { panic(fmt.Sprint(args...)) }
func (*exampleTB) Errorf(format string, args ...any) { panic(fmt.Sprintf(format, args...)) }
func (*exampleTB) Fatal(args ...any)                 { panic(fmt.Sprint(args...)) }
func (*exampleTB) Fatalf(format string, args ...any) { panic(fmt.Sprintf(format, args...)) }
func (tb *exampleTB) Context() context.Context       { return tb.ctx }
func (tb *exampleTB) Cleanup(f func())               { tb.cleanups = append(tb.cleanups, f) }
