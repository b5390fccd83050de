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

// decode decodes e. It returns nil if e is nil.
func (e *wireError) decode() error {
	if e == nil {
		return nil
	}

	switch e.Kind {
	case "start":
		return &StartError{e.Node, e.Text, e.Log}
	case "state":
		return &StateError{e.File, errors.New(e.Text)}
	}

	if sentinel, ok := sentinelErrors[e.Kind]; ok {
		return &remoteError{e.Text, sentinel}
	}
	return errors.New(e.Text)
}

// remoteError wraps a sentinel error and keeps the message received from the other process.
type remoteError struct {
	text string
	err  error
}

func (e *remoteError) Error() string { return strings.TrimSpace(e.text) }
func (e *remoteError) Unwrap() error { return e.err }
