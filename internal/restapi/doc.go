// Package restapi holds the code that the REST clients share. It validates base URLs,
// limits redirects, decodes responses, and keeps secrets out of errors and logs. A
// [Sender] retries a request within the limits of a [Policy].
//
// Each client decides what a response means and whether a request is safe to retry.
//
// # Credential files
//
//   - A credential file is limited to 16 MiB. It may be a pipe, which is read only once.
//   - A damaged certificate in caFile is an error.
//   - certFile and keyFile may be one file, and are read again for each connection.
//   - passwordFile has one line.
//   - For Connect, tokenFile is read again for each request.
package restapi
