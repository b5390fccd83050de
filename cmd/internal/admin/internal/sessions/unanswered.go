package sessions

import (
	"fmt"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
)

// unansweredReason returns why a server did not answer a four-letter word, or "" if no failure was recorded.
func unansweredReason(x *health.Server, word string) string {
	i := slices.IndexFunc(x.Unseen, func(u health.Unseen) bool { return u.What == word })
	if i < 0 {
		return ""
	}
	return x.Unseen[i].Why
}

// AdminPortAdvice returns a suffix for a note on data that is missing for the given reason. It is empty unless
// the whitelist is the reason.
func AdminPortAdvice(why string) string {
	if why != ops.ErrWordNotAllowed.Error() {
		return ""
	}
	return "; add --admin-port 8080 if the AdminServers are enabled (admin.enableServer=true)"
}

// ServersNotAnswering returns the addresses of the servers that are serving but did not answer a four-letter word.
func ServersNotAnswering(p *health.Picture, word string) []string {
	var all []string
	for _, x := range p.Servers {
		if x.Err == nil && unansweredReason(&x, word) != "" {
			all = append(all, x.Address)
		}
	}
	return all
}

// NoServerAnswered reports whether no server answered a four-letter word.
func NoServerAnswered(p *health.Picture, word string) bool {
	return !slices.ContainsFunc(p.Servers, func(x health.Server) bool { return x.Err == nil && unansweredReason(&x, word) == "" })
}

// ClientNotes returns notes about the information missing from a client list. clients is the sample that
// lists connections, and holdingsSample is the sample that lists watches.
func ClientNotes(clients, holdingsSample *health.Picture) []string {
	notes := clients.Gaps()
	for _, x := range clients.Servers {
		if x.Err != nil && !x.OnlyLeads() {
			notes = append(notes, fmt.Sprintf("not seen: the clients of %s: %v", x.Address, x.Err))
		}
	}

	for _, part := range []struct {
		picture    *health.Picture
		word, what string
	}{{clients, "cons", "clients"}, {holdingsSample, "wchc", "watches"}} {
		servers := ServersNotAnswering(part.picture, part.word)
		if len(servers) == 0 {
			continue
		}

		i := slices.IndexFunc(part.picture.Servers, func(x health.Server) bool { return x.Address == servers[0] })
		x := &part.picture.Servers[i]
		why := unansweredReason(x, part.word)

		note := fmt.Sprintf("not seen: the %s of %s (%s: %s)", part.what, strings.Join(servers, ", "), part.word, why)
		if len(x.Behind) == 0 {
			note += AdminPortAdvice(why)
		}
		notes = append(notes, note)
	}

	if counts := unlistedWatches(holdingsSample); len(counts) > 0 {
		notes = append(notes, "not seen: child watches ("+strings.Join(counts, ", ")+"), because servers count them but do not list them")
	}
	return notes
}

// unlistedWatches returns a text such as "12 on zk1:2181" for each server that counts more watches than wchc lists.
// wchc omits child watches.
func unlistedWatches(p *health.Picture) (counts []string) {
	for _, x := range p.Servers {
		if x.Err != nil || unansweredReason(&x, "wchc") != "" {
			continue
		}

		n := int(x.Metrics[health.Watches])
		for _, h := range x.Holdings {
			n -= len(h.Watches)
		}
		if n > 0 {
			counts = append(counts, fmt.Sprintf("%d on %s", n, x.Address))
		}
	}
	return counts
}
