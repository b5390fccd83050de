package render

import "github.com/zooctl/zooctl/internal/text/palette"

// decodedNamesFooter explains why a name on the screen does not work as an argument.
const decodedNamesFooter = "(names are stored URL-encoded: in paths and patterns, write %3A for : and %2F for /, or copy the name from -o wide)"

// formatPath formats a znode path or name, and records whether it needs the footer.
func (w *textWriter) formatPath(path string) string {
	if !w.decodesNames {
		return w.sanitize(path)
	}

	readable := ReadableName(path)
	if readable != path {
		w.hasDecodedName = true
	}
	return w.sanitize(readable)
}

// writeDecodedNamesFooter writes the footer if a name has been decoded. It does so at most once.
func (w *textWriter) writeDecodedNamesFooter() {
	if !w.hasDecodedName || w.wroteFooter {
		return
	}

	w.wroteFooter = true
	w.writeWrapped(palette.Text{}, palette.Faint.Text(decodedNamesFooter))
}
