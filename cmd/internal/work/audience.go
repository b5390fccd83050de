package work

import (
	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/report/display"
	"github.com/zooctl/zooctl/cmd/internal/report/statusline"
)

// userSeesNotices reports whether a notice reaches a terminal, next to a result in a format for people. Remarks that
// would be noise in a log depend on it.
func userSeesNotices(a *cli.App) bool {
	_, onTerminal := statusline.AsTerminal(a.IO.Err)
	forPeople := display.IsTextOrTable(a.IO.Output)
	return onTerminal && forPeople && !a.IO.Quiet
}
