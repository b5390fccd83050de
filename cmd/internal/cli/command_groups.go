package cli

// IDs of the command groups in help.
const (
	GroupZnode   = "znode"
	GroupRecipe  = "recipe"
	GroupHealth  = "health"
	GroupCluster = "cluster"
	GroupShell   = "shell"
	GroupMore    = "more"
)
