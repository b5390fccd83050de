package render

import (
	"github.com/zooctl/zooctl/internal/text/shellquote"
)

// FormatEnv is the format of the commands that can print variables for a shell. It is not among
// [Formats], because most commands have none.
const FormatEnv = "env"

// Exported is a view with variables for a shell, which the format env prints in its place.
type Exported struct {
	View
	Env []Variable
}

// Variable is an environment variable.
type Variable struct{ Name, Value string }

// env prints a line for a POSIX shell for each variable.
func (e Exported) env(w interface{ WriteString(string) (int, error) }) error {
	for _, v := range e.Env {
		if _, err := w.WriteString(Export(v.Name, v.Value) + "\n"); err != nil {
			return err
		}
	}
	return nil
}

// Export returns the line by which a POSIX shell sets and exports a variable. Whatever the value
// contains, the shell expands nothing in it.
func Export(name, value string) string { return "export " + name + "=" + shellquote.Word(value) }
