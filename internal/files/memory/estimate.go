package memory

import (
	"bytes"
	"io"
)

// The bytes that the parts of a decoded file take, without the names of topics.
const (
	rowBytes       = 188 // an offsetmap.Row with its origin and rule
	foundBytes     = 48  // an offsetmap.Found
	partitionBytes = 276 // a migration.PartitionProof with its outcome
)

// CheckPartitions is [Check] for a list of partitions that is about to be decoded. It includes what
// a command then needs to print or plan them. A list of a size that a real job has is never refused,
// because it may be read just after the job has stopped.
func CheckPartitions(n int) error {
	const neverRefused, bytesEach = 200_000, 1 << 10
	if n <= neverRefused {
		return nil
	}
	return Check(int64(n) * bytesEach)
}

var bytesPerPartition = map[string]int{"Plan": rowBytes, "Draft": rowBytes, "Preflight": rowBytes, "Proof": partitionBytes}

// Decoded estimates the memory that a file of a kind takes once it is decoded, without its text.
// It counts the partitions in samples, because their text varies with the names, the offsets and
// the indentation. It returns 0 for a kind that has no estimate.
func Decoded(kind string, file io.ReaderAt, size int64) int64 {
	const samples, sampleBytes = 16, 32 << 10
	each := bytesPerPartition[kind]
	if each == 0 || size <= 0 {
		return 0
	}
	buffer := make([]byte, min(size, sampleBytes))
	step := max(size/samples, sampleBytes)
	var read, decoded int
	for at := int64(0); at < size; at += step {
		n, _ := file.ReadAt(buffer[:min(int64(len(buffer)), size-at)], at) // the real read reports an error
		sample := buffer[:n]
		read += n
		decoded += foundBytes * bytes.Count(sample, []byte(`"stop":`))
		decoded += each*bytes.Count(sample, []byte(`"targetTopic":`)) + nameBytes(sample, `"topic":`) + nameBytes(sample, `"targetTopic":`)
	}
	return int64(float64(size) * float64(decoded) / float64(max(read, 1)))
}

// nameBytes returns the total length of the strings that follow a key.
func nameBytes(sample []byte, key string) (total int) {
	for _, after := range bytes.Split(sample, []byte(key))[1:] {
		if parts := bytes.SplitN(after, []byte(`"`), 3); len(parts) == 3 {
			total += len(parts[1])
		}
	}
	return total
}
