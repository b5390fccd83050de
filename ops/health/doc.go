// Package health collects the state of an ensemble's servers, and judges it.
//
// A [Monitor] asks all of them at once, by every way that they answer: four-letter words on the client
// port, the AdminServer, Prometheus, and a session. Each [Monitor.Sample] is one value per server, and says
// what could not be seen, and why. A Monitor keeps its sessions, so that a sample costs a server two short
// connections and two requests, and may be taken every second. [Server.Rate] compares two of them.
//
// A sample has a value for each address. [Sample.Picture] tells the servers behind them apart, and finds out
// which members are up. [Judge] gives the verdict.
//
// The package changes no znode. It opens and closes sessions, and each has a quorum check that the root exists.
package health
