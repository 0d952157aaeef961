package stores

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"path"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/colinmarc/hdfs/v2"

	"github.com/flinkmm2/flinkmm2/internal/auth/krb5"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/base/program"
)

// hdfsCluster reads and writes one HDFS with the protocols of its NameNodes and DataNodes. It chooses the
// NameNode itself, because the client's own failover reports only the last error, and takes a
// single Kerberos client for all hosts.
type hdfsCluster struct {
	addresses []string
	options   hdfs.ClientOptions
	login     *krb5.Login // nil without Kerberos
	dns       resolver
	conf      *hadoopConf
	// guessed is the authority if it has no port and is not a known nameservice.
	guessed string

	mu     sync.Mutex   // the client is not safe for concurrent use
	client *hdfs.Client // of the active NameNode; nil before the first call
}

const (
	hdfsDialTimeout = 10 * time.Second
	hdfsIdleTimeout = time.Minute
	// failoverRounds is how often all NameNodes are asked while none is active. The pauses add up to 15.5 s.
	failoverRounds = 6
)

var errStandby = errors.New("it is on standby")

func newHDFS(ctx context.Context, o *options, authority string) (objects, error) {
	conf, err := o.hadoop()
	if err != nil {
		return nil, err
	}
	h := &hdfsCluster{conf: conf, dns: o.dns}
	if h.addresses, err = conf.nameNodes(authority); err != nil {
		return nil, err
	}
	if h.addresses == nil {
		h.addresses = []string{authority}
		if !hasPort(authority) {
			h.guessed = authority
		}
	}
	for i, address := range h.addresses {
		if !hasPort(address) {
			h.addresses[i] = address + ":8020"
		}
	}
	settings := map[string]string{}
	for _, key := range []string{"dfs.client.use.datanode.hostname", "dfs.data.transfer.protection", "dfs.encrypt.data.transfer"} {
		settings[key] = strings.ToLower(strings.ReplaceAll(conf.get(key), " ", ""))
	}
	h.options = hdfs.ClientOptionsFromConf(settings)
	h.options.User = cmp.Or(o.getenv("HADOOP_USER_NAME"), program.User())
	if strings.EqualFold(conf.get("hadoop.security.authentication"), "kerberos") {
		if h.login, err = hdfsLogin(o.getenv); err != nil {
			return nil, err
		}
		h.options.KerberosServicePrincipleName, _, _ = strings.Cut(conf.get(keyNameNodePrincipal), "@")
		if h.options.KerberosServicePrincipleName == "" {
			return nil, fmt.Errorf("the cluster uses Kerberos, but %s is not set: %s", keyNameNodePrincipal, conf.advice())
		}
	}
	// The client takes no context, so its connections are closed when the context ends.
	ctx, cancel := context.WithCancel(ctx)
	dial := func(_ context.Context, network, address string) (net.Conn, error) {
		conn, err := (&net.Dialer{Timeout: hdfsDialTimeout}).DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return &boundConn{conn, context.AfterFunc(ctx, func() { _ = conn.Close() })}, nil
	}
	h.options.NamenodeDialFunc = dial
	h.options.DatanodeDialFunc = dial
	o.closes = append(o.closes, func() {
		cancel()
		h.mu.Lock()
		defer h.mu.Unlock()
		h.disconnect()
	})
	return h, nil
}

func hasPort(address string) bool {
	_, _, err := net.SplitHostPort(address)
	return err == nil
}

func isDialError(err error) bool {
	e, ok := errors.AsType[*net.OpError](err)
	return ok && e.Op == "dial"
}

// boundConn is a connection that ends with a context, or when the server stays silent.
type boundConn struct {
	net.Conn
	release func() bool
}

func (c *boundConn) Read(p []byte) (int, error) {
	if err := c.SetReadDeadline(time.Now().Add(hdfsIdleTimeout)); err != nil {
		return 0, err
	}
	return c.Conn.Read(p)
}

func (c *boundConn) Close() error {
	c.release()
	return c.Conn.Close()
}

func (h *hdfsCluster) disconnect() {
	if h.client != nil {
		_ = h.client.Close()
		h.client = nil
	}
}

// do runs op on the active NameNode. If that one fails without an answer, do finds the active one again.
func (h *hdfsCluster) do(ctx context.Context, op func(*hdfs.Client) error) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	for fresh := h.client == nil; ; fresh = true {
		if fresh {
			if err := h.connect(ctx); err != nil {
				return err
			}
		}
		err := op(h.client)
		if e, ok := errors.AsType[*fs.PathError](err); ok {
			err = e.Err // objectFS names the path
		}
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, fs.ErrPermission):
			return fmt.Errorf("%w for the HDFS user %s%s", err, h.client.User(), h.otherUser())
		case err == nil, errors.Is(err, fs.ErrNotExist):
			return err
		case fresh:
			return explainRPC(err)
		}
		h.disconnect()
	}
}

