package cli

import (
	"cmp"
	"errors"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/render"
)

// answerState is what a line has printed so far.
type answerState int

const (
	noAnswer answerState = iota
	emptyAnswer
	visibleAnswer
)

// AnswerIsEmpty is for a command that prints no view when it has found nothing. A terminal then shows the
// meaning that the command declares.
func AnswerIsEmpty(a *App) { a.Line.answer = max(a.Line.answer, emptyAnswer) }

// recordAnswer remembers that the line has printed a view.
func (a *App) recordAnswer(v render.View, visible bool) {
	switch {
	case visible:
		a.Line.answer = visibleAnswer
	case !a.Terminal || a.Line.cmd == nil:
	case render.IsTable(v), render.IsStream(v) && spec.Of(a.Line.cmd).IfEmpty != "":
		AnswerIsEmpty(a)
	}
}

// explainEmptyAnswer tells a user at a terminal why the line has printed nothing. After a failure it is
// silent: the list may not be empty.
func (a *App) explainEmptyAnswer(err error) {
	status, _ := errors.AsType[Reported](err)
	forPeople := a.Terminal && a.Output != "json" && a.Output != "yaml"
	if a.Line.answer != emptyAnswer || !forPeople || (err != nil && status != exit.No) {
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
	a.Notice(Label(CommandName(cmd), path) + cmp.Or(declared.IfEmpty, "the list is empty"))
}
