package zkcompat

// Hints returns the advice that zooctl prints when a user types another tool's command, such as "rmdir". The map is
// keyed by command name.
func Hints() map[string]string {
	all := make(map[string]string)
	for word, hint := range hintsByWord {
		all[word] = hint.With()
	}
	for _, zk := range ZkCli() {
		if hint := Hint(zk.Name, false); hint != "" {
			all[zk.Name] = hint
		}
	}
	return all
}
