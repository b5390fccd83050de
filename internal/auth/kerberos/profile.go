package kerberos

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

const (
	systemConfig = "/etc/krb5.conf"
	maxIncludes  = 200      // total number of files; also stops include cycles
	maxKeyBytes  = 1 << 10  // length of a profile key
	maxTextBytes = 16 << 20 // total size of all files
)

// profile is a parsed krb5.conf. It maps each setting to its values in file order. A key consists of the
// section, any enclosing blocks and the setting's name, joined by newlines.
type profile map[string][]string

func (p profile) values(path ...string) []string { return p[strings.Join(path, "\n")] }

// firstWord returns the first word of a setting's first value, or "". The rest of the value is treated as a
// comment.
func (p profile) firstWord(path ...string) string {
	for _, value := range p.values(path...) {
		return firstWord(value)
	}
	return ""
}

func firstWord(text string) string {
	for word := range strings.FieldsSeq(text) {
		return word
	}
	return ""
}

// loadProfile reads the files listed in a KRB5_CONFIG value, or /etc/krb5.conf if list is empty. Like kinit,
// it skips missing files.
func loadProfile(list string) (profile, error) {
	files := filepath.SplitList(list)
	if list == "" {
		files = []string{systemConfig}
	}

	r := profileReader{profile: profile{}}
	found := false
	for _, file := range files {
		info, err := os.Stat(file)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		found = true

		read := r.loadFile
		if err == nil && info.IsDir() {
			read = r.loadDir
		}
		if err := read(file); err != nil {
			return nil, loginErrorf("%v; correct it, or specify another krb5.conf with --kerberos-config", err)
		}
	}

	switch {
	case list == "", list == os.DevNull:
	case !found:
		return nil, loginErrorf("%s: no such file; specify a krb5.conf with --kerberos-config or KRB5_CONFIG", list).withCause(fs.ErrNotExist)
	case len(r.profile) == 0:
		return nil, loginErrorf("%s has no settings; specify a krb5.conf with --kerberos-config or KRB5_CONFIG", list)
	}
	return r.profile, nil
}

// profileReader reads krb5.conf files, following include and includedir directives.
type profileReader struct {
	profile      profile
	files, bytes int
}

func (r *profileReader) loadDir(name string) error {
	entries, err := os.ReadDir(name)
	if err != nil {
		return err
	}

	for _, e := range entries {
		if e.IsDir() || !isIncluded(e.Name()) {
			continue
		}
		if err := r.loadFile(filepath.Join(name, e.Name())); err != nil {
			return err
		}
	}
	return nil
}

// isIncluded reports whether includedir reads a file with this name. Backup files from editors and package
// managers are skipped.
func isIncluded(name string) bool {
	if strings.HasSuffix(name, ".conf") {
		return !strings.HasPrefix(name, ".")
	}
	return !strings.ContainsFunc(strings.ToLower(name), func(c rune) bool {
		return (c < 'a' || c > 'z') && (c < '0' || c > '9') && c != '-' && c != '_'
	})
}

func (r *profileReader) loadFile(name string) error {
	data, err := readFile(name)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	r.files++
	r.bytes += len(data)
	if r.files > maxIncludes || r.bytes > maxTextBytes {
		return fmt.Errorf("%s: more than %d files or %d MiB are included, possibly because of an include cycle", name, maxIncludes, maxTextBytes>>20)
	}
	return r.profile.parse(name, string(data), r.include)
}

func (r *profileReader) include(directive, name string) error {
	if directive == "includedir" {
		return r.loadDir(name)
	}
	return r.loadFile(name)
}

// parse adds the settings in text. Errors never quote the text, in case the file is really a keytab.
func (p profile) parse(name, text string, include func(directive, name string) error) error {
	var at parserState
	number := 0
	for line := range strings.Lines(strings.TrimPrefix(text, "\ufeff")) {
		number++
		line = strings.TrimSpace(line)
		word := firstWord(line)
		rest := strings.TrimSpace(line[len(word):])
		if (word == "include" || word == "includedir") && rest != "" && rest[0] != '=' {
			if err := include(word, rest); err != nil {
				return err
			}
		} else if err := at.parseLine(p, line); err != nil {
			return fmt.Errorf("%s: line %d: %w", name, number, err)
		}
	}

	if len(at.openKeys) > 1 {
		return fmt.Errorf("%s ends inside a block: } is missing", name)
	}
	return nil
}

// parserState tracks the current section and open blocks in a krb5.conf.
type parserState struct {
	openKeys   []string // the keys of the section and of each open block
	pendingKey string   // key of a preceding "NAME =" line, whose opening brace may be on this line
}

func (s *parserState) parseLine(p profile, line string) error {
	if line == "" || line[0] == '#' || line[0] == ';' {
		return nil
	}

	empty := s.pendingKey
	s.pendingKey = ""
	switch {
	case line[0] == '[':
		section, _, closed := strings.Cut(line[1:], "]")
		if !closed {
			return errors.New("] is missing")
		}
		if len(s.openKeys) > 1 {
			return errors.New("a section begins inside a block: } is missing")
		}
		s.openKeys = []string{section}
	case len(s.openKeys) == 0: // kinit ignores text before the first section
	case line[0] == '{' && empty != "":
		s.openKeys = append(s.openKeys, empty)
	case line[0] == '}':
		if len(s.openKeys) == 1 {
			return errors.New("unexpected } outside a block")
		}
		s.openKeys = s.openKeys[:len(s.openKeys)-1]
	default:
		return s.parseAssignment(p, line)
	}
	return nil
}

// parseAssignment reads NAME = VALUE or NAME = {.
func (s *parserState) parseAssignment(p profile, line string) error {
	name, value, ok := strings.Cut(line, "=")
	name = strings.TrimRight(name, " \t*")
	if !ok || name == "" {
		return errors.New("expected NAME = VALUE")
	}

	key := s.openKeys[len(s.openKeys)-1] + "\n" + name
	if len(key) > maxKeyBytes {
		return errors.New("the setting name is too long or nested too deeply")
	}

	value = strings.TrimSpace(value)
	switch {
	case value == "":
		s.pendingKey = key
	case firstWord(value) == "{":
		s.openKeys = append(s.openKeys, key)
	default:
		p[key] = append(p[key], unquoted(value))
	}
	return nil
}

func unquoted(value string) string {
	quoted, err := strconv.QuotedPrefix(value)
	if err != nil || value[0] != '"' {
		return value
	}
	value, _ = strconv.Unquote(quoted) // QuotedPrefix has checked it
	return value
}
