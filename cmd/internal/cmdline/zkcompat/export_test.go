package zkcompat

// Hints are all texts that tell what to type in place of the words of other tools.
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
