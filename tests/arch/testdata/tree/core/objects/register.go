package objects

var listeners []func()

func register(f func()) {
	listeners = append(listeners, f) // want registration
	listeners[0] = f                 // want registration
}

func hidden(listeners []func()) { listeners[0] = nil }

var _ = func() bool { return true }() // want registration

// Hook and List can be changed by other packages.
var (
	Hook func()
	List table
)

// Add is a method that registers a function.
func (table) Add(func()) bool { return true }
