package cmd

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// neighbourNames are the names that similar commands have for the same job, by parent and command.
var neighbourNames = map[[2]string]string{
	{"pool", "worker"}: "work", {"queue", "work"}: "worker",
	{"pool", "submit"}: "push", {"queue", "push"}: "submit",
	{"elect", "who"}: "ls",
}

// neighbourFlags are the names that similar commands have for the same flag.
var neighbourFlags = map[string]string{"every": "interval", "interval": "every", "duration": "for", "for": "duration"}

// acceptNeighbours gives c the names and flags of similar commands.
func acceptNeighbours(parent, c *cobra.Command) {
	if alias, ok := neighbourNames[[2]string{parent.Name(), c.Name()}]; ok {
		c.Aliases = append(c.Aliases, alias)
	}
	flags := c.Flags()
	for name, other := range neighbourFlags {
		if flag := flags.Lookup(name); flag != nil && !flag.Hidden && flags.Lookup(other) == nil {
			flags.VarPF(setter{flags, flag}, other, "", "").Hidden = true
		}
	}
	if parent.Name() != "pool" {
		return
	}
	if name := flags.Lookup("name"); name != nil && flags.Lookup("id") == nil {
		name.Usage += "; --id is the same"
		flags.VarPF(setter{flags, name}, "id", "", "").Hidden = true
	}
	if follow := flags.Lookup("follow"); follow != nil && flags.ShorthandLookup("f") == nil {
		follow.Usage += "; -f is the same"
		flags.AddFlag(&pflag.Flag{Name: "also-follow", Shorthand: "f", Value: setter{flags, follow}, NoOptDefVal: "true", Hidden: true})
	}
}

// setter is a value that sets another flag, which then counts as given.
type setter struct {
	flags *pflag.FlagSet
	flag  *pflag.Flag
}

func (s setter) Set(text string) error { return s.flags.Set(s.flag.Name, text) }
func (s setter) String() string        { return s.flag.Value.String() }
func (s setter) Type() string          { return s.flag.Value.Type() }

// acceptHabits lets the commands below parent take the names and flags that other tools use.
func acceptHabits(parent *cobra.Command) {
	for _, c := range parent.Commands() {
		acceptHabits(c)
		acceptNeighbours(parent, c)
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
