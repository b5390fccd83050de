package cli

import (
	"cmp"
	"errors"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/display"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
)

// resultState records whether the command has printed a result and whether it was empty.
type resultState int

const (
	noResult resultState = iota
	emptyResult
	visibleResult
)

// AnswerIsEmpty records that the command found nothing and will not call [App.Print]. On a terminal, the
// command's declared empty-result message is then shown.
func AnswerIsEmpty(a *App) { a.Line.result = max(a.Line.result, emptyResult) }

// recordResult records that v was printed. visible reports whether it produced any output.
func (a *App) recordResult(v render.View, visible bool) {
	switch {
	case visible:
		a.Line.result = visibleResult
	case !a.Terminal || a.Line.cmd == nil:
	case render.IsTable(v), render.IsStream(v) && spec.Of(a.Line.cmd).IfEmpty != "":
		AnswerIsEmpty(a)
	}
}

// explainEmptyResult tells a user at a terminal why the command printed nothing. It is silent after an error,
// when the result may be incomplete rather than empty.
func (a *App) explainEmptyResult(err error) {
	status, _ := errors.AsType[Reported](err)
	forPeople := a.Terminal && !display.IsStructured(a.Output)
	if a.Line.result != emptyResult || !forPeople || (err != nil && status != exit.No) {
		return
	}

	cmd := a.Line.cmd
	declared := spec.Of(cmd)
	if declared.IfEmpty == "" && declared.Access == spec.AccessWrite {
		return
	}

	path := ""
	if args := cmd.Flags().Args(); declared.KindAt(0).IsZnode() && len(args) <= 1 {
		path = a.Paths(args)[0]
	}
	a.noticeWithHint(Label(CommandName(cmd), path) + cmp.Or(declared.IfEmpty, "the list is empty"))
}
