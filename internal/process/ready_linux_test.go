package process_test

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"regexp"
	"runtime"
	"testing"

	"github.com/weir-store/weir/internal/process"
)

func TestFreeAddressesAreReserved(t *testing.T) {
	seen := map[string]bool{}
	for range 300 { // without a reservation, Linux repeats about six of them
		addresses, err := process.FreeAddresses(1)
		if err != nil || seen[addresses[0]] {
			t.Fatalf("got %v, %v; want a new address", addresses, err)
		}
		seen[addresses[0]] = true
		l, err := net.Listen("tcp", addresses[0])
		if err == nil {
			err = l.Close()
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// A closed connection would reserve its port for only a minute.
func TestReservationsDoNotExpire(t *testing.T) {
	addresses, err := process.FreeAddresses(1)
	if err != nil {
		t.Fatal(err)
	}
	runtime.GC()
	sockets, err := os.ReadFile("/proc/net/tcp")
	if err != nil {
		t.Fatal(err)
	}
	established := fmt.Sprintf(`: \w+:%04X \S+ 01 `, netip.MustParseAddrPort(addresses[0]).Port())
	if !regexp.MustCompile(established).Match(sockets) {
		t.Errorf("%s has no open connection", addresses[0])
	}
}
