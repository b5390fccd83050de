package historytest

import (
	"fmt"
	"strconv"
	"strings"
)

// history is a test case for one follower. The package comment describes its text.
type history struct {
	follower string
	chroot   string // "", "parent" or "root"
	debounce string // "", "pause" or "settle"
	steps    []step
}

// step is a transaction, or something that happens to the follower or the servers.
type step struct {
	action string // "write" for a transaction
	edits  []edit
	path   string
	count  int // of requests or seconds
}

// edit is a part of a transaction.
type edit struct {
	verb  string
	path  string
	value string // a key of values, or "" if the verb takes none
}

var values = map[string][]byte{
	"0":      []byte("0"),
	"1":      []byte("1"),
	"other":  []byte("other"),
	"empty":  {},
	"null":   nil,
	"binary": {0, 0xff, '\n'},
}

// takesValue has a key for each verb.
var takesValue = map[string]bool{"put": true, "ephemeral": true, "hidden": true, "rm": false, "renew": false, "restore": false}

func (h history) String() string {
	head := h.follower
	if h.chroot != "" {
		head += " chroot=" + h.chroot
	}
	if h.debounce != "" {
		head += " debounce=" + h.debounce
	}

	parts := []string{head}
	for _, s := range h.steps {
		parts = append(parts, s.String())
	}
	return strings.Join(parts, "; ")
}

func (s step) String() string {
	switch {
	case s.path != "":
		return s.action + " " + s.path
	case s.count > 0:
		return fmt.Sprint(s.action, " ", s.count)
	case s.action != "write":
		return s.action
	}

	var edits []string
	for _, e := range s.edits {
		edits = append(edits, strings.TrimSpace(e.verb+" "+e.path+" "+e.value))
	}
	return strings.Join(edits, ", ")
}

// parseHistory is the inverse of [history.String].
func parseHistory(text string) (h history, err error) {
	parts := strings.Split(text, "; ")
	head := strings.Split(parts[0], " ")
	h.follower = head[0]
	if followers[h.follower] == nil {
		return h, fmt.Errorf("unknown follower %q", h.follower)
	}

	for _, option := range head[1:] {
		switch _, value, _ := strings.Cut(option, "="); option {
		case "chroot=parent", "chroot=root":
			h.chroot = value
		case "debounce=pause", "debounce=settle":
			h.debounce = value
		default:
			return h, fmt.Errorf("unknown option %q", option)
		}
	}

	for _, part := range parts[1:] {
		s, err := parseStep(part)
		if err != nil {
			return h, err
		}
		h.steps = append(h.steps, s)
	}
	return h, nil
}

func parseStep(text string) (s step, err error) {
	action, argument, _ := strings.Cut(text, " ")
	if _, isVerb := takesValue[action]; isVerb {
		return parseTransaction(text)
	}

	s.action = action
	switch {
	case actions[action] == nil:
		err = fmt.Errorf("unknown step %q", text)
	case strings.HasPrefix(argument, root):
		s.path = argument
	case argument != "":
		s.count, err = strconv.Atoi(argument)
	}
	return s, err
}

func parseTransaction(text string) (step, error) {
	s := step{action: "write"}
	for part := range strings.SplitSeq(text, ", ") {
		verb, arguments, _ := strings.Cut(part, " ")
		path, value, _ := strings.Cut(arguments, " ")

		needsValue, isVerb := takesValue[verb]
		_, hasValue := values[value]
		if !isVerb || needsValue != hasValue || !strings.HasPrefix(path, root) {
			return s, fmt.Errorf("invalid edit %q", part)
		}
		s.edits = append(s.edits, edit{verb, path, value})
	}
	return s, nil
}
