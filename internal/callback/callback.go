// Package callback chooses between a callback field, such as OnMessage, and its deprecated predecessor.
package callback

// Or returns current if it is not nil, and otherwise deprecated.
func Or[F func(string) | func() func()](current, deprecated F) F {
	if current != nil {
		return current
	}
	return deprecated
}

// OrLogf is like [Or] for a deprecated printf-style callback. The result is never nil.
func OrLogf(onMessage func(line string), deprecated func(format string, args ...any)) func(line string) {
	switch {
	case onMessage != nil:
		return onMessage
	case deprecated != nil:
		return func(line string) { deprecated("%s", line) }
	}
	return func(string) {}
}
