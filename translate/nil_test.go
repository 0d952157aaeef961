package translate

import "testing"

func TestNilIsNoFile(t *testing.T) {
	t.Parallel()
	for _, file := range []interface{ Encode() ([]byte, error) }{(*Plan)(nil), (*Recording)(nil)} {
		if text, err := file.Encode(); err == nil {
			t.Errorf("%T: %s", file, text)
		}
	}
}
