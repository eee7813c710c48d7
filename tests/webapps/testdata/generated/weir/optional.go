package weir

import "encoding/json"

// UnmarshalJSON lets the driver fill inputs from JSON.
func (o *Optional[T]) UnmarshalJSON(text []byte) error {
	o.given = true
	return json.Unmarshal(text, &o.value)
}
