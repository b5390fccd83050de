package cmd_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/zkcompat"
)

func TestHintsSuggestOnlyExistingCommandsAndFlags(t *testing.T) {
	quoted := regexp.MustCompile(`'([a-z][^']*)'`)
	for word, hint := range zkcompat.Hints() {
		for _, m := range quoted.FindAllStringSubmatch(hint, -1) {
			line, _, _ := strings.Cut(m[1], " |")
			line, _, _ = strings.Cut(line, " -- ")
			line, forSh := strings.CutPrefix(line, "zooctl ")
			words := strings.Fields(line)

			c, _, err := cmd.Tree().Find(words)
			if err != nil || !c.HasParent() {
				t.Errorf("the hint for %q suggests %q, want an existing command", word, m[1])
				continue
			}
			if forSh == spec.Has(c, spec.ShellOnly) {
				t.Errorf("the hint for %q suggests %q, want a zooctl prefix unless the command is shell-only", word, m[1])
			}

			c.InheritedFlags()
			for _, w := range words {
				name, long := strings.CutPrefix(w, "--")
				if (long && c.Flags().Lookup(name) == nil) || (!long && len(w) == 2 && w[0] == '-' && c.Flags().ShorthandLookup(w[1:]) == nil) {
					t.Errorf("the hint for %q names %q, which has no flag %s", word, m[1], w)
				}
			}
		}
	}
}
