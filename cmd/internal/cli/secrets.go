package cli

import (
	"context"
	"fmt"
	"maps"
	"os"

	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/internal/sys/input"
)

// credentials returns the invocation's credential loader, which prompts on the terminal if there is one.
func (s *Sessions) credentials() *target.Credentials {
	c := &target.Credentials{Getenv: s.shell.Getenv, Notice: func(line string) { s.io.ErrorNotice(s.io.Addressed(line)) }, Typed: promptedSecretCache{s.shell}}
	if in, ok := s.io.In.(*os.File); ok && s.io.CanPrompt {
		c.Ask = func(ctx context.Context, prompt string) ([]byte, error) {
			defer fmt.Fprintln(s.io.Err)
			secret, err := input.ReadPassword(ctx, in, func() { fmt.Fprint(s.io.Err, prompt) })
			return []byte(secret), err
		}
	}
	return c
}

// Password reads the password of a digest identity from where: @FILE, env:VAR, or "" to ask for it.
func (s *Sessions) Password(ctx context.Context, user, where string) (string, error) {
	return s.credentials().Password(ctx, user, where)
}

// TypedSecrets returns a copy of the secrets entered at prompts, keyed by identity.
func (s *ShellState) TypedSecrets() map[string][]byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.Secrets)
}

// promptedSecretCache caches prompted secrets for the lifetime of a shell.
type promptedSecretCache struct{ shell *ShellState }

func (s promptedSecretCache) Get(key string) ([]byte, bool) {
	secret, ok := s.shell.TypedSecrets()[key]
	return secret, ok
}

func (s promptedSecretCache) Keep(key string, secret []byte) {
	s.shell.mu.Lock()
	defer s.shell.mu.Unlock()
	if s.shell.Secrets == nil {
		s.shell.Secrets = make(map[string][]byte)
	}
	s.shell.Secrets[key] = secret
}

func (s promptedSecretCache) Forget(key string) {
	s.shell.mu.Lock()
	defer s.shell.mu.Unlock()
	delete(s.shell.Secrets, key)
}
