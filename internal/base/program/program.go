// Package program knows how the program was invoked: under which name, and by which user.
package program

import (
	"os/user"
	"path/filepath"
	"regexp"
	"strings"
)

const (
	// Default is the program's usual name.
	Default = "flinkmm2"
	// Earlier is the name of the first release. Stored files still record it as their tool.
	Earlier = "runbook"
)

// Name is the name under which the program was invoked. It is set once, before any command runs.
var Name = Default

var plainName = regexp.MustCompile(`^\w[\w.-]*$`)

// NameOf returns the base name of argv[0] without .exe. It returns [Default] for a name
// that would need quotes in a shell.
func NameOf(argv0 string) string {
	name := filepath.Base(argv0)
	if ext := filepath.Ext(name); strings.EqualFold(ext, ".exe") {
		name = strings.TrimSuffix(name, ext)
	}
	if !plainName.MatchString(name) {
		return Default
	}
	return name
}

// Shown returns the name to print for the tool that a stored file records.
func Shown(tool string) string {
	if tool == Earlier {
		return Name
	}
	return tool
}

// User returns the name of the user who runs the process, or "" if the system does not know it.
func User() string {
	if u, err := user.Current(); err == nil {
		return u.Username
	}
	return ""
}
