package restapi

import (
	"errors"
	"fmt"
	"strings"
)

// CheckToken checks that a bearer token can be sent. The error never contains the
// token.
func CheckToken(token string) error {
	if token == "" {
		return errors.New("it is empty")
	}
	for i := range len(token) {
		if token[i] <= ' ' || token[i] >= 0x7f {
			return fmt.Errorf("byte %d is not allowed in a token", i)
		}
	}
	return nil
}

// CheckPassword checks that the text of a file is only a password. The error never
// contains the text. Basic authentication allows no control character (RFC 7617,
// section 2).
func CheckPassword(text string) error {
	switch {
	case strings.Contains(text, "-----BEGIN "):
		return errors.New("it contains a key or a certificate, not a password")
	case strings.ContainsAny(text, "\r\n"):
		return errors.New("it has more than one line")
	case strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r == 0x7f }):
		return errors.New("it contains a control character: save only the password, as UTF-8")
	}
	return nil
}
