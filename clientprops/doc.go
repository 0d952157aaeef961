// Package clientprops converts the properties file of a Java Kafka client into franz-go
// options. It reads the file that kafka-topics.sh takes with --command-config.
//
//	props, err := clientprops.Read("client.properties")
//	...
//	client, err := kgo.NewClient(props.Options()...)
//	...
//	if hint := props.Explain(err); hint != "" { ... } // names the setting that the broker refused
//
// # Supported settings
//
//   - bootstrap.servers, client.id, request.timeout.ms, default.api.timeout.ms,
//     socket.connection.setup.timeout.ms and connections.max.idle.ms.
//   - security.protocol: PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL.
//   - ssl.truststore.*, ssl.keystore.* and ssl.key.password, for PEM (a file or inline),
//     PKCS12 and JKS. A PEM key must be PKCS #8, and may be encrypted with PBES2 or
//     PBE-SHA1-3DES. A JKS truststore needs no password. A PKCS12 store may have
//     no MAC, or one with SHA-1 or any size of SHA-2. A keystore may have several keys.
//   - ssl.endpoint.identification.algorithm, ssl.enabled.protocols and ssl.protocol.
//   - sasl.mechanism: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER, AWS_MSK_IAM or GSSAPI,
//     with one matching login module in sasl.jaas.config. Without that setting, the module
//     comes from the entry KafkaClient of the file that -Djava.security.auth.login.config
//     names in KAFKA_OPTS or JAVA_TOOL_OPTIONS. Shaded class names are accepted.
//   - For OAUTHBEARER, client credentials (RFC 6749, section 4.4), with Kafka's own callback
//     handler, sasl.oauthbearer.* and sasl.login.retry.*. As in Java, a setting wins over
//     the JAAS option that it replaces, and the ssl.truststore.* options of the JAAS config
//     apply to the token endpoint.
//   - For AWS_MSK_IAM, the AWS SDK's default credential chain, and the options
//     awsProfileName, awsStsRegion and awsRole*.
//   - ${env:NAME} in any value. An unset variable is an error.
//
// An absent setting has the Java default. A valid Java setting that has no meaning here,
// such as acks, is reported as a [Note]. An unknown key is a warning, or an error if it
// resembles a TLS or SASL setting that the file lacks. Values are trimmed, including passwords.
//
// # Kerberos
//
// Krb5LoginModule takes useKeyTab, keyTab, principal, useTicketCache, ticketCache and
// serviceName. With both a cache and a keytab, the cache is tried first. The default cache
// is KRB5CCNAME, or else /tmp/krb5cc_UID. The options storeKey, doNotPrompt,
// refreshKrb5Config, debug, renewTGT, renewTicket, client and isInitiator=true have no effect.
//
// krb5.conf is the file that KRB5_CONFIG names, or else -Djava.security.krb5.conf in
// KAFKA_OPTS, or else /etc/krb5.conf, with its includes.
// Only default_realm, dns_lookup_kdc, udp_preference_limit = 1, each realm's kdc and
// the domain_realm section are used. Keys must be AES, and another realm needs a direct trust.
//
// The ticket is for SERVICE/HOST, with the host name as bootstrap.servers or the broker
// gives it. DNS is not asked for a canonical name. An unresponsive KDC delays a connection
// by 5 seconds over UDP and 5 over TCP, and a context cannot cancel that wait.
//
// # Limits and guarantees
//
// The package loads no classes, so it refuses custom callback handlers, engine factories
// and security providers. It never runs kinit or writes a ticket cache. Relative paths are
// relative to the working directory, as in Java.
//
// No error, note or printed [Props] contains a secret. A broker's certificate chain is
// always verified: an empty ssl.endpoint.identification.algorithm skips only the host name.
// Reading a file opens no connection. A token or ticket is requested when a connection is
// made, and is reused for four fifths of its lifetime.
package clientprops
