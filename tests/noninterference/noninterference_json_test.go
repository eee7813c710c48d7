package noninterference_test

import "encoding/json"

func encode(v any) string {
	raw, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return string(raw)
}

// decode returns nil for a reply without JSON.
func decode(raw string) (v any) {
	_ = json.Unmarshal([]byte(raw), &v)
	return v
}

func member(v any, name string) any {
	members, _ := v.(map[string]any)
	return members[name]
}

func text(v any, name string) string {
	s, _ := member(v, name).(string)
	return s
}
