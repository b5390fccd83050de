package cmd

import "github.com/spf13/cobra"

// acceptHabits lets the commands below parent take the names and flags that other tools use.
func acceptHabits(parent *cobra.Command) {
	for _, c := range parent.Commands() {
		acceptHabits(c)
		switch name := c.Name(); {
		case name == "ls":
			c.Aliases = append(c.Aliases, "list")
		case parent.HasParent():
		case name == "get":
			c.Aliases = append(c.Aliases, "cat")
		case name == "cp", name == "diff": // they always take whole subtrees
			c.Flags().BoolP("recursive", "r", false, "")
			c.Flags().BoolP("also-recursive", "R", false, "")
			c.Flags().Lookup("recursive").Hidden = true
			c.Flags().Lookup("also-recursive").Hidden = true
		}
	}
}
