package javaconf

import (
	"slices"
	"strings"
)

// section is an entry of a JAAS file, such as Client.
type section struct {
	name    string
	line    int
	modules []module
}

// module is a login module with its options.
type module struct {
	class   string
	line    int
	options []Property
}

// parseJAAS reads all sections of a JAAS file.
func parseJAAS(text string) ([]section, error) {
	s := jaasScanner{text: text, line: 1}
	var all []section
	for {
		name, err := s.next()
		if err != nil || name.kind == endOfText {
			return all, err
		}
		if name.kind == punctuation {
			return nil, errorAt(s.line, "the name of a section is missing before %q", name.text)
		}

		found := section{name: name.text, line: s.line}
		if err := s.expect("{"); err != nil {
			return nil, err
		}
		if found.modules, err = s.parseModules(); err != nil {
			return nil, err
		}
		if err := s.expect(";"); err != nil {
			return nil, err
		}

		all = append(all, found)
	}
}

// parseModules reads the part of a section between the braces.
func (s *jaasScanner) parseModules() ([]module, error) {
	var all []module
	for {
		class, err := s.next()
		switch {
		case err != nil:
			return nil, err
		case class.isPunctuation("}"):
			return all, nil
		case class.kind == endOfText:
			return nil, errorAt(s.line, "unterminated section")
		}

		m := module{class: class.text, line: s.line}
		flag, err := s.next()
		switch {
		case err != nil:
			return nil, err
		case flag.isPunctuation("="):
			return nil, errorAt(m.line, "an option appears outside a login module: only the last option ends with a semicolon")
		case !slices.Contains([]string{"required", "requisite", "sufficient", "optional"}, strings.ToLower(flag.text)):
			return nil, errorAt(m.line, "expected a login module class followed by required, requisite, sufficient or optional")
		}

		if m.options, err = s.parseOptions(); err != nil {
			return nil, err
		}
		all = append(all, m)
	}
}

// parseOptions parses a login module's NAME=VALUE options, up to and including the semicolon.
func (s *jaasScanner) parseOptions() ([]Property, error) {
	var all []Property
	for {
		name, err := s.next()
		switch {
		case err != nil:
			return nil, err
		case name.isPunctuation(";"):
			return all, nil
		case name.kind != word:
			return nil, errorAt(s.line, "missing semicolon after a login module")
		}

		line := s.line
		if err := s.expect("="); err != nil {
			return nil, err
		}
		value, err := s.next()
		if err != nil {
			return nil, err
		}
		if value.kind != word {
			return nil, errorAt(line, "an option has no value")
		}

		all = append(all, Property{Key: name.text, Value: value.text, Line: line})
	}
}

// findSection returns the named section, or nil if there is none. A duplicate section is an error.
func findSection(all []section, name string) (*section, error) {
	var found *section
	for i := range all {
		if all[i].name != name {
			continue
		}
		if found != nil {
			return nil, errorAt(all[i].line, "there is a second section %s: remove one", name)
		}
		found = &all[i]
	}
	return found, nil
}

// isJAAS reports whether text begins like a JAAS file.
func isJAAS(text string) bool {
	s := jaasScanner{text: text}
	name, err := s.next()
	return err == nil && name.kind == word && !strings.ContainsAny(name.text, "$:(") && s.expect("{") == nil
}
