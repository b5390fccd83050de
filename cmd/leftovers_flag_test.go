package cmd

import (
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
)

func TestCommandsThatRunProgramsDefaultToWarningAboutLeftoverProcesses(t *testing.T) {
	t.Parallel()
	forEachCommand(Tree(), func(c *cobra.Command) {
		if f := c.Flags().Lookup("leftovers"); spec.Has(c, spec.Program) && assert.NotNil(t, f, "--leftovers flag of %s", c.CommandPath()) {
			assert.Equal(t, "warn", f.Value.String(), "default of %s --leftovers", c.CommandPath())
		}
	})
}
