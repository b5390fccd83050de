package cli

import (
	"context"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/subprocess"
	"github.com/zooctl/zooctl/internal/recipes/hold"
	"github.com/zooctl/zooctl/recipes/runner"
)

// HoldFor is the value of --pid. A background zooctl process, the holder, keeps a lock or an ephemeral znode
// until process PID exits.
type HoldFor struct{ PID int }

// Flag registers --pid on cmd.
func (h *HoldFor) Flag(cmd *cobra.Command) {
	cmd.Flags().IntVar(&h.PID, "pid", 0, "`PID`: keep the session open in the background until this process exits; use $$ for the calling script")
}

// InBackground runs keep in a holder process and returns once keep calls held. keep's context is cancelled
// when the --pid process exits. args are the command's arguments, with absolute paths.
//
// Anything keep writes to IO.Out before calling held becomes the command's output. keep may change the working
// directory, since the credentials no longer depend on it.
func (p *Processes) InBackground(cmd *cobra.Command, h HoldFor, args []string, keep func(ctx context.Context, held func()) error) error {
	if !runner.Supported() {
		return runner.ErrUnsupported
	}
	if !cmd.Flags().Changed("pid") {
		return UsageErrorf(cmd, "--pid is required; use --pid $$ for the calling script")
	}
	if !hold.Lives(h.PID) {
		return UsageErrorf(cmd, "--pid: there is no process %d; use --pid $$ for the calling script", h.PID)
	}
	if h.PID == os.Getpid() {
		return UsageErrorf(cmd, "--pid: %d is this command itself, not the calling script; inside $(…), $BASHPID is the PID of the subshell, so save it in a variable first", h.PID)
	}

	if !p.shell.Background {
		return p.startHolder(cmd, args)
	}

	// From here on, this process is the holder.
	holding := subprocess.HolderProcess{PID: h.PID, In: p.io.In, Err: p.io.Err, Secrets: &p.shell.Secrets, Signals: p.shell.Signals()}
	return holding.Serve(cmd.Context(), func(ctx context.Context, answer io.Writer, held func()) error {
		p.io.Out = answer
		cmd.SetContext(ctx)

		t, err := p.sessions.Target(ctx)
		if err == nil {
			err = p.sessions.credentials().Pin(ctx, t)
		}
		if err != nil {
			return err
		}

		return keep(ctx, held)
	})
}

// startHolder reruns the command line in a background process. It returns when that process holds the
// resource, or with its exit code if it exits first.
func (p *Processes) startHolder(cmd *cobra.Command, args []string) error {
	if _, err := p.sessions.DialConfig(cmd.Context(), 0); err != nil { // prompt for secrets now, while a terminal is available
		return err
	}
	t, err := p.sessions.Target(cmd.Context())
	if err != nil {
		return err
	}
	return subprocess.Holder{
		Words:   p.holderArgs(cmd, args),
		Env:     p.sessions.resolver().BackgroundEnvironment(t),
		Secrets: p.shell.TypedSecrets(),
		Out:     p.io.Out,
		Err:     p.io.Err,
	}.Start(cmd.Context())
}

// holderArgs rebuilds the command line from cmd's flags, the flags inherited from the shell, and args. It
// adds --yes because the user has already answered any prompts.
func (p *Processes) holderArgs(cmd *cobra.Command, args []string) []string {
	var before []string
	words := strings.Fields(CommandName(cmd))
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		// The shell's ensemble and connection settings are passed through the environment.
		if !f.Changed && (!p.settings.IsSet[f.Name] || f.Value.String() == "" || slices.Contains(target.SettingFlags(), f.Name)) {
			return
		}
		for _, v := range flagValues(f) {
			if _, isTime := f.Value.(*Duration); isTime && v == "" {
				v = "0"
			}

			word := "--" + f.Name + "=" + v
			if f.Name == "timeout" { // after the command's name, it would limit the wait
				before = append(before, word)
			} else {
				words = append(words, word)
			}
		}
	})
	return slices.Concat(before, words, []string{"--yes"}, args)
}
