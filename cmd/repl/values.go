package repl

import (
	"bytes"
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf8"

	"github.com/tidwall/pretty"
	"golang.org/x/term"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops/content"
)

// maxHex is how many bytes of binary data are shown.
const maxHex = 256

// showValues shows the values of znodes to a user: JSON in colour, binary data in hexadecimal, and
// what is longer than the window through $PAGER. It returns false for any other answer.
func showValues(ctx context.Context, a *cli.App, view render.View) (shown bool, err error) {
	data, ok := view.(render.Data)
	if !ok {
		return false, nil
	}
	colour := a.Shell.Getenv("NO_COLOR") == "" && a.Shell.Getenv("TERM") != "dumb"
	var b strings.Builder
	for i, item := range data.Items {
		if data.Many {
			if i > 0 {
				b.WriteByte('\n')
			}
			b.WriteString(heading(render.Escape(item.Name), colour))
		}
		text := readable(item.Bytes, colour)
		b.WriteString(text)
		if text != "" && !strings.HasSuffix(text, "\n") {
			b.WriteByte('\n')
		}
	}
	return true, show(ctx, *a, b.String())
}

// show writes a text, or has $PAGER show it if it is longer than the window.
func show(ctx context.Context, a cli.App, text string) error {
	if pager := a.Shell.Getenv("PAGER"); pager != "" && !fits(a.Out, text) {
		return page(ctx, a, pager, text)
	}
	_, err := io.WriteString(a.Out, text)
	return err
}

func heading(name string, colour bool) string {
	if colour {
		return "\x1b[1m" + name + "\x1b[0m\n"
	}
	return name + "\n"
}

// readable formats a value for a terminal, with control characters escaped.
func readable(data []byte, colour bool) string {
	if !utf8.Valid(data) || bytes.IndexByte(data, 0) >= 0 {
		return summary(data) + "\n" + hex.Dump(data[:min(maxHex, len(data))])
	}
	text := render.Readable(data)
	if start := bytes.TrimSpace(data); colour && len(start) > 0 && (start[0] == '{' || start[0] == '[') && json.Valid(data) {
		text = string(pretty.Color([]byte(text), nil))
	}
	return text
}

// summary describes binary data.
func summary(data []byte) string {
	text := render.Size(len(data)).Text(true) + " of binary data"
	if plain, err := content.Decode(data, "auto"); err == nil && !bytes.Equal(plain, data) {
		text += fmt.Sprintf(", compressed from %s: --decode auto shows it", render.Size(len(plain)).Text(true))
	}
	if len(data) > maxHex {
		text += fmt.Sprintf("; the first %d bytes:", maxHex)
	}
	return text
}

// fits reports whether the window has room for a text and the next prompt.
func fits(out io.Writer, text string) bool {
	f, ok := out.(*os.File)
	if !ok {
		return true
	}
	columns, rows, err := term.GetSize(int(f.Fd()))
	if err != nil || columns == 0 {
		return true
	}
	for line := range strings.Lines(text) {
		rows -= 1 + (utf8.RuneCountInString(line)-1)/columns
		if rows <= 0 {
			return false
		}
	}
	return true
}

// page shows a text in a pager, which may exit before it has read all.
func page(ctx context.Context, a cli.App, pager, text string) error {
	r, w, err := os.Pipe()
	if err != nil {
		return err
	}
	written := make(chan struct{})
	go func() { // ends with the pager, the only reader of the pipe
		defer close(written)
		_, _ = io.WriteString(w, text) // the user may quit the pager
		_ = w.Close()
	}()
	status := system(ctx, a, "LESS=${LESS-FRX}; export LESS; "+pager, r)
	_ = r.Close() // it was read
	<-written
	return cli.Exit(status)
}
