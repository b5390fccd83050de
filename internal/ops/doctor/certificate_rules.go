package doctor

import (
	"context"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/ops"
)

var certificateRules = []Rule{{
	ID:            "certificate-ends",
	Severity:      Warning,
	Looks:         "the validity period of each client, server and issuer TLS certificate",
	condition:     "it ends within %s days",
	limit:         14,
	formatLimit:   formatNumber,
	Source:        "after its end, no new connection is accepted; two weeks leave time to renew it",
	Advice:        "renew it; running commands of zooctl read the new file for their next connection",
	checkEnsemble: (*examination).expiringCertificates,
}}

// certificate is a client or server TLS certificate, with its origin.
type certificate struct {
	origin string // the server's address, or the client's certificate file
	*x509.Certificate
}

func clientCertificates(secure *ops.TLS) (all []certificate) {
	if secure == nil || secure.Certificate == nil {
		return nil
	}

	subject := "this client"
	if secure.CertificateFrom != nil {
		subject = secure.CertificateFrom.File
	}
	for _, der := range secure.Certificate.Certificate {
		if c, err := x509.ParseCertificate(der); err == nil {
			all = append(all, certificate{subject, c})
		}
	}
	return all
}

func serverCertificates(ctx context.Context, cfg *ops.Config, server string) (all []certificate) {
	ctx, cancel := context.WithTimeout(ctx, max(cfg.ConnectTimeout, ops.DefaultConnectTimeout))
	defer cancel()

	// The error is ignored, because the health verdict already reports unusable servers.
	chain, roots, _ := cfg.TLS.ServerCertificates(ctx, server)

	// The trust store may hold both an old and a renewed root, so use the later expiry.
	if len(roots) > 0 {
		chain = append(chain, slices.MaxFunc(roots, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }))
	}
	for _, c := range slices.CompactFunc(chain, (*x509.Certificate).Equal) {
		all = append(all, certificate{server, c})
	}
	return all
}

func (exam *examination) expiringCertificates(days int64) (found []evidence) {
	for _, c := range exam.servers.certificates {
		left, verb := c.NotAfter.Sub(exam.Now), "ends"
		if left < 0 {
			verb = "has ended"
		}
		if left < time.Duration(days)*24*time.Hour {
			found = append(found, evidence{c.origin, fmt.Sprintf("the certificate of %q %s at %s", c.Subject.String(), verb, c.NotAfter.UTC().Format(time.RFC3339))})
		}
	}
	slices.SortStableFunc(found, func(a, b evidence) int { return strings.Compare(a.subject, b.subject) })
	return found
}