func (h *hdfsCluster) otherUser() string {
	if h.login != nil {
		return ""
	}
	return ": set HADOOP_USER_NAME to a user who has that permission"
}

// connect finds the active NameNode. During a failover, there is none for some seconds.
func (h *hdfsCluster) connect(ctx context.Context) error {
	for round := 1; ; round++ {
		var causes []string
		standby := false
		for _, address := range h.addresses {
			err := h.connectTo(ctx, address)
			if err == nil || ctx.Err() != nil {
				return ctx.Err()
			}
			standby = standby || errors.Is(err, errStandby)
			causes = append(causes, fmt.Sprintf("NameNode %s: %v", address, err))
		}
		switch {
		case h.guessed != "":
			causes = append(causes, fmt.Sprintf("if %s is a nameservice, its NameNodes are not known: %s", h.guessed, h.conf.advice()))
		case standby && len(h.addresses) == 1:
			causes = append(causes, "name the nameservice in the location instead")
		}
		if !standby || len(h.addresses) == 1 || round == failoverRounds {
			return errors.New(strings.Join(causes, "; "))
		}
		if err := ctxtime.Sleep(ctx, 250*time.Millisecond<<round); err != nil {
			return err
		}
	}
}

// connectTo tries each principal that the NameNode may have. A KDC may issue a ticket that the
// NameNode then refuses, so only a connection shows which principal is right.
func (h *hdfsCluster) connectTo(ctx context.Context, address string) error {
	if h.login == nil {
		return h.connectAs(ctx, address, "")
	}
	var failure error
	for _, principal := range servicePrincipals(ctx, h.dns, h.options.KerberosServicePrincipleName, address) {
		err := h.connectAs(ctx, address, principal)
		switch {
		case err == nil, isDialError(err), errors.Is(err, errStandby):
			return err
		case failure == nil:
			failure = err
		case failure.Error() != err.Error():
			failure = fmt.Errorf("%w; with the principal %s: %w", failure, principal, err)
		}
	}
	if e, ok := errors.AsType[*krb5.Error](failure); ok {
		return fmt.Errorf("%w; %s", failure, e.Hint)
	}
	return failure
}

// connectAs connects to a NameNode that has the given principal, which is empty without Kerberos.
func (h *hdfsCluster) connectAs(ctx context.Context, address, principal string) (err error) {
	options := h.options
	options.Addresses = []string{address}
	options.KerberosServicePrincipleName = principal
	if h.login != nil {
		if options.KerberosClient, err = h.login.Client(ctx, principal); err != nil {
			return err
		}
	}
	if err := checkRPCPort(ctx, options.NamenodeDialFunc, address); err != nil {
		return err
	}
	h.client, err = hdfs.NewClient(options)
	if err == nil {
		_, err = h.client.ServerDefaults() // only the active NameNode answers
	}
	if err == nil {
		return nil
	}
	h.disconnect()
	// The client reports these failures only as text.
	text := err.Error()
	// A NameNode that refuses a connection answers and closes it, and the client may notice either first.
	refused := refusedConnection.MatchString(text)
	switch {
	case strings.Contains(text, "StandbyException"):
		return errStandby
	case h.login == nil && refused:
		return fmt.Errorf("it refuses the user %s without a login, and probably requires Kerberos: %s", options.User, h.conf.advice())
	}
	return explainRPC(err)
}

var refusedConnection = regexp.MustCompile(`unexpected sequence number|broken pipe|connection reset`)

// checkRPCPort makes sure that a Hadoop RPC server listens at an address. The client would take the
// first bytes of any other reply, such as "HTTP", for a length, and report only that it is too large.
func checkRPCPort(ctx context.Context, dial func(context.Context, string, string) (net.Conn, error), address string) error {
	conn, err := dial(ctx, "tcp", address)
	if err != nil {
		return err
	}
	defer conn.Close()
	// An RPC server answers an HTTP request with a fixed text (org.apache.hadoop.ipc.Server).
	if _, err := io.WriteString(conn, "GET / HTTP/1.0\r\n\r\n"); err != nil {
		return err
	}
	reply, err := io.ReadAll(io.LimitReader(conn, 1<<10))
	if strings.HasPrefix(string(reply), "HTTP/") && !strings.Contains(string(reply), "Hadoop IPC port") {
		return errors.New("this is an HTTP port: use the NameNode's RPC port (often 8020), or webhdfs://")
	}
	if e, ok := errors.AsType[net.Error](err); ok && e.Timeout() {
		return err
	}
	return nil
}

// rpcError is an exception of a NameNode.
type rpcError interface {
	error
	hdfs.Error
}

