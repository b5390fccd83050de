package javaconf

import (
	"strings"
	"unicode"
)

// The environment variables that hold JVM flags only for clients or only for servers.
const (
	ClientFlags = "CLIENT_JVMFLAGS"
	ServerFlags = "SERVER_JVMFLAGS"
)

// flagVariables returns the environment variables that hold JVM flags. Later variables override earlier ones,
// as in Apache's scripts.
func flagVariables(roleVar string) []string {
	return []string{"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "KAFKA_OPTS", roleVar, "JVMFLAGS", "_JAVA_OPTIONS"}
}

// AddEnvironment adds the -D flags from the environment variables read by the JVM and by ZooKeeper's and
// Kafka's scripts. roleVar is ClientFlags or ServerFlags.
func (l *Loader) AddEnvironment(roleVar string) error {
	for _, name := range flagVariables(roleVar) {
		if err := l.addVariable(name, l.Getenv(name), Setting{File: name}); err != nil {
			return withFileName(name, err)
		}
	}
	return nil
}

// addVariable adds the flags in an environment variable. The JVM honours quotes in its own *_OPTIONS
// variables. The others are expanded by shell scripts, which split them at all whitespace.
func (l *Loader) addVariable(name, value string, origin Setting) error {
	words := strings.Fields(value)
	if strings.HasSuffix(name, "_OPTIONS") {
		var err error
		if words, err = splitQuotedWords(value, false); err != nil {
			return err
		}
	}

	for _, word := range words {
		file, named := flagFileOf(word)
		if !named {
			if err := l.addFlag(word, origin); err != nil {
				return err
			}
			continue
		}

		origin.Key = "file of flags"
		text, err := l.readFile(file, origin)
		if err != nil {
			return err
		}
		if err := l.addFlagFile(file, text); err != nil {
			return withFileName(file, err)
		}
	}
	return nil
}

// flagFileOf returns FILE if word is @FILE or -XX:VMOptionsFile=FILE.
func flagFileOf(word string) (file string, named bool) {
	file, named = strings.CutPrefix(word, "@")
	if named {
		return file, true
	}
	return strings.CutPrefix(word, "-XX:VMOptionsFile=")
}

// addFlagFile adds the flags in a JVM argument file, as used by 'java @FILE'.
func (l *Loader) addFlagFile(file, text string) error {
	line := 0
	for physicalLine := range strings.Lines(text) {
		line++
		words, err := splitQuotedWords(physicalLine, true)
		if err != nil {
			return errorAt(line, "%v", err)
		}

		for _, word := range words {
			if _, named := flagFileOf(word); named {
				return errorAt(line, "a JVM argument file cannot include another argument file")
			}
			if err := l.addFlag(word, Setting{File: file, Line: line}); err != nil {
				return err
			}
		}
	}
	return nil
}

// addFlag adds a -D flag. Other flags only tune the JVM and are ignored.
func (l *Loader) addFlag(word string, s Setting) error {
	text, defines := strings.CutPrefix(word, "-D")
	if defines && text != "" {
		s.Key, s.Value, _ = strings.Cut(text, "=")
		s.Flag = true
		l.Settings = append(l.Settings, s)
		return nil
	}

	// Reject a property whose -D is missing, quoted, or typed with a typographic dash. It would otherwise be
	// ignored silently.
	key, _, hasValue := strings.Cut(word, "=")
	key = strings.TrimLeftFunc(key, func(r rune) bool { return !unicode.IsLetter(r) })
	s.Key = strings.TrimLeft(key, "Dd")
	if hasValue && (strings.HasPrefix(s.Key, zookeeperPrefix) || strings.HasPrefix(s.Key, "java.security.")) {
		return s.errorf("a property flag must begin with -D")
	}
	return nil
}

// splitQuotedWords splits text at whitespace outside quotes. If isFile is true, the rules for JVM argument
// files also apply: # begins a comment, and a backslash within quotes is an escape.
func splitQuotedWords(text string, isFile bool) ([]string, error) {
	var words []string
	var b strings.Builder
	var quote byte
	flush := func() {
		if b.Len() > 0 {
			words = append(words, b.String())
		}
		b.Reset()
	}

	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case quote != 0 && c == quote:
			quote = 0
		case quote != 0 && isFile && c == '\\' && i+1 < len(text):
			i++
			b.WriteString(unescapeChar(text[i : i+1]))
		case quote != 0:
			b.WriteByte(c)
		case c == '"' || c == '\'':
			quote = c
		case c == '#' && isFile && b.Len() == 0:
			return words, nil
		case c <= ' ':
			flush()
		default:
			b.WriteByte(c)
		}
	}

	if quote != 0 {
		return nil, errorAt(0, "unterminated quoted string")
	}
	flush()
	return words, nil
}

// looksLikeFlagFile reports whether the first non-comment line begins with a flag.
func looksLikeFlagFile(text string) bool {
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line != "" && line[0] != '#' {
			return strings.HasPrefix(strings.TrimLeft(line, `"'`), "-")
		}
	}
	return false
}
