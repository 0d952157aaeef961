//go:build slow

package life

const defaultCount, runsEveryVariant = 24, true
