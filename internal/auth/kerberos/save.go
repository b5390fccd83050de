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
	Key    []byte // the library omits it from JSON
}

// Save encodes the client with its tickets, for another process. The result is as secret as a ticket cache.
func (c *Client) Save() []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := savedClient{Settings: c.settings, ClientKeytab: c.clientKeytab, Self: c.self}
	for server, t := range c.tickets {
		s.Tickets = append(s.Tickets, savedTicket{server, *t, t.Key.KeyValue})
	}
	data, _ := json.Marshal(s) // all fields can be encoded
	return data
}

// Restore decodes the result of [Client.Save]. It returns nil for anything else.
func Restore(data []byte) *Client {
	var s savedClient
	if json.Unmarshal(data, &s) != nil {
		return nil
	}
	c := &Client{settings: s.Settings, clientKeytab: s.ClientKeytab, self: s.Self, tickets: map[Server]*ticket{}}
	for _, saved := range s.Tickets {
		saved.Ticket.Key.KeyValue = saved.Key
		c.tickets[saved.Server] = &saved.Ticket
	}
	return c
}
