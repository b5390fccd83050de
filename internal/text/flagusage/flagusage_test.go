package flagusage

import (
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestListShowsSwitchesWithoutAValue(t *testing.T) {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.BoolP("long", "l", false, "show more")
	flags.String("sort", "", "order by `KEY`")

	lines := strings.Split(strings.TrimSuffix(List(flags), "\n"), "\n")

	require.Len(t, lines, 2, "lines of the list")
	assert.Regexp(t, `^  -l, --long +show more$`, lines[0], "line of the switch")
	assert.Equal(t, strings.Index(lines[1], "order"), strings.Index(lines[0], "show"), "column of the descriptions")
}
