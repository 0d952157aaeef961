package lab

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"time"
)

// oldestJava is the oldest release that [FindJava] accepts.
const oldestJava = 25

var javaVersion = regexp.MustCompile(`version "(?:1\.)?(\d+)`)

// FindJava returns the launcher of JAVA_HOME, or else of PATH, if it is new enough. It runs Kafka 4 and Java's own tools.
func FindJava() (string, error) {
	var java string
	if home := os.Getenv("JAVA_HOME"); home != "" {
		java = filepath.Join(home, "bin", "java")
		if _, err := os.Stat(java); err != nil {
			return "", fmt.Errorf("java: JAVA_HOME holds no bin/java: %w", err)
		}
	} else {
		var err error
		if java, err = exec.LookPath("java"); err != nil {
			return "", fmt.Errorf("java: not found in PATH (Java %d or newer is needed)", oldestJava)
		}
	}
	major, err := majorOfJava(java)
	if err != nil {
		return "", err
	}
	if major < oldestJava {
		return "", fmt.Errorf("java: %s is version %d, and Java %d or newer is needed", java, major, oldestJava)
	}
	return java, nil
}

// FindJava17 returns the launcher of JAVA17_HOME, or else that of a Java 17 in /usr/lib/jvm. Flink, Hadoop and
// older releases of Kafka do not support the current Java.
func FindJava17() (string, error) {
	home := os.Getenv("JAVA17_HOME")
	if home == "" {
		installed, _ := filepath.Glob("/usr/lib/jvm/*-17-*/bin/java")
		if len(installed) == 0 {
			return "", errors.New("java: Flink, Hadoop and Kafka before 4.0 need Java 17: install it, and set JAVA17_HOME to its directory")
		}
		home = filepath.Dir(filepath.Dir(installed[0]))
	}
	java := filepath.Join(home, "bin", "java")
	major, err := majorOfJava(java)
	if err == nil && major != 17 {
		err = fmt.Errorf("java: %s is version %d", java, major)
	}
	if err != nil {
		return "", fmt.Errorf("%w: set JAVA17_HOME to the directory of Java 17", err)
	}
	return java, nil
}

func majorOfJava(java string) (int, error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, java, "-version")
	// A test may have set options for its servers, which another release of Java refuses.
	cmd.Env = append(os.Environ(), "_JAVA_OPTIONS=")
	out, err := cmd.CombinedOutput()
	if err != nil {
		return 0, fmt.Errorf("java: %s -version: %w: %s", java, err, bytes.TrimSpace(out))
	}
	m := javaVersion.FindSubmatch(out)
	if m == nil {
		line, _, _ := bytes.Cut(out, []byte("\n"))
		return 0, fmt.Errorf("java: %s -version names no version: %q", java, line)
	}
	return strconv.Atoi(string(m[1]))
}

// jvmFlags are those of every JVM. They trade peak speed for a start that takes half as long, and do not verify the
// bytecode of released jars at each start.
func jvmFlags() []string {
	return []string{
		"-Xmx512m", "-Xms128m", "-XX:MetaspaceSize=128m", "-XX:+UseSerialGC",
		"-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote", "-XX:TieredStopAtLevel=1",
	}
}

// missingForJVM returns the reasons why the JVM stage cannot run here, one for each tool.
func missingForJVM(version string) []string {
	var missing []string
	if _, err := FindJava(); err != nil {
		missing = append(missing, err.Error())
	}
	if _, cached, err := jarsOf(version, stageJars); err != nil {
		missing = append(missing, err.Error())
	} else if !cached {
		for _, tool := range []string{"mvn", "bash"} {
			if _, err := exec.LookPath(tool); err != nil {
				missing = append(missing, fmt.Sprintf("%s: not found in PATH (it fetches the jars of Kafka %s, which are not cached yet)", tool, version))
			}
		}
	}
	return missing
}

// tempDirFlag puts a JVM's temporary files in a directory that the test removes, because a killed
// JVM does not clean up.
func tempDirFlag(dir string) string { return "-Djava.io.tmpdir=" + dir }
