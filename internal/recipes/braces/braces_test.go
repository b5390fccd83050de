package braces_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/recipes/braces"
)

func TestOnlyPlaceholdersInPlainWordsAreMistaken(t *testing.T) {
	for _, c := range []struct {
		argv           []string
		replaced, want string
	}{
		{[]string{"rm", "-f", "{}"}, "", "{}"},
		{[]string{"convert", "--out={}.png"}, "", "{}"},
		{[]string{"ffmpeg", "{}", "{.}.mp3"}, "{}", "{.}"},
		{[]string{"nice", "{#}", "find", "."}, "", "{#}"},

		{[]string{"rm", "-f", "{}"}, "{}", ""},
		{[]string{"curl", "-d", "{}", "%"}, "%", ""},
		{[]string{"echo", "{%}"}, "%", ""},
		{[]string{"sh", "-c", "rm {}"}, "", ""},
		{[]string{"curl", "-d", `{"options":{}}`}, "", ""},
		{[]string{"find", ".", "-exec", "rm", "{}", "+"}, "", ""},
		{[]string{"nice", "/usr/bin/xargs", "-I", "{}", "rm", "{}"}, "", ""},
		{[]string{"parallel", "echo", "{.}"}, "", ""},
		{[]string{"docker", "inspect", "-f", "{{.}}", "{}"}, "{}", ""},
		{[]string{"./{}"}, "", ""},
	} {
		var want []string
		if c.want != "" {
			want = []string{c.want}
		}
		assert.Equal(t, want, braces.Unreplaced(braces.PlainWords(c.argv), c.replaced), "mistakes in %q with the placeholder %q", c.argv, c.replaced)
	}
}
