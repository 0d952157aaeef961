package main

import (
	"fmt"
	"net/url"
	"os"
	"regexp"
	"slices"
)

// passwordVariable is where the file that init writes looks for the workers' password.
const passwordVariable = "CONNECT_PASSWORD"

var (
	urlPassword  = regexp.MustCompile(`^([^/]*://[^/:]*:)([^/]+)(@.*)$`)
	envReference = regexp.MustCompile(`^\$\{env:(\w+)\}$`)
)

// fillPassword resolves a URL of the form http://user:${env:NAME}@host.
func fillPassword(u *string) error {
	part := urlPassword.FindStringSubmatch(*u)
	if part == nil || !envReference.MatchString(part[2]) {
		return nil
	}
	name := envReference.FindStringSubmatch(part[2])[1]
	password := os.Getenv(name)
	if password == "" {
		return fmt.Errorf("the variable %s is not set: export it with the password", name)
	}
	*u = part[1] + url.User(password).String() + part[3]
	return nil
}

// withoutPasswords puts a reference in the place of each password.
func withoutPasswords(urls []string) []string {
	out := slices.Clone(urls)
	for i, u := range urls {
		if part := urlPassword.FindStringSubmatch(u); part != nil && !envReference.MatchString(part[2]) {
			out[i] = part[1] + "${env:" + passwordVariable + "}" + part[3]
		}
	}
	return out
}
