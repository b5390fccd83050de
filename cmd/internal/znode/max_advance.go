package znode

import (
	"cmp"
	"errors"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/ops/backup"
)

// maxAdvance is the value of --max-advance, which limits the writes spent on raising version and sequence
// counters to their exported values. A flag value of 0 is stored as -1, because 0 selects the default in
// [backup.ImportOptions.MaxAdvance].
type maxAdvance int64

func addMaxAdvanceFlag(cmd *cobra.Command, steps *int64) {
	cmd.Flags().Var((*maxAdvance)(steps), "max-advance", "`STEPS`: the maximum number of writes used to restore sequence counters and versions; 0 skips restoring them")
}

// Set implements pflag.Value.
func (m *maxAdvance) Set(text string) error {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n < 0 {
		return errors.New("must be a non-negative integer")
	}
	*m = maxAdvance(cmp.Or(n, -1))
	return nil
}

func (m *maxAdvance) String() string {
	return strconv.FormatInt(max(cmp.Or(int64(*m), backup.DefaultMaxAdvance), 0), 10)
}

// Type returns the type name shown in help.
func (m *maxAdvance) Type() string { return "int" }
