package javafiles

import (
	"errors"
	"fmt"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/auth/javaconf"
	"github.com/zooctl/zooctl/internal/text/plaintext"
)

// Members reads a dynamic configuration file and returns its server, group and weight lines for a reconfig
// request.
func Members(file string) (lines []string, err error) {
	text, err := plaintext.ReadFile(file, 1<<20)
	if err != nil && !errors.Is(err, plaintext.ErrTooLarge) {
		return nil, &failure.Failure{Op: "reconfig", Path: file, Err: failure.Unreadable(err)}
	}

	var all []javaconf.Property
	if err == nil {
		all, err = javaconf.Properties(string(text))
	}
	for _, p := range all {
		switch kind, _, _ := strings.Cut(p.Key, "."); kind {
		case "server", "group", "weight":
			lines = append(lines, p.Key+"="+strings.TrimSpace(p.Value))
		case "version": // ignored: the servers assign the new version
		default:
			err = fmt.Errorf("line %d must start with server.N=, group.N= or weight.N=", p.Line)
		}
	}

	if err == nil && lines == nil {
		err = errors.New("the file lists no servers")
	}
	if err != nil {
		return nil, &failure.Failure{Op: "reconfig", Path: file, Err: fmt.Errorf("%w: %w", failure.ErrInput, err)}
	}
	return lines, nil
}
