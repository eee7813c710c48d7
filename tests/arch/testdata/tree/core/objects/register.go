package objects

var listeners []func()

func register(f func()) {
	listeners = append(listeners, f) // want registration
	listeners[0] = f                 // want registration
}

func hidden(listeners []func()) { listeners[0] = nil }

var _ = func() bool { return true }() // want registration
