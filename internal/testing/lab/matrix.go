package lab

import "os"

// Matrix returns the versions that a test runs on. That is only the usual one, unless
// FLINKMM2_MATRIX is set, as "make matrix" does.
func Matrix(usual string, others ...string) []string {
	if os.Getenv("FLINKMM2_MATRIX") == "" {
		return []string{usual}
	}
	return append([]string{usual}, others...)
}
