package report

import (
	"bufio"
	_ "embed"
	"fmt"
	"io"
	"strings"
	"sync"
	"text/template"

	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
)

//go:embed page.md.tmpl
var markdownText string

var markdownPage = sync.OnceValue(func() *template.Template {
	functions := template.FuncMap{
		"esc": esc, "cells": cells[string], "row": row, "table": tableHead, "line": escape.Line, "join": strings.Join, "tool": program.Shown,
	}
	return template.Must(template.New("page").Funcs(functions).Parse(markdownText))
})

// WriteMarkdown writes the document as GitHub-flavored Markdown, for a review or a ticket.
// It includes every partition.
func (d *Document) WriteMarkdown(w io.Writer) error {
	return buffered(w, func(out *bufio.Writer) error { return markdownPage().Execute(out, pageOf(d)) })
}

// special escapes the characters that format text or end a table cell.
var special = strings.NewReplacer(
	`\`, `\\`, "`", "\\`", "*", `\*`, "_", `\_`, "[", `\[`, "]", `\]`, "<", `\<`, ">", `\>`, "|", `\|`, "#", `\#`, "~", `\~`, "$", `\$`, "&", `\&`, "!", `\!`,
)

// addresses escapes the prefixes that Markdown turns into links automatically.
var addresses = strings.NewReplacer("http://", `http:\/\/`, "https://", `https:\/\/`, "ftp://", `ftp:\/\/`, "www.", `www\.`)

// esc escapes an untrusted value so that it is shown literally, on one line. URLs do not become
// links, because they may come from a broker. A count gets commas.
func esc(value any) string {
	switch value.(type) {
	case int, int64:
		return group(value)
	}
	return addresses.Replace(special.Replace(escape.Line(fmt.Sprint(value))))
}

// cells returns cells of a table, without the bar that ends the last one.
func cells[T any](values []T) string {
	var b strings.Builder
	for _, v := range values {
		b.WriteString("| " + esc(v) + " ")
	}
	return b.String()
}

func row(values ...any) string { return cells(values) + "|" }

func tableHead(columns ...any) string {
	return row(columns...) + "\n|" + strings.Repeat(" --- |", len(columns))
}
