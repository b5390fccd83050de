package spec

import "github.com/spf13/cobra"

// RateFlag gives --rate to a command that can read a whole subtree. Every walk of the command keeps to it.
func RateFlag(cmd *cobra.Command) {
	Add(cmd, walks)
	cmd.Flags().Int("rate", 0, "read at most `N` znodes per second")
	Ignored(cmd.Flags(), "small-values", "")
}

// RateOf returns the --rate of a parsed line, and whether the line has it.
func RateOf(cmd *cobra.Command) (rate int, given bool) {
	if !Has(cmd, walks) {
		return 0, false
	}
	rate, _ = cmd.Flags().GetInt("rate") // RateFlag has declared it
	return rate, cmd.Flags().Changed("rate")
}
