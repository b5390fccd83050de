package cmd

import "github.com/zooctl/zooctl/internal/proxy/fault"

const faultsHelp = `A fault rule tells the proxy which fault to inject, and into which requests.

The syntax of a rule is ` + fault.Grammar + `. ACTION is one of:

  lose-request   close the connection before the server receives the request
  lose-reply     close the connection after the server executes the request
  disconnect     deliver the reply, and then close the connection
  disconnect TIME
                 also refuse new connections for TIME, while the session stays alive
  delay TIME     deliver the reply TIME after the request was sent
  error CODE     return an error, such as NoAuth, without forwarding the request
  silence TIME   block the session's traffic in both directions for TIME; a new session is not blocked
  expire         expire the session before the server receives the request
  silence-after TIME
                 deliver the reply, and then block the session's traffic for TIME
  expire-after   deliver the reply, and then expire the session

OPERATION is read, write, or an operation name shown in the proxy's trace. The name create matches
all variants of the create request. Rules also match the operations inside a multi request.

By default, a rule fires on every matching request. With "at N", it fires only on the Nth match. A
lose-reply rule with "once" lets the replies to rejected writes pass.`
