package localcluster

import (
	"errors"
	"strings"
)

// wireError is an error serialized for transfer between processes. errors.Is still works on the decoded
// error.
type wireError struct {
	Kind string   `json:"kind"`
	Text string   `json:"text"`
	Node int      `json:"node,omitempty"`
	Log  []string `json:"log,omitempty"`
	File string   `json:"file,omitempty"`
}

// sentinelErrors maps wireError.Kind to the sentinel error that it stands for.
var sentinelErrors = map[string]error{
	"cluster": ErrNoCluster, "running": ErrNotRunning, "spec": ErrBadSpec, "here": ErrNotHere, "node": ErrNoNode, "held": errClusterLocked, "port": ErrPortInUse, "engine": ErrNotForEngine,
	"trust": ErrUntrusted, "folder": ErrNoFolder, "session": ErrNoSession,
}

func toWireError(err error) *wireError {
	if err == nil {
		return nil
	}
	if e, ok := errors.AsType[*StartError](err); ok {
		return &wireError{Kind: "start", Text: e.Reason, Node: e.Node, Log: e.Log}
	}
	if e, ok := errors.AsType[*StateError](err); ok {
		return &wireError{Kind: "state", Text: e.Err.Error(), File: e.File}
	}
	for kind, sentinel := range sentinelErrors {
		if errors.Is(err, sentinel) {
			return &wireError{Kind: kind, Text: err.Error()}
		}
	}
	return &wireError{Text: err.Error()}
}

// decode decodes f. It returns nil if f is nil.
func (f *wireError) decode() error {
	if f == nil {
		return nil
	}
	switch f.Kind {
	case "start":
		return &StartError{f.Node, f.Text, f.Log}
	case "state":
		return &StateError{f.File, errors.New(f.Text)}
	}
	if sentinel, ok := sentinelErrors[f.Kind]; ok {
		return &remoteError{f.Text, sentinel}
	}
	return errors.New(f.Text)
}

// remoteError wraps a sentinel error and keeps the message received from the other process.
type remoteError struct {
	text string
	err  error
}

func (w *remoteError) Error() string { return strings.TrimSpace(w.text) }
func (w *remoteError) Unwrap() error { return w.err }
