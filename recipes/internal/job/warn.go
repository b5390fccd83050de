package job

// Warn passes text to onWarning, or to onMessage if onWarning is nil. Both may be nil.
func Warn(onWarning, onMessage func(string), text string) {
	switch {
	case onWarning != nil:
		onWarning(text)
	case onMessage != nil:
		onMessage(text)
	}
}
