//go:build slow

package ledger

const defaultDepth = 6
