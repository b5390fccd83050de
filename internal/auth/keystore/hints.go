package keystore

import "github.com/zooctl/zooctl/internal/text/hints"

const (
	convertStore hints.Hint = "convert it with `keytool -importkeystore -srckeystore {file} -destkeystore NEW -deststoretype PKCS12` of Java 17 or later"
	encryptAnew  hints.Hint = "`openssl pkey -aes256 -in {file} -out NEW` converts the key"
)

// ConvertHint returns a hint for converting a store to a supported format.
func ConvertHint(file string) string { return convertStore.With(hints.File(file)) }
