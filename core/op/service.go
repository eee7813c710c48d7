package op

import (
	"fmt"
	"reflect"
	"slices"
)

// Service identifies a service of the node by its Go type, usually an interface that is
// declared by the lowest layer that uses it.
type Service struct{ typ reflect.Type }

// ServiceOf returns the service with type T, for Spec.Needs.
func ServiceOf[T any]() Service { return Service{reflect.TypeFor[T]()} }

func (s Service) String() string { return s.typ.String() }

// Services are the services that a node provides to operations.
type Services map[Service]any

// Provide adds a service with type T.
func Provide[T any](s Services, service T) { s[ServiceOf[T]()] = service }

// Missing returns an error that names an operation and a service that it needs, if the node
// does not provide it.
func (s Services) Missing(c *Catalog) error {
	for _, o := range c.Operations() {
		for _, need := range o.Needs {
			if s[need] == nil {
				return fmt.Errorf("op: %s needs the service %v, which this node does not provide", o.Name, need)
			}
		}
	}
	return nil
}

// Use returns a service of the node. The operation must list it in its Needs.
func Use[T any](env Env) T { return env.Service(ServiceOf[T]()).(T) }

// UseIn returns a service of the node to a query or a background task. It ends a probe, which has no services.
func UseIn[T any](v *View) T {
	if v.Services == nil {
		EndProbe(v.Now)
	}
	return Provided[T](v.Services)
}

// Provided returns the service with type T, which must exist.
func Provided[T any](s Services) T { return s[ServiceOf[T]()].(T) }

// For returns the service for a call of o. It panics if o does not declare the service.
func (s Services) For(o *Operation, need Service) any {
	if !slices.Contains(o.Needs, need) {
		panic(fmt.Sprintf("op: %s uses the service %v without declaring it in Needs", o.Name, need))
	}
	return s[need]
}
