package cmd

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/shell"
)

func checkWidth(t *testing.T, name string, p *helpPage) {
	t.Helper()
	for line := range strings.Lines(p.String()) {
		if render.Width(line) > p.width {
			t.Errorf("help %s is wider than %d columns: %s", name, p.width, line)
		}
	}
}

func TestEveryHelpPageFitsTheWindow(t *testing.T) {
	t.Parallel()
	root := Tree()
	for all := []*cobra.Command{root}; len(all) > 0; all = append(all[1:], all[0].Commands()...) {
		for _, width := range []int{minHelpWidth, usualHelpWidth, maxHelpWidth} {
			p := &helpPage{width: width}
			p.command(all[0])
			checkWidth(t, all[0].CommandPath(), p)
		}
	}
	a := cli.New(nil, nil, nil, func(string) string { return "/home/user" }, newRoot)
	for _, topic := range topics {
		p := &helpPage{width: usualHelpWidth}
		p.topic(topic, &a, root)
		checkWidth(t, topic.name, p)
	}
	p := &helpPage{width: usualHelpWidth}
	p.command(newRoot(&a))
	if n := strings.Count(p.String(), "\n"); n > 23 { // the prompt needs a row, too
		t.Errorf("the first page has %d lines", n)
	}
}

func TestWrappedExamplesKeepTheirWords(t *testing.T) {
	t.Parallel()
	each(Tree(), func(c *cobra.Command) {
		for line := range strings.SplitSeq(c.Example, "\n") {
			if strings.HasPrefix(line, "  #") {
				continue
			}
			p := &helpPage{width: minHelpWidth}
			p.example(line)
			lines := slices.Collect(strings.Lines(strings.ReplaceAll(p.String(), "\\\n", "")))
			got, _ := shell.Split(lines[len(lines)-1]) // comments come first
			want, _ := shell.Split(line)
			if !slices.Equal(got, want) {
				t.Errorf("%s became\n%s", line, p)
			}
		}
	})
}
