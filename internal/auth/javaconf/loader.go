package javaconf

import (
	"fmt"
	"slices"
	"strings"
)

// MaxFile is the maximum size of a configuration file, in bytes.
const MaxFile = 1 << 20

// Setting is a property together with the place where it was defined.
type Setting struct {
	Property
	File string // file name, or the environment variable that contains the flag
	Flag bool   // set by a -D flag, so it may be meant for a server or another library
}

// errorf returns an error that includes the setting's key, file and line.
func (s Setting) errorf(format string, args ...any) *Error {
	key := s.Key
	if i := strings.Index(key, ".password"); i >= 0 && !strings.HasSuffix(key, ".passwordPath") {
		key = key[:i] + ".password" // if the "=" was forgotten, the key contains the password
	}
	return &Error{File: s.File, Line: s.Line, Reason: fmt.Sprintf("%.100s: ", key) + fmt.Sprintf(format, args...)}
}

// Loader collects Java settings from files and environment variables. A later setting overrides an earlier
// setting with the same key.
type Loader struct {
	Getenv func(name string) string
	// Read returns the text of a file as UTF-8.
	Read func(name string) (string, error)

	Settings []Setting
	jaas     []jaasFile // JAAS files passed to AddFile; they override the keyJAAS setting
}

type jaasFile struct {
	name     string
	sections []section
}

// readFile reads a text file and converts its line endings to \n. referrer is the setting that refers to the
// file, if any, for error messages.
func (l *Loader) readFile(file string, referrer Setting) (string, error) {
	text, err := l.Read(file)
	if err != nil {
		bad := &Error{File: file, Reason: err.Error()}
		if referrer.Key != "" {
			bad = referrer.errorf("%s: %v", file, err)
		}
		bad.Err = err
		return "", bad
	}

	if strings.Contains(text, "\x00") {
		return "", &Error{File: file, Reason: "not a text file: it has NUL bytes; if it is UTF-16, save it as UTF-8"}
	}
	text = strings.TrimPrefix(text, "\ufeff")
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text), nil
}

// AddProperties adds a properties file.
func (l *Loader) AddProperties(file string) error {
	text, err := l.readFile(file, Setting{})
	if err != nil {
		return err
	}
	if isJAAS(text) {
		return &Error{File: file, Reason: "a JAAS file, not a properties file: name it with -D" + keyJAAS}
	}
	return withFileName(file, l.addProperties(file, text))
}

func (l *Loader) addProperties(file, text string) error {
	properties, err := Properties(text)
	for _, p := range properties {
		p.Key = strings.TrimSpace(p.Key)
		p.Value = strings.TrimSpace(p.Value)
		l.Settings = append(l.Settings, Setting{Property: p, File: file})
	}
	return err
}

// AddFile adds a client configuration file, detecting its format from the content: properties, JAAS, JVM
// flags, or a script such as java.env. It rejects a file that contains no ZooKeeper client setting.
func (l *Loader) AddFile(file string) error {
	text, err := l.readFile(file, Setting{})
	if err != nil {
		return err
	}

	before := len(l.Settings)
	switch {
	case isJAAS(text):
		sections, err := parseJAAS(text)
		l.jaas = append(l.jaas, jaasFile{file, sections})
		return withFileName(file, err)
	case isScript(text):
		err = l.addScript(file, text)
	case looksLikeFlagFile(text):
		err = l.addFlagFile(file, text)
	default:
		err = l.addProperties(file, text)
	}

	added := l.Settings[before:]
	switch {
	case err != nil:
		return withFileName(file, err)
	case slices.ContainsFunc(added, func(s Setting) bool { return s.Key == "dataDir" }):
		return &Error{File: file, Reason: "the file configures a server: specify a client's configuration files"}
	case !slices.ContainsFunc(added, Setting.isForClient):
		return &Error{File: file, Reason: "the file contains no ZooKeeper client settings: expected zookeeper.* properties, -D flags or a JAAS section"}
	}
	return nil
}

// systemProperties returns the values of the settings by their exact keys.
func (l *Loader) systemProperties() map[string]string {
	values := make(map[string]string)
	for _, s := range l.Settings {
		values[s.Key] = s.Value
	}
	return values
}
