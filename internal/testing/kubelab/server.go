package kubelab

import (
	"cmp"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/clientcmd/api"

	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

// Context is the name of the only context in every kubeconfig of a [Server].
const Context = "lab"

// ServiceRange holds the addresses of Services.
const ServiceRange = "10.96.0.0/24"

// Options say what [Start] starts. The zero value is a server on 127.0.0.1.
type Options struct {
	// Address is the IP address at which the server listens, and at which pods reach it.
	Address string
}

// Server is a running API server. Its fields are not to be changed.
type Server struct {
	// Kubeconfig is the path of an administrator's kubeconfig.
	Kubeconfig string
	// Client has the administrator's permissions and no rate limit.
	Client dynamic.Interface
	// CAFile is the path of the certificates that clients trust.
	CAFile string

	dir, url  string
	processes []*lab.Process
}

// Start starts etcd and an API server on free ports, and returns when the server is ready. The caller ends both with
// [Server.Close]. On Linux, they also end with the test binary.
func Start(ctx context.Context, o Options) (*Server, error) {
	dir, err := os.MkdirTemp("", "flinkmm2-kube-")
	if err != nil {
		return nil, err
	}
	s := &Server{dir: dir, Kubeconfig: filepath.Join(dir, "admin.kubeconfig"), CAFile: filepath.Join(dir, "apiserver.crt")}
	storage, err := s.startEtcd(ctx)
	if err == nil {
		err = s.startAPI(ctx, cmp.Or(o.Address, "127.0.0.1"), storage)
	}
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// Close kills the processes and removes their files.
func (s *Server) Close() error {
	for _, p := range slices.Backward(s.processes) {
		p.Close()
	}
	return os.RemoveAll(s.dir)
}

// run starts the program that d is named after. The Command of d returns only the arguments.
func (s *Server) run(ctx context.Context, d lab.Daemon) error {
	program, err := Find(d.Name)
	if err != nil {
		return err
	}
	arguments := d.Command
	d.Command = func(ports []int) []string { return append([]string{program}, arguments(ports)...) }
	p, err := lab.StartDaemon(ctx, s.dir, d)
	if err == nil {
		s.processes = append(s.processes, p)
	}
	return err
}

func (s *Server) startEtcd(ctx context.Context) (url string, err error) {
	var address string
	err = s.run(ctx, lab.Daemon{
		Name: "etcd", Ports: 2,
		Command: func(ports []int) []string {
			address = hostPort("127.0.0.1", ports[0])
			return []string{
				"--data-dir=" + filepath.Join(s.dir, "etcd"), "--heartbeat-interval=10", "--election-timeout=100",
				"--listen-client-urls=http://" + address, "--advertise-client-urls=http://" + address,
				"--listen-peer-urls=http://" + hostPort("127.0.0.1", ports[1]),
			}
		},
		Ready: func(ctx context.Context) bool {
			conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
			return err == nil && conn.Close() == nil
		},
	})
	return "http://" + address, err
}

func (s *Server) startAPI(ctx context.Context, address, storage string) error {
	token := rand.Text()
	tokens, key := filepath.Join(s.dir, "tokens.csv"), filepath.Join(s.dir, "accounts.key")
	if err := errors.Join(os.WriteFile(tokens, []byte(token+",admin,admin,system:masters\n"), 0o600), writeKey(key)); err != nil {
		return err
	}
	flags := []string{
		"--etcd-servers=" + storage, "--cert-dir=" + s.dir, "--bind-address=" + address, "--advertise-address=" + address,
		"--authorization-mode=RBAC", "--token-auth-file=" + tokens, "--service-cluster-ip-range=" + ServiceRange,
		"--service-account-issuer=https://kubernetes.default.svc", "--service-account-key-file=" + key, "--service-account-signing-key-file=" + key,
		"--kubelet-preferred-address-types=InternalIP", "--enable-priority-and-fairness=false",
		"--watch-cache=false", // The cache needs progress notifications that etcd has only since 3.4.31.
	}
	if net.ParseIP(address).IsLoopback() {
		flags = append(flags, "--endpoint-reconciler-type=none") // A Service cannot point to a loopback address.
	}
	return s.run(ctx, lab.Daemon{
		Name: "kube-apiserver", Ports: 1,
		Command: func(ports []int) []string {
			s.url = "https://" + hostPort(address, ports[0])
			return append(slices.Clip(flags), "--secure-port="+strconv.Itoa(ports[0]))
		},
		Ready: func(ctx context.Context) bool { return s.connect(ctx, token) == nil },
	})
}

// connect sets the administrator's kubeconfig and client. It fails until the server has written its certificate and is ready.
func (s *Server) connect(ctx context.Context, token string) error {
	if err := s.writeKubeconfig(s.Kubeconfig, metav1.NamespaceDefault, token); err != nil {
		return err
	}
	config, err := clientcmd.BuildConfigFromFlags("", s.Kubeconfig)
	if err != nil {
		return err
	}
	config.QPS = -1
	if s.Client, err = dynamic.NewForConfig(config); err != nil {
		return err
	}
	raw, err := rest.UnversionedRESTClientFor(dynamic.ConfigFor(config))
	if err != nil {
		return err
	}
	return raw.Get().AbsPath("/readyz").Do(ctx).Error()
}

func (s *Server) writeKubeconfig(path, namespace, token string) error {
	certificates, err := os.ReadFile(s.CAFile)
	if err != nil {
		return err
	}
	return clientcmd.WriteToFile(api.Config{
		CurrentContext: Context,
		Contexts:       map[string]*api.Context{Context: {Cluster: Context, AuthInfo: Context, Namespace: namespace}},
		Clusters:       map[string]*api.Cluster{Context: {Server: s.url, CertificateAuthorityData: certificates}},
		AuthInfos:      map[string]*api.AuthInfo{Context: {Token: token}},
	}, path)
}

// writeKey writes the key that signs the tokens of service accounts.
func writeKey(path string) error {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return fmt.Errorf("generating a key: %w", err)
	}
	der, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		return fmt.Errorf("encoding a key: %w", err)
	}
	return os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: der}), 0o600)
}

func hostPort(host string, port int) string { return net.JoinHostPort(host, strconv.Itoa(port)) }
