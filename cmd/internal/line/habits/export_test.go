package habits

// Hints are all texts that tell what to type in place of the words of other tools.
func Hints() map[string]string {
	all := make(map[string]string)
	for word, hint := range hints {
		all[word] = hint.With()
	}
	for word := range zkCliWords {
		if hint := Hint(word); hint != "" {
			all[word] = hint
		}
	}
	return all
}
