package containers

import (
	"archive/tar"
	"compress/gzip"
	"embed"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
)

//go:embed release/bin
var scripts embed.FS

// releaseName is what Apache calls the file of a release.
func releaseName(version string) string { return fmt.Sprintf("kafka_2.13-%s.tgz", version) }

// writeRelease writes a Kafka release archive with bin/ and libs/. The jars are those of the release. The
// scripts are substitutes that read the same variables.
func writeRelease(w io.Writer, version, jars string) (err error) {
	zipped, err := gzip.NewWriterLevel(w, gzip.BestSpeed) // jars are compressed already
	if err != nil {
		return err
	}
	out := tar.NewWriter(zipped)
	defer func() { err = errors.Join(err, out.Close(), zipped.Close()) }()
	base := fmt.Sprintf("kafka_2.13-%s", version)

	bin, err := fs.Sub(scripts, "release")
	if err != nil {
		return err
	}
	files, err := fs.Glob(bin, "bin/*.sh")
	if err != nil {
		return err
	}
	for _, name := range files {
		text, err := fs.ReadFile(bin, name)
		if err != nil {
			return err
		}
		if err := out.WriteHeader(&tar.Header{Name: path.Join(base, name), Mode: 0o755, Size: int64(len(text))}); err != nil {
			return err
		}
		if _, err := out.Write(text); err != nil {
			return err
		}
	}
	libs, err := filepath.Glob(filepath.Join(jars, "*.jar"))
	if err != nil {
		return err
	}
	if len(libs) == 0 {
		return fmt.Errorf("no jars in %s", jars)
	}
	for _, jar := range libs {
		if err := addFile(out, path.Join(base, "libs", filepath.Base(jar)), jar); err != nil {
			return err
		}
	}
	return nil
}

func addFile(out *tar.Writer, name, file string) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close() //nolint:errcheck // it was only read
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if err := out.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: info.Size()}); err != nil {
		return err
	}
	_, err = io.Copy(out, f)
	return err
}
