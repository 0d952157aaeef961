// Package archtest tests the layout that ARCHITECTURE.md describes.
package archtest
