package sweep

import (
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/proxy/fault"
	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/internal/wire"
)

// presets are the faults of --sweep=all. A fault with a scale lasts for that multiple of the session timeout.
var presets = []struct {
	rule        string
	isDefault   bool // a plain --sweep uses it too
	scale       float64
	holdersOnly bool
}{
	// To a client, a lost read request looks the same as a lost reply, so only writes need both faults.
	{rule: "lose-reply", isDefault: true},
	{rule: "lose-request write", isDefault: true},
	{rule: "disconnect"},
	{rule: "expire"},
	// Clients give up on a connection after two thirds of the timeout, and a delay must not cause that.
	{rule: "delay 1s", scale: 0.25},
	// A server expires a session up to one tick late, and a tick is at most half of the timeout.
	{rule: "silence 1s", scale: 1.5},
	{rule: "disconnect 1s", scale: 1.5},
	// With expire and silence, a request fails and thereby alerts the client. These faults hit a client that has
	// its result and is working. Any request may be the last one before the work, such as the read that grants a lock.
	{rule: "expire-after", holdersOnly: true},
	{rule: "silence-after 1s", scale: 1.5, holdersOnly: true},
}

// selection is a fault and the requests to try it on.
type selection struct {
	rule        *fault.Rule
	mustMatch   bool
	scale       float64 // if not 0, this multiple of the session timeout replaces the rule's duration
	holdersOnly bool    // skip a request unless its session then owns an ephemeral znode or a watch
}

func (s *Sweep) selections() (all []selection, err error) {
	for _, rule := range s.Rules {
		all = append(all, selection{rule: rule, mustMatch: true})
	}

	for _, preset := range presets {
		if s.All || (s.Default && preset.isDefault) {
			rule, err := fault.Parse(preset.rule)
			if err != nil {
				return nil, err
			}
			all = append(all, selection{rule: rule, scale: preset.scale, holdersOnly: preset.holdersOnly})
		}
	}
	return all, nil
}

// selects reports whether request gets the fault. A client library's housekeeping is skipped, unless the rule
// selects it explicitly.
func (s selection) selects(request *traffic.Request) bool {
	switch step := s.rule.Match(request); {
	case step == nil:
		return false
	case step.Op == wire.OpCloseSession:
		return s.rule.HasOperations()
	case step.Op == wire.OpExists && request.FromFixture && step.Path == "/" && !step.Watch:
		// The fixture causes this request. kazoo checks the fixture's chroot when it starts, and does not retry.
		// The fixture's proxy also sends it in place of a request that a test's own error rule rejects.
		return s.rule.Pattern() == "/"
	default:
		return !isSystemPath(step.Path) || isSystemPath(s.rule.Pattern())
	}
}

func isSystemPath(path string) bool { return strings.HasPrefix(path+"/", "/zookeeper/") }

// ruleFor returns the rule for a request of a session with the given timeout.
func (s selection) ruleFor(sessionTimeout time.Duration) *fault.Rule {
	if s.scale == 0 {
		return s.rule
	}
	return s.rule.WithDuration(max(time.Duration(s.scale*float64(sessionTimeout)), time.Millisecond))
}
