package render

import (
	"github.com/zooctl/zooctl/internal/text/shellquote"
)

// FormatEnv is the output format that prints shell variable assignments. It is not in [Formats], because few
// commands support it.
const FormatEnv = "env"

// Exported wraps a view with environment variables, which [FormatEnv] prints instead of the view.
type Exported struct {
	View
	Env []Variable
}

// Variable is an environment variable.
type Variable struct{ Name, Value string }

// writeEnv prints an export statement for each variable.
func (e Exported) writeEnv(w interface{ WriteString(string) (int, error) }) error {
	for _, v := range e.Env {
		if _, err := w.WriteString(Export(v.Name, v.Value) + "\n"); err != nil {
			return err
		}
	}
	return nil
}

// Export returns a POSIX shell statement that exports a variable. The value is quoted so that the shell
// expands nothing in it.
func Export(name, value string) string { return "export " + name + "=" + shellquote.Word(value) }
