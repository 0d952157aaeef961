//go:build slow

package harness

const isSlow = true
