package flinktest

import "sync"

// A mutex can be held during a request to Kafka. Unlike [sync.Mutex], it lets the clock of package synctest advance while others wait.
type mutex struct {
	once sync.Once
	held chan struct{}
}

func (m *mutex) Lock() {
	m.once.Do(func() { m.held = make(chan struct{}, 1) })
	m.held <- struct{}{}
}

func (m *mutex) Unlock() { <-m.held }
