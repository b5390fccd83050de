package config

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"
)

const (
	choiceFile         = "current"
	previousFile       = "previous" // stores the previous default ensemble, for 'context use -'
	retiredClusterFile = "former"   // stores the name of the default cluster after it is shut down
)

// Choice identifies the default ensemble: a context or a local cluster. At most one field is set.
type Choice struct {
	Context string
	Cluster string
}

// IsZero reports whether nothing is chosen.
func (c Choice) IsZero() bool { return c == Choice{} }

// Current returns the stored default ensemble, or the zero Choice if there is none.
func (d Dirs) Current() (Choice, error) { return d.readChoice(choiceFile) }

// Previous returns the ensemble that was the default before the current one, or the zero Choice.
func (d Dirs) Previous() (Choice, error) { return d.readChoice(previousFile) }

func (d Dirs) readChoice(file string) (Choice, error) {
	text, err := readOptionalFile(d.State, file)
	if err != nil || text == nil {
		return Choice{}, err
	}

	kind, name, ok := strings.Cut(strings.TrimSuffix(string(text), "\n"), " ")
	switch {
	case !ok || name == "" || strings.ContainsAny(name, " \n\x00"):
	case kind == "context":
		return Choice{Context: name}, nil
	case kind == "cluster":
		return Choice{Cluster: name}, nil
	}
	return Choice{}, &FileError{filepath.Join(d.State, file), errors.New(`expected one line, "context NAME" or "cluster NAME"; remove the file to clear the selection`)}
}

// Choose stores c as the default ensemble and remembers the old default for [Dirs.Previous]. The zero Choice
// clears the default.
func (d Dirs) Choose(c Choice) error {
	if last, err := d.Current(); err == nil && !last.IsZero() && last != c {
		if err := writeFileAtomically(d.State, previousFile, []byte(last.String()+"\n")); err != nil {
			return err
		}
	}

	if c.IsZero() {
		return d.removeStateFile(choiceFile)
	}
	if err := d.removeStateFile(retiredClusterFile); err != nil {
		return err
	}
	return writeFileAtomically(d.State, choiceFile, []byte(c.String()+"\n"))
}

// Retire clears the current choice after the chosen cluster was brought down. [Dirs.Former] returns the
// cluster's name until a new choice is made, so that commands do not silently fall back to another ensemble.
func (d Dirs) Retire(cluster string) error {
	if err := writeFileAtomically(d.State, retiredClusterFile, []byte(cluster+"\n")); err != nil {
		return err
	}
	return d.Choose(Choice{})
}

// Former returns the cluster last passed to [Dirs.Retire], or "" if a new choice was made since.
func (d Dirs) Former() (string, error) {
	text, err := readOptionalFile(d.State, retiredClusterFile)
	return strings.TrimSpace(string(text)), err
}

// ChosenAt returns when the current choice was stored or, if there is none, when a cluster was retired. It
// returns the zero time if neither exists.
func (d Dirs) ChosenAt() time.Time {
	for _, file := range []string{choiceFile, retiredClusterFile} {
		if info, err := os.Stat(filepath.Join(d.State, file)); err == nil && d.State != "" {
			return info.ModTime()
		}
	}
	return time.Time{}
}

func (d Dirs) removeStateFile(name string) error {
	if d.State == "" {
		return nil
	}
	err := os.Remove(filepath.Join(d.State, name))
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return err
}

// String returns "cluster NAME" or "context NAME", which is also the stored format. It returns "" for the
// zero Choice.
func (c Choice) String() string {
	switch {
	case c.Cluster != "":
		return "cluster " + c.Cluster
	case c.Context != "":
		return "context " + c.Context
	}
	return ""
}
