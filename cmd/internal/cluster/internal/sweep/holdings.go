package sweep

import (
	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/internal/wire"
)

// holdings is the set of ephemeral znodes and watches that one session would lose by expiring. A stale entry only
// costs extra runs, so the set ignores removeWatches and deletions by other sessions.
type holdings map[holding]bool

type holding struct {
	kind holdingKind
	path string
}

type holdingKind int

const (
	ephemeralZnode holdingKind = iota
	dataWatch
	childWatch
	persistentWatch
)

// applyRequest updates h with the result of a request.
func (h holdings) applyRequest(request *traffic.Request) {
	watchesMissingZnode := request.Op == wire.OpExists && request.Code == wire.CodeNoNode
	if isRejected(request) && !watchesMissingZnode {
		return
	}

	for _, step := range append([]traffic.Step{request.Step}, request.Parts...) {
		switch {
		case isEphemeral(step):
			h[holding{ephemeralZnode, step.Created}] = true
		case step.Op == wire.OpDelete:
			delete(h, holding{ephemeralZnode, step.Path})
		case !step.Watch || isSystemPath(step.Path): // Curator watches /zookeeper/config in every session
		case step.Op == wire.OpAddWatch:
			h[holding{persistentWatch, step.Path}] = true
		case step.Op == wire.OpGetChildren || step.Op == wire.OpGetChildren2:
			h[holding{childWatch, step.Path}] = true
		default:
			h[holding{dataWatch, step.Path}] = true
		}
	}
}

// applyEvent removes the one-time watches that an event has triggered.
func (h holdings) applyEvent(event *traffic.Notification) {
	if event.Type != wire.EventNodeChildrenChanged {
		delete(h, holding{dataWatch, event.Path})
	}
	if event.Type == wire.EventNodeChildrenChanged || event.Type == wire.EventNodeDeleted {
		delete(h, holding{childWatch, event.Path})
	}
}
