package jaas

// ParseFile parses a JAAS file as the JDK's ConfigFile does, and returns the login modules of
// each entry. References to system properties are not expanded. Errors give a line and never
// quote the file.
func ParseFile(text string) (map[string][]Login, error) {
	s := &scanner{line: text, file: true}
	entries := map[string][]Login{}
	for name := s.next(); name.kind != end; name = s.next() {
		if _, twice := entries[name.text]; twice {
			return nil, s.wrong(name, "an entry is given twice")
		}
		if name.kind != word {
			return nil, s.wrong(name, "an entry such as KafkaClient { ... }; is expected (a comment begins with //)")
		}
		if brace := s.next(); !brace.is("{") {
			return nil, s.wrong(brace, `"{" is expected: an entry is written as KafkaClient { MODULE required OPTIONS; };`)
		}
		entries[name.text] = nil
		for module := s.next(); !module.is("}"); module = s.next() {
			login, err := s.login(module)
			if err != nil {
				return nil, err
			}
			entries[name.text] = append(entries[name.text], login)
		}
		if semicolon := s.next(); !semicolon.is(";") {
			return nil, s.wrong(semicolon, `";" is expected after "}"`)
		}
	}
	return entries, nil
}
