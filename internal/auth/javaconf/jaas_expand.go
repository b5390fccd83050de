package javaconf

import (
	"os"
	"os/user"
	"path/filepath"
	"strings"
)

// expand replaces each ${PROPERTY} in the values of options, as Java does when it reads a JAAS file.
func (m module) expand(system map[string]string) ([]Property, error) {
	var all []Property
	bytesLeft := MaxFile
	for _, option := range m.options {
		var b strings.Builder
		rest := option.Value
		for {
			before, after, opened := strings.Cut(rest, "${")
			name, after, closed := strings.Cut(after, "}")
			if !opened || !closed {
				break
			}

			value, found := systemProperty(system, name)
			if !found && isSecret(option.Key) {
				name = "…"
			}
			if !found {
				return nil, errorAt(option.Line, "%.60s: ${%.60s} has no value: set it with a -D flag", option.Key, name)
			}

			bytesLeft -= len(value)
			if bytesLeft < 0 {
				return nil, errorAt(option.Line, "the options expand to more than %d bytes", MaxFile)
			}
			b.WriteString(before + value)
			rest = after
		}

		option.Value = b.String() + rest
		all = append(all, option)
	}
	return all, nil
}

// systemProperty looks up a property in system, falling back to the standard properties that every JVM
// defines.
func systemProperty(system map[string]string, name string) (string, bool) {
	if value, found := system[name]; found {
		return value, true
	}

	switch name {
	case "/", "file.separator":
		return string(filepath.Separator), true
	case "java.io.tmpdir":
		return os.TempDir(), true
	case "user.dir":
		dir, err := os.Getwd()
		return dir, err == nil
	case "user.home":
		dir, err := os.UserHomeDir()
		return dir, err == nil
	case "user.name":
		if me, err := user.Current(); err == nil {
			return me.Username, true
		}
	}
	return "", false
}

func isSecret(key string) bool {
	return strings.Contains(strings.ToLower(key), "password") || strings.HasPrefix(key, userPrefix)
}
