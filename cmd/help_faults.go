package cmd

import "github.com/zooctl/zooctl/internal/proxy/fault"

const faultsHelp = `A fault rule tells the proxy which requests to disturb, and how.

A RULE is ` + fault.Grammar + `:

  lose-request   close the connection; the server does not get the request
  lose-reply     close the connection; the server has carried the request out
  delay TIME     hold the reply back until TIME after the request
  error CODE     answer with an error, such as NoAuth, in the server's place
  silence TIME   let nothing pass for this session, in either direction
  expire         end the session; the server does not get the request

An OPERATION is a name from the trace, or read or write; create includes its variants. A rule also
matches the parts of a multi. By default it fires on every match, and with "at N" only on the Nth. A
write that the server rejects does not use up the "once" of lose-reply.`
