package cluster

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/locationflags"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/internal/text/plaintext"
	"github.com/zooctl/zooctl/localcluster"
)

// addClusterSpecFlags adds the flags that describe a new ensemble, except for its size.
func addClusterSpecFlags(a *cli.App, cmd *cobra.Command, clusterSpec *localcluster.Spec) {
	cmd.Flags().StringVar(&clusterSpec.Engine, "engine", "", "`ENGINE`: the server to run: embedded (default) or apache")
	spec.Choices(cmd.Flags(), "engine", "embedded", "apache")
	spec.FileVar(cmd.Flags(), &clusterSpec.Dist, "dist", "", "use the Apache distribution in `DIR` instead of ZOOKEEPER_HOME or an installed package; implies --engine apache")
	cmd.Flags().Var((*cli.Duration)(&clusterSpec.Tick), "tick", "`TIME`: the servers' tickTime; session timeouts range from 2 to 20 ticks (default 2s)")
	cmd.Flags().BoolVar(&clusterSpec.TLS, "tls", false, "add TLS ports, and generate server and client certificates (embedded servers only)")
	cmd.Flags().Var(&secretFlag{value: &clusterSpec.Super, getenv: a.Shell.Getenv}, "super", "`@FILE|env:VAR`: read the superuser's USER:PASSWORD from a file or environment variable")
	cmd.Flags().StringVar(&clusterSpec.Listen, "listen", "", "bind the client ports (only) to this IP `ADDRESS`, such as 0.0.0.0 for containers")
	cmd.Flags().Var((*portList)(&clusterSpec.Ports), "ports", "`PORTS`: client ports, one per server, such as 2181,2182")
	locationflags.AddSeedFlags(cmd)
}

// portList is a flag value that holds comma-separated port numbers. Repeating the flag appends to the list.
type portList []int

// Set adds the ports in text.
func (l *portList) Set(text string) error {
	if text == "" {
		return nil
	}
	for word := range strings.SplitSeq(text, ",") {
		port, err := strconv.Atoi(strings.TrimSpace(word))
		if err != nil || port < 1 || port > 65535 {
			return errors.New("not a list of ports from 1 to 65535, such as 2181,2182,2183")
		}
		*l = append(*l, port)
	}
	return nil
}

// Append, Replace and GetSlice implement pflag.SliceValue, which marks the flag as a list.
func (l *portList) Append(text string) error { return l.Set(text) }

func (l *portList) Replace(words []string) error {
	*l = nil
	return l.Set(strings.Join(words, ","))
}

func (l *portList) GetSlice() (words []string) {
	for _, port := range *l {
		words = append(words, strconv.Itoa(port))
	}
	return words
}

func (l *portList) String() string { return strings.Join(l.GetSlice(), ",") }

// Type returns the value name that help shows.
func (l *portList) Type() string { return "ports" }

// secretFlag reads a secret from @FILE or env:VAR, which keeps the secret out of the process arguments.
type secretFlag struct {
	value  *string
	getenv func(string) string
	source string // the flag value as typed
}

// maxSecretBytes is the maximum size of a secret file, in bytes.
const maxSecretBytes = 4 << 10

// Set reads the secret.
func (s *secretFlag) Set(text string) error {
	s.source = text
	if name, ok := strings.CutPrefix(text, "env:"); ok {
		*s.value = s.getenv(name)
		if *s.value == "" {
			return fmt.Errorf("the environment variable %s is not set", name)
		}
		return nil
	}

	name, ok := strings.CutPrefix(text, "@")
	if !ok {
		return errors.New("expected @FILE or env:VAR, so that other users do not see the password")
	}

	data, err := plaintext.DecodeFile(name, maxSecretBytes)
	if err != nil {
		return err
	}
	*s.value = string(plaintext.Secret(data))
	if *s.value == "" {
		return errors.New("the secret file is empty")
	}
	return nil
}

func (s *secretFlag) String() string { return s.source }

// Type returns the value name that help shows.
func (s *secretFlag) Type() string { return "secret" }
