package cli

import (
	"fmt"
	"os"

	"golang.org/x/term"

	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/internal/text/palette"
)

// Notice writes a message to stderr, unless --quiet is set.
func (a *App) Notice(line string) {
	if !a.Quiet {
		a.Warn(line)
	}
}

// Warn writes a message to stderr, even if --quiet is set.
func (a *App) Warn(line string) {
	fmt.Fprintln(a.Err, a.paintMessage(palette.Warning, "zooctl:"), render.Escape(a.adaptForShell(line)))
}

// paintMessage applies style to text if stderr is a terminal and colour is enabled.
func (a *App) paintMessage(style palette.Style, text string) string {
	f, isFile := a.Err.(*os.File)
	onTerminal := (isFile && term.IsTerminal(int(f.Fd()))) || (a.Shell.isBackgroundJob && a.Terminal)
	if !onTerminal || !palette.Enabled(a.Shell.Getenv) {
		return text
	}
	return style.Paint(text)
}

// HoldNotices defers the shell's notices and background job output until release is called. Full-screen
// commands use it.
func (a *App) HoldNotices() (release func()) {
	var releases []func()
	for _, s := range a.Shell.Shells {
		releases = append(releases, s.HoldBeside())
	}
	return func() {
		for _, release := range releases {
			release()
		}
	}
}
