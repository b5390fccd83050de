package kerberos

import "encoding/json"

// savedClient is the serialized form of a Client.
type savedClient struct {
	Settings     Settings
	ClientKeytab string
	Self         principal
	Tickets      []savedTicket
}

type savedTicket struct {
	Server Server
	Ticket ticket
	Key    []byte // session key, stored separately because the library omits it from JSON
}

// Save serializes the client and its tickets so that another process can [Restore] them. The result contains
// session keys, and must be protected like a ticket cache.
func (c *Client) Save() []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := savedClient{Settings: c.settings, ClientKeytab: c.clientKeytab, Self: c.identity}
	for server, t := range c.tickets {
		s.Tickets = append(s.Tickets, savedTicket{server, *t, t.Key.KeyValue})
	}
	data, _ := json.Marshal(s) // all fields can be encoded
	return data
}

// Restore decodes the result of [Client.Save]. It returns nil if data cannot be decoded.
func Restore(data []byte) *Client {
	var s savedClient
	if json.Unmarshal(data, &s) != nil {
		return nil
	}
	c := newClient(s.Settings, s.ClientKeytab, s.Self)
	for _, saved := range s.Tickets {
		saved.Ticket.Key.KeyValue = saved.Key
		c.tickets[saved.Server] = &saved.Ticket
	}
	return c
}
