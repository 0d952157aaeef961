//go:build e2e

package stores_test

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/internal/testing/storetest"
	"github.com/flinkmm2/flinkmm2/stores"
)

func TestSavepointsInARealHDFS(t *testing.T) {
	const local, name, service = fixtures + "flink-1.20-all-files-p2/savepoint", "/flink/savepoint-1", "nn/localhost"
	want, err := flinkstate.ReadDir(local)
	if err != nil {
		t.Fatal(err)
	}
	files := t.TempDir()
	if err := os.CopyFS(filepath.Join(files, "savepoint-1"), os.DirFS(local)); err != nil {
		t.Fatal(err)
	}
	kdc := lab.StartKDC(t, service, "nn/other.test", "flink")
	cluster := lab.StartHDFS(t, files)
	conf := func(ports []string, more ...string) string {
		return dirWith(t, "core-site.xml", site(append(more, "fs.defaultFS=hdfs://prod")...), "hdfs-site.xml", site(
			"dfs.ha.namenodes.prod=nn1,nn2", "dfs.namenode.rpc-address.prod.nn1=localhost:"+ports[0], "dfs.namenode.rpc-address.prod.nn2=localhost:"+ports[1]))
	}
	read := func(at string, env stores.Option) error {
		_, err := stores.ReadSavepoint(t.Context(), at, nil, env, stores.WithDNS(nil))
		return err
	}

	t.Run("without security", func(t *testing.T) {
		ports := cluster.Simple(t)
		env := withEnv(map[string]string{"HADOOP_CONF_DIR": conf(ports), "HADOOP_USER_NAME": "guest"})
		for _, at := range []string{"hdfs://prod" + name, "hdfs:" + name + "/", "hdfs://" + name + "/_metadata", "hdfs://localhost:" + ports[1] + name} {
			storetest.ReadsAs(t, want, at, env)
		}
		if err := read("hdfs:/flink/absent", env); !errors.Is(err, flinkstate.ErrNoMetadata) {
			t.Error(err)
		}
		wantError(t, read("hdfs://localhost:"+ports[0]+name, env), "on standby", "name the nameservice")
		wantError(t, read("hdfs:/encrypted", env), "encryption zone", "hdfs dfs -get")
		wantError(t, read("hdfs:/striped", env), "erasure-coded", "webhdfs://")
		err := read("hdfs:/private", env)
		if wantError(t, err, "HDFS user guest", "HADOOP_USER_NAME"); !errors.Is(err, fs.ErrPermission) {
			t.Errorf("%v is not a denied permission", err)
		}

		err = stores.WriteSavepoint(t.Context(), "hdfs:"+name+"-rollback", "plan", nil, env)
		if wantError(t, err, "HDFS user guest"); !errors.Is(err, fs.ErrPermission) {
			t.Errorf("%v is not a denied write", err)
		}
		owner := withEnv(map[string]string{"HADOOP_CONF_DIR": conf(ports)})
		wantError(t, stores.WriteSavepoint(t.Context(), "hdfs:/encrypted/new/rollback", "plan", nil, owner), "encryption zone", "webhdfs://")
		wantError(t, stores.WriteSavepoint(t.Context(), "hdfs:/striped/new/rollback", "plan", nil, owner), "erasure-coded", "webhdfs://")
		storetest.WritesAs(t, local, "hdfs://prod/striped/replicated/rollback", owner)
		storetest.WritesAs(t, local, "hdfs://prod"+name+"-rollback", owner)
		storetest.ReadsAs(t, want, "hdfs://prod"+name+"-rollback", env) // as Flink's user

		store, err := stores.Open(t.Context(), "hdfs:"+name, env)
		if err != nil {
			t.Fatal(err)
		}
		defer store.Close()
		if _, err := store.Stat(store.Dir()); err != nil {
			t.Fatal(err)
		}
		cluster.Failover(t) // under an open store
		whole, err := os.ReadFile(local + "/_metadata")
		if err != nil {
			t.Fatal(err)
		}
		f, err := store.Open(store.Dir() + "/_metadata")
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		part := make([]byte, 1500) // of three blocks
		if _, err := f.(io.ReaderAt).ReadAt(part, 1000); err != nil || !bytes.Equal(part, whole[1000:2500]) {
			t.Errorf("a range differs: %v", err)
		}
		if all, err := store.ReadDir(store.Dir()); err != nil || len(all) != 9 {
			t.Errorf("the directory has %v: %v", all, err)
		}
	})

	t.Run("with Kerberos", func(t *testing.T) {
		protection := []string{"hadoop.rpc.protection=privacy", "dfs.data.transfer.protection=privacy", "dfs.encrypt.data.transfer.cipher.suites=AES/CTR/NoPadding"}
		ports := cluster.Kerberos(t, kdc, service, protection...)
		login := func(principal string, env map[string]string) stores.Option {
			maps.Copy(env, map[string]string{"KRB5_CONFIG": kdc.Config, "HADOOP_CONF_DIR": conf(ports,
				append(protection, "hadoop.security.authentication=kerberos", "dfs.namenode.kerberos.principal="+principal+"/_HOST@"+lab.Realm)...)})
			return withEnv(env)
		}
		cache := map[string]string{"KRB5CCNAME": "FILE:" + kdc.Caches["flink"]}
		storetest.ReadsAs(t, want, "hdfs://prod"+name, login("nn", cache), stores.WithDNS(nil))
		storetest.ReadsAs(t, want, "hdfs:"+name, login("nn", map[string]string{"KRB5KEYTAB": kdc.Keytabs["flink"], "KRB5PRINCIPAL": "flink"}), stores.WithDNS(nil))
		storetest.WritesAs(t, local, "hdfs://prod/tmp/savepoint-1-rollback", login("nn", cache), stores.WithDNS(nil))
		canonical := func(name string) stores.Option {
			return stores.WithDNS(map[string]string{"localhost": "127.0.0.1", "127.0.0.1": name})
		}
		storetest.ReadsAs(t, want, "hdfs://127.0.0.1:"+ports[1]+name, login("nn", cache), canonical("localhost."))
		// The written host still works if the KDC, or only the NameNode, refuses the canonical name.
		storetest.ReadsAs(t, want, "hdfs:"+name, login("nn", cache), canonical("unknown.test."))
		storetest.ReadsAs(t, want, "hdfs:"+name, login("nn", cache), canonical("other.test."))
		wantError(t, read("hdfs:"+name, login("other", cache)), "the KDC does not know other/localhost", "dfs.namenode.kerberos.principal")
		wantError(t, read("hdfs://localhost:"+ports[1]+name, stores.WithEnv(noEnv)), "Kerberos", "HADOOP_CONF_DIR")

		protection = []string{"dfs.data.transfer.protection=integrity"}
		ports = cluster.Kerberos(t, kdc, service, protection...)
		storetest.ReadsAs(t, want, "hdfs:"+name, login("nn", cache))

		protection = []string{"dfs.data.transfer.protection=privacy"} // without AES
		ports = cluster.Kerberos(t, kdc, service, protection...)
		storetest.ReadsAs(t, want, "hdfs:"+name, login("nn", cache))
	})
}
