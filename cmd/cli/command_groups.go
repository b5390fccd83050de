package cli

// The groups of commands, in the order of help.
const (
	GroupZnode   = "znode"
	GroupRecipe  = "recipe"
	GroupHealth  = "health"
	GroupCluster = "cluster"
	GroupShell   = "shell"
	GroupMore    = "more"
)
