package spec

import "github.com/spf13/cobra"

// RateFlag registers --rate on a command that can read a whole subtree. The limit applies to all of the
// command's traversals.
func RateFlag(cmd *cobra.Command) {
	Add(cmd, rateLimited)
	cmd.Flags().Int("rate", 0, "read at most `N` znodes per second")
}

// RateOf returns the value of --rate and whether it was given.
func RateOf(cmd *cobra.Command) (rate int, given bool) {
	if !Has(cmd, rateLimited) {
		return 0, false
	}
	rate, _ = cmd.Flags().GetInt("rate") // RateFlag has declared it
	return rate, cmd.Flags().Changed("rate")
}
