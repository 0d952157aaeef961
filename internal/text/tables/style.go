package tables

import _ "embed"

// CSS is the style sheet of the HTML pages that show the tables.
//
//go:embed page.css
var CSS string
