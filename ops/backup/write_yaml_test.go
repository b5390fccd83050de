package backup

import (
	"bytes"
	"reflect"
	"testing"

	"gopkg.in/yaml.v3"
)

func TestYAMLEscapesInvisibleCharactersInEveryField(t *testing.T) {
	t.Parallel()
	for _, odd := range []string{"\u202e", "\u2028", "\u2066", "\u200b", "\u00a0", "\u0085", "\U000e0041", "\\\u202e", "é\n\u202e\n"} {
		want := record{Path: "/a" + odd + "b", Data: text("x " + odd + " y"), ACL: []string{"sasl:" + odd + ":r"}, Ignored: []string{odd}}
		doc, err := appendYAML(nil, want)
		if err != nil || bytes.ContainsFunc(doc, isInvisible) {
			t.Errorf("%+q gives %+q, %v", odd, doc, err)
		}
		var got record
		if err := yaml.Unmarshal(doc, &got); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%+q is read as %+v, %v", doc, got, err)
		}
	}
}
