package ops

// MaxBuffer returns the size of the largest request that the session sends, in bytes.
func (c *Conn) MaxBuffer() int { return c.cfg.MaxBuffer }
