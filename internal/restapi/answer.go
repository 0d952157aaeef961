package restapi

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
)

// An AnswerError reports a complete response that is invalid.
type AnswerError struct{ err error }

// Error says what is wrong with the response.
func (e *AnswerError) Error() string { return "invalid response: " + e.err.Error() }

// Unwrap returns what is wrong with the response.
func (e *AnswerError) Unwrap() error { return e.err }

// Streamed decodes a JSON value token by token, so that a large response is never held in
// memory as text.
type Streamed interface {
	// DecodeFrom reads one value. Any error that does not come from d wraps [ErrShape].
	DecodeFrom(d *json.Decoder) error
}

// ErrShape means that a value is valid JSON but has an unexpected structure.
var ErrShape = errors.New("the JSON has an unexpected structure")

// Decode reads one JSON value of at most limit bytes into out. It uses DecodeFrom if
// out is [Streamed]. valid, if not nil, validates the result. The error is an
// [*AnswerError] unless the response was incomplete. The body is left open.
func Decode(resp *http.Response, limit int64, out any, valid func() error) error {
	body := &io.LimitedReader{R: resp.Body, N: limit + 1}
	err := decodeOne(body, out)
	_, isSyntax := errors.AsType[*json.SyntaxError](err)
	_, isType := errors.AsType[*json.UnmarshalTypeError](err)
	switch {
	case body.N <= 0:
		return &AnswerError{fmt.Errorf("the response is longer than %d bytes", limit)}
	case isSyntax || isType || errors.Is(err, ErrShape):
		return &AnswerError{fmt.Errorf("the response of type %q is not the expected JSON: %w", resp.Header.Get("Content-Type"), err)}
	case errors.Is(err, io.EOF):
		// The body is empty: it came from a gateway, or was truncated before its first
		// byte.
		return io.ErrUnexpectedEOF
	case err != nil || valid == nil:
		return err
	}
	if err := valid(); err != nil {
		return &AnswerError{err}
	}
	return nil
}

// decodeOne reads a body that holds exactly one JSON value.
func decodeOne(body io.Reader, out any) (err error) {
	dec := json.NewDecoder(body)
	if s, ok := out.(Streamed); ok {
		dec = json.NewDecoder(&squeeze{r: body})
		err = s.DecodeFrom(dec)
	} else {
		err = dec.Decode(out)
	}
	if err != nil {
		return err
	}
	if _, err = dec.Token(); errors.Is(err, io.EOF) {
		return nil
	}
	return cmp.Or[error](err, &AnswerError{errors.New("unexpected data after the JSON value")})
}
