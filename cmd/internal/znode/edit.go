package znode

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/data/localfile"
	"github.com/zooctl/zooctl/cmd/internal/data/mutation"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/ops/content"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/text/shellquote"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/runner"
)

const editAsFile hints.Hint = "to edit the exact bytes, run `zooctl get {path} > FILE`, edit the file, and run `zooctl set {path} --file FILE`"

func newEdit(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "edit PATH",
		Short: "Edit the data of a znode in an editor",
		Long: `Change the value of a znode in $VISUAL, $EDITOR or vi.

zooctl reads your text as soon as the editor command exits, so a graphical editor needs a flag such
as --wait. To change a value from a script, use 'update'.

Single-line JSON is indented for editing. A gzip, zlib or zstd value is decompressed, and your text is
compressed in the same way.

Nothing is written if the editor fails, or if another client changes the znode while you edit. If
your edit makes a JSON value invalid, zooctl asks for confirmation, and offers to reopen the editor
if you decline. Whenever your edit is not written for one of these reasons, zooctl saves it in a file
and prints the file name.`,
		Example: `  zooctl edit /app/config
  EDITOR='code --wait' zooctl edit /app/config`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Writes(spec.Znode, spec.UsesMutationPipeline, spec.ExitCodes(exit.CannotRun, exit.NoProgram), spec.CreatesNothing, spec.ChecksVersion),
		RunE: func(cmd *cobra.Command, args []string) error {
			return runEdit(a, cmd, args)
		},
	}

	cli.LeftoversFlag(cmd, runner.SurvivorsWarn)

	return cmd
}

// runEdit copies a znode's value to a temporary file, and has the user edit it there.
func runEdit(a *cli.App, cmd *cobra.Command, args []string) error {
	g, err := a.Mutations.OpenGate(cmd)
	if err != nil {
		return err
	}

	// Check the safeguards before the user spends time editing.
	if err := g.Admit(); err != nil {
		return err
	}

	path := a.Shell.Path(args[0])
	var data []byte
	var stat ops.Stat
	err = g.Do(func(ctx context.Context, conn *ops.Conn) (err error) {
		data, stat, err = conn.Get(ctx, path)
		return err
	})
	if err != nil {
		return err
	}

	value, err := content.Unpack(data)
	if err == nil && !utf8.Valid(value.Plain) {
		err = content.ErrNotText
	}
	if err != nil {
		return &cli.Failure{Op: "edit", Path: path, Err: err, Hint: editAsFile.With(path)}
	}

	d := newEditBuffer(value)
	file, err := d.writeTempFile(ops.Base(path))
	if err != nil {
		return localfile.TempError(err)
	}

	err = edit(a, cmd, g, path, stat, d, file)
	if err == nil {
		return os.RemoveAll(filepath.Dir(file))
	}

	// The edit failed. Keep the file unless it holds no changes.
	if now, readErr := os.ReadFile(file); errors.Is(readErr, os.ErrNotExist) || (readErr == nil && bytes.Equal(now, d.text)) {
		return errors.Join(err, os.RemoveAll(filepath.Dir(file))) // there are no edits to preserve
	}
	a.IO.Notice("edit " + path + ": the edit did not complete; your text is in " + file)
	if value.Encoding != "" {
		a.IO.Notice("that text is decompressed, but the value is stored with " + value.Encoding + "; to keep that format, edit the znode again")
	}
	return err
}

// editBuffer is a znode value prepared for editing.
type editBuffer struct {
	original content.Unpacked

	text         []byte // text shown in the editor
	compactJSON  bool   // the value was compact JSON and has been indented
	isJSON       bool
	finalNewline bool // the value ends with a newline
}

func newEditBuffer(value content.Unpacked) editBuffer {
	data := value.Plain
	d := editBuffer{original: value, text: data, isJSON: json.Valid(data), finalNewline: bytes.HasSuffix(data, []byte("\n"))}
	var compact, indented bytes.Buffer
	if d.isJSON && json.Compact(&compact, data) == nil && bytes.Equal(compact.Bytes(), data) && json.Indent(&indented, data, "", "  ") == nil {
		d.text, d.compactJSON = append(indented.Bytes(), '\n'), true
	}
	return d
}

// toZnodeData converts edited text back to znode data. It undoes the indentation and removes a final newline added
// by the editor.
func (b editBuffer) toZnodeData(text []byte) []byte {
	if !b.finalNewline {
		newline := []byte("\r\n")
		ownCR := bytes.HasSuffix(b.text, []byte("\r")) && !bytes.HasSuffix(text, []byte("\r\r\n"))
		if ownCR || !bytes.HasSuffix(text, newline) {
			newline = []byte("\n")
		}
		text = bytes.TrimSuffix(text, newline)
	}

	var compact bytes.Buffer
	if b.compactJSON && json.Compact(&compact, text) == nil {
		return compact.Bytes()
	}
	return text
}

