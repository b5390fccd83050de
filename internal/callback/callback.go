// Package callback keeps the deprecated names of the field OnMessage working.
package callback

// Or returns onMessage, or the deprecated callback if onMessage is nil.
func Or(onMessage, deprecated func(line string)) func(line string) {
	if onMessage != nil {
		return onMessage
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
