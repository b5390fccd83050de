package target

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestCredentialsAreDetectedInCommandLines(t *testing.T) {
	for line, want := range map[string]bool{
		"ls / --auth digest:bob:PW": true, "ls --auth=digest:bob:PW /": true, "ls / --auth 'digest:bob:P W'": true, `ls / --auth "digest:bob:PW`: true,
		"addauth digest bob:PW": true, "ls /; addauth digest bob:PW": true, "ZOOCTL_AUTH=digest:bob:PW zooctl ls /": true, "!zkCli.sh addauth digest bob:PW": true,
		"ls / --tls-password hunter2": true, "ls / --tls-password='hunter 2'": true, "ls / --tls-password @/store": false, "zkcli sasl:bob:PW": true,
		"ls / --auth digest": false, "ls / --auth digest:@/home/bob/secret": false, "ls / --auth digest:env:SECRET": false, "get /digest": false, "": false,
		"create /a x --acl digest:bob:aGFzaGhhc2hoYXNoaGFzaGhhc2g=:cdrwa": false, "acl add /a digest:bob:@pw:r": false, "acl set /a auth::cdrwa": false,
		"acl add /a digest:bob:env:PW:r": false, "grep password= /app": false, "get /db/password": false, "ls --auth sasl:env:SECRET": false,
		"create /a x --acl digest:bob:PW:cdrwa": true, "setAcl /b auth:bob:PW:cdrwa": true, "acl set /a world:anyone:r,digest:bob:'P W':r": true,
		"acl set /a digest:al:@pw:r,digest:bob:PW:r": true, "acl add /a digest:bob@example.org:PW:r": true, "ls --auth \\\n digest:PW": true,
		"!ZOOCTL_TLS_PASSWORD=PW zooctl ls": true, "!java -Dzookeeper.ssl.keyStore.password=PW": true, `set /db {"password": "PW"}`: true,
		"setAcl /b auth:bob:@dmin:cdrwa": true, "setAcl /b auth:bob:aGFzaGhhc2hoYXNoaGFzaGhhc2g=:cdrwa": true,
		"acl set /a auth::cdrwa,digest:bob:@pw:r": false,
		"set /db/password PW":                     true, "set /db postgres://bob:PW@db/shop": true,
	} {
		assert.Equal(t, want, HoldsSecret(line), "HoldsSecret, %s", line)
	}
}

func TestPasswordsAreDetectedInURLsAndValues(t *testing.T) {
	for line, want := range map[string]bool{
		"use bob:PW@127.0.0.1:2181": true, "cluster up --super bob:PW": true, "get /a --auth digest bob:PW": true,
		"set password PW": true, "set /app/password /PW": true, `set /app/db '{"password":"/PW"}'`: true,
		"set /app/url postgres://bob:a/PW@db/x": true, "set /app/db '<password>PW</password>'": true,
		"set /a pwd=PW": true, "set /a db.pass=PW": true, "set /a DB_PASS=PW": true, "set /a passphrase=PW": true,
		"cluster up --super bob:@file": false, "get --auth digest /a": false, "get /a --auth digest:@me@host": false,
		"adauth digest bob:PW": true, "aa digest 'bob:P W'": true, "aa digest env:VAR": false, "grep digest prod:/app": false,
		"set /a api_key=KEY": true, `set /a {"apiKey": "KEY"}`: true, "set /app/api-key KEY": true,
		"get /app/api_key": false, "grep api_key= /app": false, "set /a api_keys=3": false,
		"set /a bypass=1": false, "set /compass north": false, "pwd": false, "get /app/password": false,
	} {
		assert.Equal(t, want, HoldsSecret(line), "HoldsSecret, %s", line)
	}
}