// writeTempFile writes the text to a private temporary file. The file is named after the znode so that the
// editor can detect the syntax.
func (b editBuffer) writeTempFile(name string) (string, error) {
	dir, err := os.MkdirTemp("", "zooctl-edit-")
	if err != nil {
		return "", err
	}

	// Vim and Emacs compress a file with such an extension when they save it.
	if extension := filepath.Ext(name); b.original.Encoding != "" && (extension == ".gz" || extension == ".zst") {
		name = strings.TrimSuffix(name, extension)
	}

	name = strings.TrimLeft(name, "/-")
	if name == "" || len(name) > 100 || (runtime.GOOS == "windows" && (strings.ContainsAny(name, `<>:"\|?*%`) || !filepath.IsLocal(name))) {
		name = "value"
	}
	if b.isJSON && filepath.Ext(name) == "" {
		name += ".json"
	}

	file := filepath.Join(dir, name)
	if err := os.WriteFile(file, b.text, 0o600); err != nil {
		return "", errors.Join(err, os.RemoveAll(dir))
	}
	return file, nil
}

// editorCommand returns the command that opens a file. The editor may have arguments.
func editorCommand(editor, file string) []string {
	if runtime.GOOS == "windows" {
		return shellquote.ShellCommand(cmp.Or(editor, "notepad") + ` "` + file + `"`)
	}
	return []string{"sh", "-c", cmp.Or(editor, "vi") + ` "$1"`, "sh", file}
}

// edit runs the editor and writes the result, unless the znode has changed by then.
func edit(a *cli.App, cmd *cobra.Command, g *mutation.Gate, path string, seen ops.Stat, d editBuffer, file string) error {
	for {
		text, err := runEditor(a, cmd, path, file)
		if err != nil {
			return err
		}

		data := d.toZnodeData(text)
		if bytes.Equal(data, d.toZnodeData(d.text)) {
			a.IO.Notice("edit " + path + ": nothing was changed")
			return nil
		}

		if d.isJSON && !json.Valid(data) && !a.Settings.Yes {
			editAgain, err := confirmInvalidJSON(cmd.Context(), a, path, string(text))
			if err != nil {
				return err
			}
			if editAgain {
				continue
			}
		}

		stat, err := g.Replace(path, d.original.Pack(data), seen)
		if err != nil {
			return err
		}
		return a.IO.Print(render.Silent{Value: statResult{Path: path, Stat: stat}})
	}
}

// runEditor has the user edit file, and returns its new content.
func runEditor(a *cli.App, cmd *cobra.Command, path, file string) ([]byte, error) {
	t, err := a.Sessions.Target(cmd.Context())
	if err != nil {
		return nil, err
	}

	run := a.Processes.ChildCommand(t, editorCommand(cmp.Or(a.Shell.Getenv("VISUAL"), a.Shell.Getenv("EDITOR")), file))
	code, err := a.Processes.RunStep(cmd.Context(), run)
	if err != nil {
		return nil, err
	}
	if code != 0 {
		a.IO.Notice(fmt.Sprintf("edit %s: the editor exited with code %d; the znode is unchanged", path, code))
		return nil, cli.Exit(code)
	}

	text, err := os.ReadFile(file)
	if err != nil {
		return nil, &cli.Failure{Op: "edit", Path: path, Err: fmt.Errorf("cannot read the edited file: %w", cli.FileError("", file, err))}
	}
	return text, nil
}

// confirmInvalidJSON asks whether to write text although it is invalid JSON, or else to edit it again. It returns an
// error if the user wants neither.
func confirmInvalidJSON(ctx context.Context, a *cli.App, path, text string) (editAgain bool, err error) {
	offset, reason := errtext.JSON(text)
	reason = errtext.Position(text, offset) + ": " + reason
	if !a.IO.CanPrompt {
		invalid := errtext.New(content.ErrNotJSON, "the text is no longer valid JSON: %s", reason)
		return false, &cli.Failure{Op: "edit", Path: path, Err: invalid, Hint: "use --yes to write it anyway"}
	}

	err = a.IO.Confirm(ctx, "The text is no longer valid JSON: "+reason+".")
	if !errors.Is(err, failure.ErrNotConfirmed) {
		return false, err
	}

	err = a.IO.Ask(ctx, "The znode is unchanged.", "Reopen the editor?")
	return err == nil, err
}
