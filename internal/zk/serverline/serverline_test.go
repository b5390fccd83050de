package serverline

import (
	"errors"
	"reflect"
	"strings"
	"testing"
)

var valid = map[string]Server{
	"a:1:2":                   {Peers: []Peer{{"a", 1, 2, false}}},
	"a:1:2:OBSERVER;3":        {Peers: []Peer{{"a", 1, 2, true}}, Client: &Address{Port: 3}},
	"a:1:2|b:3:4:participant": {Peers: []Peer{{"a", 1, 2, false}, {"b", 3, 4, false}}},
	"[::1]:1:2;;[::]:4":       {Peers: []Peer{{"::1", 1, 2, false}}, Secure: &Address{"::", true, 4}},
}

func TestParse(t *testing.T) {
	for text, want := range valid {
		if got, err := Parse(text); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "a:1", "a:1:1", "a:x:2", "a:1:2:x", "a:1:2:x:observer", "[::1:1:2", "a:1:2;b:c:3", "a:1:2|b:1:2:observer"} {
		if _, err := Parse(text); err == nil || errors.Is(err, ErrPortRange) {
			t.Errorf("%q: %v", text, err)
		}
	}
	if _, err := Parse("a:1:2;65536"); !errors.Is(err, ErrPortRange) {
		t.Errorf("a port out of range: %v", err)
	}
}

// FuzzRole checks that a client counts the same voters as the server that parses the line.
func FuzzRole(f *testing.F) {
	for text := range valid {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		server, err := Parse(text)
		if err != nil || strings.Contains(text, "\n") {
			return
		}
		lines, _ := SplitConfig("server.1=" + text)
		if len(lines) != 1 || lines[0].Observer != server.Peers[0].Observer {
			t.Errorf("%q: %+v, but %+v", text, lines, server)
		}
	})
}
