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

// AnswerIsEmpty records that the command found nothing and will not call [IO.Print]. On a terminal, the
// command's declared empty-result message is then shown.
func (o *IO) AnswerIsEmpty() { o.result = max(o.result, emptyResult) }

// recordResult records that v was printed. visible reports whether it produced any output.
func (o *IO) recordResult(v render.View, visible bool) {
	switch {
	case visible:
		o.result = visibleResult
	case !o.Terminal || o.line.cmd == nil:
	case render.IsTable(v), render.IsStream(v) && spec.Of(o.line.cmd).IfEmpty != "":
		o.AnswerIsEmpty()
	}
}

// explainEmptyResult tells a user at a terminal why the command printed nothing. It is silent after an error,
// when the result may be incomplete rather than empty.
func (o *IO) explainEmptyResult(err error) {
	status, _ := errors.AsType[Reported](err)
	forPeople := o.Terminal && !display.IsStructured(o.Output)
	if o.result != emptyResult || !forPeople || (err != nil && status != exit.No) {
		return
	}

	cmd := o.line.cmd
	declared := spec.Of(cmd)
	if declared.IfEmpty == "" && declared.Access == spec.AccessWrite {
		return
	}

	path := ""
	if args := cmd.Flags().Args(); declared.KindAt(0).IsZnode() && len(args) <= 1 {
		path = o.shell.Paths(args)[0]
	}
	o.noticeWithHint(Label(CommandName(cmd), path) + cmp.Or(declared.IfEmpty, "the list is empty"))
}
