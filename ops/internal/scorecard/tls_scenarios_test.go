package scorecard

// leaderStops is the fault after which every client needs a new TLS handshake with one of the other servers.
var leaderStops = []fault{{1, refusing, forever}, {5, electing, sec}}

// The "work" in a name is the time that the remaining servers need for one TLS handshake per client. A job survives
// if its client resumes within 13 s.
var tlsScenarios = []scenario{
	{name: "TLS with 5 s of work on three servers", want: score{100, 13 * sec, 1.8}, wantHandshakes: 2.2, clients: 60, resume: true,
		servers: 3, tlsCost: 167 * ms, faults: leaderStops},
	{name: "TLS with 4 s of work on five servers", want: score{100, 13 * sec, 1.8}, wantHandshakes: 2.2, clients: 100, resume: true,
		servers: 5, tlsCost: 160 * ms, faults: leaderStops},
	{name: "TLS with 7 s of work on the last server", want: score{100, 7500 * ms, 1}, wantHandshakes: 1, clients: 30, resume: true,
		servers: 2, tlsCost: 233 * ms, faults: leaderStops},
	{name: "TLS with 3 s of work behind a balancer", want: score{100, 13 * sec, 1.8}, wantHandshakes: 2, clients: 60, resume: true,
		servers: 3, balancer: true, tlsCost: 100 * ms, faults: leaderStops},

	// Patience with busy servers must not leave a client waiting for a server that will never answer.
	{name: "TLS with a frozen server", want: score{100, 2100 * ms, 1}, wantHandshakes: 2, wantNoWarning: true, clients: 30, resume: true,
		servers: 3, tlsCost: ms, faults: []fault{{1, frozen, forever}}},
	{name: "TLS with an isolated server", want: score{100, 2100 * ms, 2}, wantHandshakes: 2, wantNoWarning: true, clients: 30, resume: true,
		servers: 3, tlsCost: ms, faults: []fault{{1, isolated, forever}}},
	{name: "TLS with a slow and isolated server", want: score{100, 10 * sec, 2}, wantHandshakes: 2, clients: 30, resume: true,
		servers: 3, tlsCost: ms, faults: []fault{{1, isolated, forever}}, stall: 1500 * ms},
	{name: "TLS with two of five frozen", want: score{100, 4100 * ms, 1}, wantHandshakes: 3, wantNoWarning: true, clients: 30, resume: true,
		servers: 5, tlsCost: ms, faults: []fault{{2, frozen, forever}}},
	{name: "TLS with a frozen server and a long session", want: score{100, 2100 * ms, 1}, wantHandshakes: 2, clients: 20, resume: true,
		sessionTimeout: 60 * sec, servers: 3, tlsCost: ms, faults: []fault{{1, frozen, forever}}},
	{name: "TLS with a frozen leader", want: score{100, sec, 70}, wantHandshakes: 80, clients: 3, resume: true,
		servers: 3, tlsCost: ms, faults: []fault{{1, frozen, forever}, {3, electing, 10 * sec}}, outage: 10 * sec},
	{name: "TLS with a stall of 10 s", want: score{100, 200 * ms, 1}, wantHandshakes: 5, clients: 10, resume: true,
		servers: 3, tlsCost: ms, faults: []fault{{3, frozen, 10 * sec}}, outage: 10 * sec},
	{name: "TLS with loading for 5 s and a long connect timeout", want: score{100, 3100 * ms, 1}, wantHandshakes: 4, clients: 10, resume: true,
		connectTimeout: forever, servers: 3, tlsCost: ms, faults: []fault{{3, loading, 5 * sec}}, outage: 5 * sec},
	{name: "TLS with two balancer addresses and a frozen backend", want: score{100, 16100 * ms, 1}, wantHandshakes: 1.6, clients: 60, resume: true,
		servers: 3, balancer: true, balancerIPs: 1, tlsCost: ms, faults: []fault{{1, frozen, forever}}},

	// These clients are as quick with TLS as without it.
	{name: "TLS with a frozen server and new sessions", want: score{100, 900 * ms, 1}, wantHandshakes: 2, clients: 30,
		servers: 3, tlsCost: ms, faults: []fault{{1, frozen, forever}}},
	{name: "TLS with a frozen server and a short connect timeout", want: score{100, 600 * ms, 1}, wantHandshakes: 2, clients: 30, resume: true,
		connectTimeout: sec, servers: 3, tlsCost: ms, faults: []fault{{1, frozen, forever}}},
	{name: "TLS with a frozen server and a short session", want: score{100, 600 * ms, 1}, wantHandshakes: 2, clients: 30, resume: true,
		sessionTimeout: 6 * sec, servers: 3, tlsCost: ms, faults: []fault{{1, frozen, forever}}},
	{name: "TLS with a frozen backend", want: score{100, 8500 * ms, 1}, wantHandshakes: 1.6, clients: 60, resume: true,
		servers: 3, balancer: true, tlsCost: ms, faults: []fault{{1, frozen, forever}}},
}
