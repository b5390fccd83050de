package content

import (
	"testing"
)

func TestNumericNameIsAKey(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ data, name, want string }{
		{`{}`, `.ports."8080"`, `{"ports":{"8080":7}}`},
		{`{}`, `.ports.8080.0`, `{"ports":{"8080":{"0":7}}}`},
		{`{"a":null}`, `.a."-1"`, `{"a":{"-1":7}}`},
		{`{"80":1}`, `.":80"`, `{"80":1,":80":7}`},
		{`{}`, `."a.1"."2"`, `{"a.1":{"2":7}}`},
		{`{}`, `.a[1]`, `{"a":[null,7]}`},
		{`{"a":[1]}`, `.a.1`, `{"a":[1,7]}`},
	} {
		field, err := ParseField(c.name)
		if err != nil {
			t.Fatal(err)
		}
		got, err := SetField([]byte(c.data), field, "7")
		if back, _ := Field(got, field); string(got) != c.want || string(back) != "7" {
			t.Errorf("%s in %s: %.80s, read as %s: %v", c.name, c.data, got, back, err)
		}
	}
}
