//go:build !slow

package life

const defaultCount = 6
