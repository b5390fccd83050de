package zkcompat

// Hints maps the command names of other tools to the hints that suggest a zooctl equivalent.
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
