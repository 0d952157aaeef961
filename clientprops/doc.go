// Package clientprops turns the properties file of a Java client of Kafka, the one
// that kafka-topics.sh and its like take with --command-config, into options of
// franz-go.
//
// Two calls are what most readers need:
//
//	props, err := clientprops.Read("client.properties")
//	...
//	client, err := kgo.NewClient(props.Options()...)
//	...
//	if hint := props.Explain(err); hint != "" { ... } // which key a refusal is about
//
// # What it understands
//
//   - security.protocol: PLAINTEXT, SSL, SASL_PLAINTEXT, SASL_SSL;
//   - trust and key stores as PEM (a file, or in the properties), PKCS12 and JKS;
//   - sasl.mechanism: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER by client
//     credentials (RFC 6749, section 4.4), AWS_MSK_IAM with the credentials of the
//     environment, GSSAPI (Kerberos) by a keytab or by a ticket cache in a file;
//   - bootstrap.servers, client.id and the time limits that mean the same in franz-go;
//   - ${env:NAME}, by the environment of the process.
//
// The Java default holds for every key that is absent. A key that a Java client has and
// that means nothing here, such as acks, is a [Note]. Everything else is an error that
// names the key, the nearest one that exists where one is near: a setting that is
// passed over could be the one that says whom to trust. docs/client-properties.md has
// the whole table.
//
// # What it does not do
//
// It loads no classes: callback handlers of one's own, engine factories and security
// providers are refused by name. It runs no kinit and writes to no ticket cache. Relative
// paths of stores and keytabs are relative to the working directory of the process, as in
// Java.
//
// # What it guarantees
//
// No secret stands in an error, a note, or in what a [Props] prints. The certificate
// chain of a broker is verified whatever the file says: an empty
// ssl.endpoint.identification.algorithm leaves out the host name alone. Reading a file
// connects to nothing; a token or a ticket is asked for when a connection is made, and
// no goroutine renews it.
package clientprops
