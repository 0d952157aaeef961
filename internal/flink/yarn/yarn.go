// Package yarn reaches the JobManager of a YARN application through its tracking URL.
//
// The ResourceManager's proxy passes only GET requests, and a JobManager gets another address
// whenever it restarts. It may even get the port of another application's former JobManager. So reads
// go through the proxy, and the address for any other request is looked up just before each attempt.
package yarn

import (
	"errors"
	"fmt"
	"strings"
)

var (
	// ErrEnded means that the application has ended, and so has its JobManager.
	ErrEnded = errors.New("the application has ended")
	// ErrStarting means that the application has no JobManager at the moment, but will get one.
	ErrStarting = errors.New("the application's JobManager is starting")
	// ErrUnavailable means that the ResourceManagers are down or on standby. The application may still run.
	ErrUnavailable = errors.New("no active ResourceManager answers")
	// ErrWithheld means that a request was not sent, because YARN's ACLs hide where the JobManager is.
	ErrWithheld = errors.New("YARN withholds the JobManager's address (amRPCAddress)")
)

// ApplicationsPath lists the running applications of a ResourceManager, as a [List].
const ApplicationsPath = "/ws/v1/cluster/apps?states=ACCEPTED,RUNNING"

// An Application is what a ResourceManager says about one.
type Application struct {
	ID          string `json:"id"`
	Type        string `json:"applicationType"`
	State       string `json:"state"`
	FinalStatus string `json:"finalStatus"`
	// JobManager is the host and the port of Flink's REST API.
	JobManager string `json:"amRPCAddress"`
	// TrackingURL names the proxy, which has an address of its own with yarn.web-proxy.address.
	TrackingURL string `json:"trackingUrl"`
}

// A List is the answer to [ApplicationsPath].
type List struct {
	Apps struct {
		App []Application `json:"app"`
	} `json:"apps"`
}

// OfFlink returns the ids of Flink's applications. Platforms set a type of their own, such as "StreamPark Flink".
func (l List) OfFlink() (ids []string) {
	for _, app := range l.Apps.App {
		if strings.Contains(strings.ToLower(app.Type), "flink") && applicationID.MatchString(app.ID) {
			ids = append(ids, app.ID)
		}
	}
	return ids
}

// withoutJobManager returns why the application has no JobManager, or nil.
func (a Application) withoutJobManager() error {
	// A JobManager reports the final status before it exits, and the state follows later.
	hasResult := a.FinalStatus != "" && a.FinalStatus != "UNDEFINED"
	switch {
	case hasResult, a.State == "FINISHED", a.State == "FAILED", a.State == "KILLED":
		return fmt.Errorf("YARN reports %s: %w", a.ID, ErrEnded)
	case a.State != "RUNNING":
		return fmt.Errorf("YARN reports %s: %w", a.ID, ErrStarting)
	}
	return nil
}
