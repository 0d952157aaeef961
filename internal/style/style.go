// Package style holds the style sheet of the HTML pages.
package style

import _ "embed"

// CSS is the style sheet.
//
//go:embed page.css
var CSS string
