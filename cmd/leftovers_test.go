package cmd

import (
	"testing"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
)

func TestCommandsThatRunAProgramAcceptLeftovers(t *testing.T) {
	t.Parallel()
	each(Tree(), func(c *cobra.Command) {
		if f := c.Flags().Lookup("leftovers"); spec.Has(c, spec.Program) && (f == nil || f.Value.String() != "warn") {
			t.Errorf("%s lacks --leftovers with the default warn", c.CommandPath())
		}
	})
}
