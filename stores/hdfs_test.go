package stores_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/krb5test"
	"github.com/flinkmm2/flinkmm2/internal/testing/storetest"
	"github.com/flinkmm2/flinkmm2/stores"
)

// withEnv gives a store only these variables.
func withEnv(env map[string]string) stores.Option {
	return stores.WithEnv(func(name string) string { return env[name] })
}

// dirWith writes files, given as names and contents.
func dirWith(t testing.TB, pairs ...string) string {
	t.Helper()
	dir := t.TempDir()
	for i := 0; i < len(pairs); i += 2 {
		if err := os.WriteFile(filepath.Join(dir, pairs[i]), []byte(pairs[i+1]), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// site is a Hadoop configuration file with properties, given as NAME=VALUE.
func site(properties ...string) string {
	var b strings.Builder
	for _, p := range properties {
		name, value, _ := strings.Cut(p, "=")
		fmt.Fprintf(&b, "<property>\n<name>%s</name>\n<value>%s</value>\n</property>\n", name, value)
	}
	return "<configuration>\n" + b.String() + "</configuration>\n"
}

// wantError checks that an error has all parts, no secret, and is not taken for a missing file.
func wantError(t testing.TB, err error, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if err == nil || !strings.Contains(err.Error(), part) || strings.Contains(err.Error(), "sesame") || errors.Is(err, fs.ErrNotExist) {
			t.Errorf("got %v, want an error that says %q", err, part)
		}
	}
}

func TestNameNodesComeFromTheHadoopConfiguration(t *testing.T) {
	one, two, other := harness.ClosedAddress(t), harness.ClosedAddress(t), harness.ClosedAddress(t)
	ha := site("dfs.ha.namenodes.prod=nn1, nn2", "dfs.namenode.rpc-address.prod.nn1=\n  "+one+"\n", "dfs.namenode.rpc-address.prod.nn2=${env.SECOND}", "dfs.namenode.rpc-address.other="+other)
	core := site("name=prod", "fs.defaultFS=hdfs://${name}/")
	for name, files := range map[string][]string{
		"plain":       {"core-site.xml", core, "hdfs-site.xml", ha},
		"BOM, CRLF":   {"core-site.xml", "\uFEFF" + strings.ReplaceAll(core, "\n", "\r\n"), "hdfs-site.xml", ha},
		"GBK comment": {"core-site.xml", "<?xml version=\"1.0\" encoding=\"GBK\"?><?xml-stylesheet href=\"c.xsl\"?><!-- \xc9\xfa\xb2\xfa -->" + core, "hdfs-site.xml", ha},
		"included": {"core-site.xml", core, "ha.xml", ha, "hdfs-site.xml", `<configuration xmlns:xi="http://www.w3.org/2001/XInclude">
			<xi:include href="ha.xml"/><xi:include href="absent.xml"><xi:fallback/></xi:include></configuration>`},
	} {
		t.Run(name, func(t *testing.T) {
			env := withEnv(map[string]string{"HADOOP_CONF_DIR": dirWith(t, files...), "SECOND": two})
			for _, at := range []string{"hdfs://prod/flink/sp", "hdfs:/flink/sp", "hdfs:///flink/sp"} {
				_, err := stores.ReadSavepoint(t.Context(), at, nil, env)
				wantError(t, err, "hdfs://prod/flink/sp", "NameNode "+one+": ", "NameNode "+two+": ")
				if strings.Contains(fmt.Sprint(err), other) {
					t.Errorf("the NameNode of another nameservice was asked: %v", err)
				}
			}
			_, err := stores.ReadSavepoint(t.Context(), "hdfs://other/flink/sp", nil, env)
			wantError(t, err, "NameNode "+other+": ")
		})
	}
}

func TestProblemsOfTheHadoopConfigurationAreNamed(t *testing.T) {
	at := "fs.defaultFS=hdfs://" + harness.ClosedAddress(t)
	const kerberos = "hadoop.security.authentication=kerberos"
	secure := site(at, kerberos, "dfs.namenode.kerberos.principal=nn/_HOST@A.TEST")
	for want, tc := range map[string]struct {
		core string
		env  map[string]string
	}{
		"fs.defaultFS is not set":                           {core: site()},
		"fs.defaultFS is not an hdfs:// URI":                {core: site("fs.defaultFS=s3a://key:sesame@bucket")},
		"core-site.xml: line 4: the XML is not well-formed": {core: site("fs.oss.accessKeySecret=a&sesame")},
		"in a cycle": {core: `<configuration><include href="core-site.xml"/></configuration>`},
		"lists nn1, but dfs.namenode.rpc-address.prod.nn1 is not": {core: site("fs.defaultFS=hdfs://prod", "dfs.ha.namenodes.prod=nn1")},
		"dfs.namenode.kerberos.principal is not set":              {core: site(at, kerberos)},
		"run `kinit -c FILE:/nowhere/cache`":                      {secure, map[string]string{"KRB5CCNAME": "FILE:/nowhere/cache"}},
		"of type KEYRING, but only FILE is supported":             {secure, map[string]string{"KRB5CCNAME": "KEYRING:persistent:0"}},
		"KRB5KEYTAB needs KRB5PRINCIPAL":                          {secure, map[string]string{"KRB5KEYTAB": "a.keytab"}},
		"KRB5KEYTAB is not the path of a file":                    {secure, map[string]string{"KRB5KEYTAB": "BQIsesame", "KRB5PRINCIPAL": "me@A.TEST"}},
	} {
		dir := dirWith(t, "core-site.xml", tc.core, "krb5.conf", "[libdefaults]\ndns_lookup_kdc = false\n")
		env := map[string]string{"HADOOP_CONF_DIR": dir, "KRB5_CONFIG": filepath.Join(dir, "krb5.conf")}
		maps.Copy(env, tc.env)
		_, err := stores.ReadSavepoint(t.Context(), "hdfs:/flink/sp", nil, withEnv(env), stores.WithDNS(nil))
		wantError(t, err, want)
	}
	_, err := stores.ReadSavepoint(t.Context(), "hdfs:///flink/sp", nil, stores.WithEnv(noEnv))
	wantError(t, err, "hdfs:///flink/sp", "set HADOOP_CONF_DIR", "hdfs dfs -get")
}

func TestNameNodesComeFromFlinksConfiguration(t *testing.T) {
	at := harness.ClosedAddress(t)
	read := func(text string) error {
		_, err := stores.ReadSavepoint(t.Context(), "hdfs:/flink/sp", nil, withEnv(map[string]string{"FLINK_CONF_DIR": dirWith(t, "config.yaml", text)}))
		return err
	}
	wantError(t, read("flink.hadoop.fs.defaultFS: hdfs://prod\nflink.hadoop.dfs.namenode.rpc-address.prod: "+at), "NameNode "+at+": ")
	wantError(t, read("a: [sesame"), "fs.defaultFS is not set", "Flink's configuration was ignored", "config.yaml is not valid YAML")
}

func TestAFailedLoginNamesTheCanonicalHostAndTheWrittenOne(t *testing.T) {
	dir := dirWith(t, "core-site.xml", site("hadoop.security.authentication=kerberos", "dfs.namenode.kerberos.principal=nn/_HOST@A.TEST"),
		"krb5.conf", "[libdefaults]\nudp_preference_limit = 1\n[realms]\nA.TEST = {\nkdc = "+harness.ClosedAddress(t)+"\n}\n",
		"cache", string(krb5test.Cache(t, time.Now().Add(time.Hour))))
	env := withEnv(map[string]string{"HADOOP_CONF_DIR": dir, "KRB5_CONFIG": filepath.Join(dir, "krb5.conf"), "KRB5CCNAME": filepath.Join(dir, "cache")})
	_, err := stores.ReadSavepoint(t.Context(), "hdfs://"+harness.ClosedAddress(t)+"/sp", nil, env, stores.WithDNS(map[string]string{"127.0.0.1": "nn1.a.test."}))
	wantError(t, err, "kerberos: nn/nn1.a.test@A.TEST", "; with the principal nn/127.0.0.1: ", "no KDC of the realm A.TEST responds")
}

// A job that writes to hdfs:///path names its state files without an authority.
func TestStateFilesInTheDefaultHDFSNeedNoPathMap(t *testing.T) {
	const fixture, top = "flink-1.20-checkpoint-s3-entropy", "same-len" // as s3://my-bucket, so the metadata stays valid
	h, nameNode := newHDFS(t)
	(&storetest.Stage{Put: func(t testing.TB, key string, content []byte) {
		h.put(t, key, bytes.ReplaceAll(content, []byte("s3://my-bucket"), []byte("hdfs:/"+top)))
	}}).Upload(t, fixtures+fixture+"/state", top+"/flink/"+fixture)
	env := withEnv(map[string]string{"HADOOP_CONF_DIR": dirWith(t, "core-site.xml", site("fs.defaultFS=hdfs://prod"))})
	at := "hdfs:/" + top + "/flink/" + fixture + "/checkpoints/3c8a4a5485be4302371a62c817c1dc2d/chk-1"
	snap, err := stores.ReadSavepoint(t.Context(), at, nil, env, stores.WithWebHDFS(nameNode))
	if err != nil || len(snap.Files) < 2 {
		t.Errorf("got %v, %v", snap, err)
	}
}

func TestTheWebPortOfANameNodeIsNamed(t *testing.T) {
	web := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(web.Close)
	_, err := stores.ReadSavepoint(t.Context(), "hdfs://"+web.Listener.Addr().String()+"/sp", nil, stores.WithEnv(noEnv))
	wantError(t, err, "this is an HTTP port", "webhdfs://")
}

func TestTheContextEndsTheWaitForASilentNameNode(t *testing.T) {
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			var first [4]byte
			if _, _ = io.ReadFull(conn, first[:]); string(first[:]) == "hrpc" {
				cancel()
				_, _ = io.Copy(io.Discard, conn)
			}
			_ = conn.Close()
		}
	}()
	if _, err := stores.ReadSavepoint(ctx, "hdfs://"+l.Addr().String()+"/sp", nil, stores.WithEnv(noEnv)); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}
