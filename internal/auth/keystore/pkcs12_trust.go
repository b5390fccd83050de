package keystore

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"slices"
)

// For a store that contains a key, the pkcs12 library does not report which certificates are marked as
// trusted. Trusting all of them would include the key's issuers, which Java does not trust. This file
// therefore parses the trust attributes itself, after the library has verified the store. The structures are
// defined in RFC 7292 and RFC 8018.

const (
	oidData        = "1.2.840.113549.1.7.1"
	oidCertBag     = "1.2.840.113549.1.12.10.1.3"
	oidPBES2       = "1.2.840.113549.1.5.13"
	oidHMACSHA256  = "1.2.840.113549.2.9"
	oidJavaTrusted = "2.16.840.1.113894.746875.1.1"
)

var errOldEncryption = errors.New("a trust store that contains a private key cannot use legacy encryption")

// typedContent is the ASN.1 shape shared by ContentInfo, SafeBag and CertBag.
type typedContent struct {
	Type       asn1.ObjectIdentifier
	Content    asn1.RawValue  `asn1:"tag:0,explicit"`
	Attributes []bagAttribute `asn1:"set,optional"`
}

type bagAttribute struct {
	Type   asn1.ObjectIdentifier
	Values asn1.RawValue
}

// decoder decodes ASN.1 values. After the first error, further calls do nothing.
type decoder struct{ err error }

func (d *decoder) decode(der []byte, into any) {
	if d.err == nil {
		_, d.err = asn1.Unmarshal(der, into)
	}
}

// octets returns the content of a value that is an octet string.
func (d *decoder) octets(t typedContent) (content []byte) {
	d.decode(t.Content.Bytes, &content)
	return content
}

// trustedCertsInKeyStore returns the certificates marked as trusted in a store that also holds a key. If none is
// marked, it returns all except own, the key's certificate.
func (s *Store) trustedCertsInKeyStore(own []byte) ([][]byte, error) {
	var d decoder
	var file struct {
		Version int
		Safe    typedContent
	}
	d.decode(s.Data, &file)
	var parts []typedContent
	d.decode(d.octets(file.Safe), &parts)

	var marked, all [][]byte
	for _, part := range parts {
		var bags []typedContent
		if part.Type.String() == oidData {
			d.decode(d.octets(part), &bags)
		} else {
			d.decode(d.decrypt(part, s.passwordText()), &bags)
		}

		for _, bag := range bags {
			if bag.Type.String() != oidCertBag {
				continue
			}

			var cert typedContent
			d.decode(bag.Content.Bytes, &cert)
			der := d.octets(cert)
			if !bytes.Equal(der, own) {
				all = append(all, der)
			}
			if slices.ContainsFunc(bag.Attributes, func(a bagAttribute) bool { return a.Type.String() == oidJavaTrusted }) {
				marked = append(marked, der)
			}
		}
	}

	switch {
	case errors.Is(d.err, errOldEncryption):
		return nil, d.err
	case d.err != nil:
		return nil, pkcs12Error(d.err)
	case len(marked) > 0:
		return marked, nil
	}
	return all, nil
}

// decrypt returns the plaintext of an encrypted part, including padding. It supports the defaults of keytool
// and openssl: PBKDF2 with SHA-256, and AES.
func (d *decoder) decrypt(part typedContent, password string) []byte {
	var encrypted struct {
		Version int
		Info    struct {
			Type      asn1.ObjectIdentifier
			Algorithm pkix.AlgorithmIdentifier
			Data      []byte `asn1:"tag:0,optional"`
		}
	}
	d.decode(part.Content.Bytes, &encrypted)
	return d.decryptPBES2(encrypted.Info.Algorithm, encrypted.Info.Data, password)
}

// maxIterations is Java's limit on key derivation iterations.
const maxIterations = 5_000_000

func (d *decoder) decryptPBES2(algorithm pkix.AlgorithmIdentifier, data []byte, password string) []byte {
	if d.err == nil && algorithm.Algorithm.String() != oidPBES2 {
		d.err = errOldEncryption
	}

	var scheme struct{ Derivation, Cipher pkix.AlgorithmIdentifier }
	d.decode(algorithm.Parameters.FullBytes, &scheme)
	var derivation struct {
		Salt       []byte
		Iterations int
		KeyLength  int                      `asn1:"optional"`
		Hash       pkix.AlgorithmIdentifier `asn1:"optional"`
	}
	d.decode(scheme.Derivation.Parameters.FullBytes, &derivation)
	var iv []byte
	d.decode(scheme.Cipher.Parameters.FullBytes, &iv)
	if d.err != nil {
		return nil
	}

	keyLength := map[string]int{"2.16.840.1.101.3.4.1.2": 16, "2.16.840.1.101.3.4.1.22": 24, "2.16.840.1.101.3.4.1.42": 32}[scheme.Cipher.Algorithm.String()]
	if keyLength == 0 || derivation.Iterations > maxIterations || derivation.Hash.Algorithm.String() != oidHMACSHA256 || len(iv) != aes.BlockSize || len(data)%aes.BlockSize != 0 {
		d.err = errOldEncryption
		return nil
	}

	key, err := pbkdf2.Key(sha256.New, password, derivation.Salt, derivation.Iterations, keyLength)
	if err != nil {
		d.err = err
		return nil
	}

	block, _ := aes.NewCipher(key) // cannot fail: keyLength is a valid AES key size
	plain := make([]byte, len(data))
	cipher.NewCBCDecrypter(block, iv).CryptBlocks(plain, data)
	return plain
}
