// Package callback keeps the deprecated names of callbacks working, such as those of OnMessage.
package callback

// Or returns the current callback, or the deprecated one if that is nil.
func Or[F func(string) | func() func()](current, deprecated F) F {
	if current != nil {
		return current
	}
	return deprecated
}

// OrLogf is [Or] for a deprecated callback that formats. The result is never nil.
func OrLogf(onMessage func(line string), deprecated func(format string, args ...any)) func(line string) {
	switch {
	case onMessage != nil:
		return onMessage
	case deprecated != nil:
		return func(line string) { deprecated("%s", line) }
	}
	return func(string) {}
}
