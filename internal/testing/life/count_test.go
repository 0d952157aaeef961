//go:build !slow

package life

const defaultCount, runsEveryVariant = 6, false