// explainRPC adds the NameNode's message, which the client leaves out.
func explainRPC(err error) error {
	if e, ok := errors.AsType[rpcError](err); ok {
		text, _, _ := strings.Cut(e.Message(), "\n")
		return fmt.Errorf("hdfs says %s: %s", oneLine(e.Exception()), oneLine(text))
	}
	if text, ok := strings.CutPrefix(err.Error(), "no available namenodes: "); ok {
		return errors.New(text)
	}
	return err
}

func hdfsStatus(info fs.FileInfo) *hdfs.FileStatus {
	status, _ := info.Sys().(*hdfs.FileStatus) // its getters accept nil
	return status
}

func hdfsObject(key string, info fs.FileInfo) object {
	status := hdfsStatus(info)
	return object{
		key: key, size: info.Size(), mod: info.ModTime().UTC(), isDir: info.IsDir(),
		version: fmt.Sprint(status.GetFileId(), status.GetModificationTime()),
	}
}

func (h *hdfsCluster) stat(ctx context.Context, key string) (o object, err error) {
	err = h.do(ctx, func(c *hdfs.Client) error {
		info, err := c.Stat("/" + key)
		if err == nil {
			o = hdfsObject(key, info)
		}
		return err
	})
	return o, err
}

func (h *hdfsCluster) list(ctx context.Context, key string, limit int) (all []object, err error) {
	err = h.do(ctx, func(c *hdfs.Client) error {
		dir, err := c.Open("/" + key)
		if err != nil {
			return err
		}
		infos, err := dir.Readdir(limit)
		for _, info := range infos {
			all = append(all, hdfsObject(path.Join(key, info.Name()), info))
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		return err
	})
	return all, err
}

func (h *hdfsCluster) open(ctx context.Context, o object, offset, _ int64) (io.ReadCloser, error) {
	var f *hdfs.FileReader
	var first [1]byte
	err := h.do(ctx, func(c *hdfs.Client) (err error) {
		if err := checkPlain(c, "/"+o.key); err != nil {
			return err
		}
		if f, err = c.Open("/" + o.key); err != nil {
			return err
		}
		if hdfsObject(o.key, f.Stat()).version != o.version {
			return errReplaced
		}
		// The first read asks the NameNode for the blocks, and checks the permission.
		_, err = f.ReadAt(first[:], offset)
		if err == nil {
			return nil
		}
		_ = f.Close()
		if isDialError(err) {
			return fmt.Errorf("no DataNode can be reached: %w; check dfs.client.use.datanode.hostname and the firewall", err)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return &hdfsStream{h, f, io.MultiReader(bytes.NewReader(first[:]), f)}, nil
}

func (h *hdfsCluster) put(ctx context.Context, key string, content []byte) error {
	name := "/" + key
	partial := name + partialSuffix
	return h.do(ctx, func(c *hdfs.Client) error {
		if err := c.MkdirAll(path.Dir(name), 0o755); err != nil { // Flink usually runs as another user
			return err
		}
		if err := checkPlain(c, path.Dir(name)); err != nil {
			return err
		}
		_ = c.Remove(partial) // an interrupted attempt may have left it
		f, err := c.Create(partial)
		if err != nil {
			return err
		}
		_, err = f.Write(content)
		closeErr := f.Close()
		if err != nil {
			return err
		}
		// ErrReplicating means that the DataNodes have all bytes, and have not told the NameNode yet.
		if closeErr != nil && !hdfs.IsErrReplicating(closeErr) {
			return closeErr
		}
		return c.Rename(partial, name)
	})
}

// checkPlain refuses a file or a directory that is erasure-coded or in an encryption zone. For the
// key of a zone, the client would call a KMS without the caller's dialer and context.
func checkPlain(c *hdfs.Client, name string) error {
	const advice = ", which this client does not support: use webhdfs://, or copy it with `hdfs dfs -get` or `-put`"
	info, err := c.Stat(name)
	if err != nil {
		return err
	}
	switch status := hdfsStatus(info); {
	case status.GetFileEncryptionInfo() != nil, status.GetFlags()&hasCrypt != 0:
		return errors.New("the location is in an encryption zone" + advice)
	case status.GetEcPolicy() != nil:
		return errors.New("the location is erasure-coded" + advice)
	}
	return nil
}

// hasCrypt is the flag HAS_CRYPT of Hadoop's HdfsFileStatusProto.
const hasCrypt = 0x02

// hdfsStream is an open file.
type hdfsStream struct {
	cluster *hdfsCluster
	io.Closer
	in io.Reader
}

func (s *hdfsStream) Read(p []byte) (int, error) {
	s.cluster.mu.Lock()
	defer s.cluster.mu.Unlock()
	return s.in.Read(p)
}
