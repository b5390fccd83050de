package session

import "context"

// ServerCheck holds a function that can reject a new connection before the client sends anything on it. The zero
// value accepts every connection.
//
// ops.Config embeds a ServerCheck. A ServerCheck must have no exported methods or fields, because they would become
// part of the public API.
type ServerCheck struct{ check func(context.Context) error }

func (c *ServerCheck) hook() *ServerCheck { return c }

// Config is implemented by *ops.Config.
type Config interface{ hook() *ServerCheck }

// SetServerCheck makes sessions with cfg call check for each new connection. An error counts as a failure to
// connect.
func SetServerCheck(cfg Config, check func(context.Context) error) { cfg.hook().check = check }

// CheckServer calls the function that was passed to [SetServerCheck], if there is one.
func CheckServer(ctx context.Context, cfg Config) error {
	check := cfg.hook().check
	if check == nil {
		return nil
	}
	return check(ctx)
}
