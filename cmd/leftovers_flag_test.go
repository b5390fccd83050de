package cmd

import (
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
)

// Every command that runs a program has the --leftovers flag, which determines what happens to processes that outlive
// the program.
func TestDefaultPolicyForLeftoverProcessesIsToWarn(t *testing.T) {
	t.Parallel()
	checkEachCommand(t, func(t *testing.T, c *cobra.Command) {
		if f := c.Flags().Lookup("leftovers"); spec.Has(c, spec.Program) && assert.NotNil(t, f, "--leftovers flag of %s", c.CommandPath()) {
			assert.Equal(t, "warn", f.Value.String(), "default of %s --leftovers", c.CommandPath())
		}
	})
}
