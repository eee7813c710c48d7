package process_test

import (
	"net"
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
