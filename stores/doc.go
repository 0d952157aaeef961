// Package stores reads Flink savepoints and checkpoints from local directories, HDFS,
// S3 and S3-compatible stores, and Google Cloud Storage. [WriteSavepoint] writes a new
// savepoint to any of the remote ones.
//
// Most callers need only [ReadSavepoint] or [Open]:
//
//	snap, err := stores.ReadSavepoint(ctx, "s3://bucket/flink/savepoint-2b3ed0-f0c7ba51791f", nil)
//
//	store, err := stores.Open(ctx, location)
//	...
//	defer store.Close()
//	snap, err := flinkstate.Read(store, store.Dir())
//
// # Locations
//
//   - /path, ./path, file:/path, file:///path: local;
//   - s3://bucket/key; s3a, s3p and s3n, which Flink and Hadoop use, mean the same;
//   - gs://bucket/object;
//   - webhdfs://namenode:9870/path, or swebhdfs for HTTPS;
//   - hdfs://nameservice/path, hdfs://namenode:8020/path, and hdfs:/path in fs.defaultFS;
//   - oss://, cosn:// and obs://bucket/key, through the vendors' S3 endpoints.
//
// A location is a directory, and may end in a slash or /_metadata. It may be written
// as Flink prints it, or percent-encoded. If both forms exist, the literal one is
// used. Other schemes return [flinkstate.ErrUnsupported].
//
// # Credentials
//
// Credentials come from the same places as for each store's own clients. Errors never
// contain credentials.
//
//   - S3: the AWS SDK's default credential chain. AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL
//     and AWS_REGION select the endpoint.
//   - OSS, COS and OBS: the vendor's variables, such as OSS_ENDPOINT; then keys such as
//     fs.oss.endpoint in FLINK_CONF_DIR; then the same keys in the Hadoop configuration;
//     then, for COS, COSN_SECRET_ID and COSN_SECRET_KEY.
//   - HDFS: the Hadoop configuration, and HADOOP_USER_NAME. With Kerberos, the ticket
//     cache in KRB5CCNAME, or KRB5KEYTAB and KRB5PRINCIPAL. _HOST in the NameNode's
//     principal is its canonical host name or, if that login fails, the host as written.
//   - GCS: application default credentials, including GOOGLE_APPLICATION_CREDENTIALS.
//     STORAGE_EMULATOR_HOST selects an emulator, which gets no credentials.
//   - WebHDFS: the user name in HADOOP_USER_NAME, or [WithWebHDFSToken].
//
// The Hadoop configuration is core-site.xml and hdfs-site.xml in HADOOP_CONF_DIR. The
// flink.hadoop.* keys in FLINK_CONF_DIR override those files.
//
// # Guarantees
//
//   - Only [WriteSavepoint] writes. Only the requested files are read. Files are
//     streamed from the requested offset, and [io.ReaderAt] uses range requests.
//   - Except on WebHDFS, a read fails if the object is replaced while it is open.
//   - An interrupted stream is resumed at the same offset.
//   - A missing file returns [fs.ErrNotExist], and denied access [fs.ErrPermission].
//   - The context passed to [Open] applies to every read. No goroutine outlives a Store.
//
// # Limits
//
// HDFS is tested against Hadoop's minicluster, with HA and Kerberos. S3 is tested against
// MinIO. The cloud stores themselves and their logins are tested only against local mocks.
//
// An hdfs location cannot be in an encryption zone or erasure-coded. A request to a Kerberos KDC
// ends by its own timeout, not with the context.
//
// WriteSavepoint checks that a file is missing, and then writes it. These are two requests, because
// not every S3-compatible store has conditional writes. It sends no header for server-side
// encryption, so the bucket's default applies.
//
// WebHDFS with Kerberos (SPNEGO) is not supported: use a delegation token or a gateway.
package stores

// For maintainers: a new store implements the interface objects, and runs the shared cases of internal/testing/storetest.
