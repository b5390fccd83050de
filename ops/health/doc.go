// Package health collects the state of an ensemble's servers, and judges it.
//
// A [Monitor] asks all of them at once, by every way that they answer: four-letter words on the client
// port, the AdminServer, Prometheus, and a session. Each [Monitor.Sample] is one value per server, and says
// what could not be seen, and why. A Monitor keeps its sessions, so that a sample costs a server two short
// connections and one request, and may be taken every second. [Server.Rate] compares two of them.
//
// The package never changes an ensemble, except that its sessions are opened and closed.
package health
