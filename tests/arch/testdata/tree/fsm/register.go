package fsm

import "example.org/tree/core/objects"

func register() { objects.Hook = register } // want registration

var _ = objects.List.Add(register) // want registration
