package localcluster

import (
	"errors"
	"strings"
)

// wireError is an error in a form that can be sent between processes. errors.Is works on the received error, as if
// the supervisor were a function.
type wireError struct {
	Kind string   `json:"kind"`
	Text string   `json:"text"`
	Node int      `json:"node,omitempty"`
	Log  []string `json:"log,omitempty"`
	File string   `json:"file,omitempty"`
}

// kinds are the sentinel errors that are sent by name.
var kinds = map[string]error{
	"cluster": ErrNoCluster, "running": ErrNotRunning, "spec": ErrBadSpec, "here": ErrNotHere, "node": ErrNoNode, "held": errHeld, "port": ErrPortInUse, "engine": ErrNotForEngine,
	"trust": ErrUntrusted, "folder": ErrNoFolder, "session": ErrNoSession,
}

func faultOf(err error) *wireError {
	if err == nil {
		return nil
	}
	if e, ok := errors.AsType[*StartError](err); ok {
		return &wireError{Kind: "start", Text: e.Reason, Node: e.Node, Log: e.Log}
	}
	if e, ok := errors.AsType[*StateError](err); ok {
		return &wireError{Kind: "state", Text: e.Err.Error(), File: e.File}
	}
	for kind, sentinel := range kinds {
		if errors.Is(err, sentinel) {
			return &wireError{Kind: kind, Text: err.Error()}
		}
	}
	return &wireError{Text: err.Error()}
}

// err returns the error.
func (f *wireError) err() error {
	if f == nil {
		return nil
	}
	switch f.Kind {
	case "start":
		return &StartError{f.Node, f.Text, f.Log}
	case "state":
		return &StateError{f.File, errors.New(f.Text)}
	}
	if sentinel, ok := kinds[f.Kind]; ok {
		return &wordedError{f.Text, sentinel}
	}
	return errors.New(f.Text)
}

// wordedError is an error with its own text around a sentinel error.
type wordedError struct {
	text string
	err  error
}

func (w *wordedError) Error() string { return strings.TrimSpace(w.text) }
func (w *wordedError) Unwrap() error { return w.err }
