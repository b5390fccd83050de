// Package health collects the state of an ensemble's servers and decides whether the ensemble is healthy.
//
// For a one-time check, call [NewMonitor] and then [Monitor.Examine], which returns a [Sample] and a
// [Verdict]. To poll, call [Monitor.Sample] and pass the result to [Judge]. [Server.Rate] compares two
// samples.
//
// A [Monitor] queries all servers concurrently, using four-letter words, a client session and, if configured,
// the AdminServer and the Prometheus endpoint. A sample records which data was unavailable, and why. Sessions
// are reused, so a sample costs each server two short connections and two requests, and may be taken every
// second.
//
// A Sample has one entry per address. [Sample.Picture] merges addresses that belong to the same server, and
// determines which members are up.
//
// The package changes no znodes. To test that a quorum can commit, each new session sends a transaction that
// only checks that the root exists.
package health
