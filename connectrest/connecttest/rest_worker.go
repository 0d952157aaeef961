package connecttest

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
)

type pluginInfo struct {
	Class   string `json:"class"`
	Type    string `json:"type"`
	Version string `json:"version"`
}

// isMirrorSource reports whether a connector.class or plugin name is the full name,
// simple name or alias of MirrorSourceConnector, the only supported connector.
func isMirrorSource(class string) bool {
	return slices.Contains([]string{mirrorSourceConnector, "MirrorSourceConnector", "MirrorSource"}, class)
}

func (w *Worker) pluginDesc() string {
	return fmt.Sprintf("PluginDesc{klass=class %[1]s, name='%[1]s', version='%[2]s', encodedVersion=%[2]s, type=source, typeName='source', location='classpath'}",
		mirrorSourceConnector, w.opts.shownVersion)
}

func (w *Worker) listPlugins(r *request) (answer, *restError) {
	plugins := []pluginInfo{{mirrorSourceConnector, "source", w.opts.shownVersion}}
	if r.query.Has("connectorsOnly") && !r.flag("connectorsOnly") {
		for _, class := range []string{byteArrayConverter, jsonConverter} {
			plugins = append(plugins, pluginInfo{class, "converter", w.opts.shownVersion})
		}
		for _, class := range []string{byteArrayConverter, jsonConverter, simpleHeaderConverter} {
			kind := "header_converter"
			if class != simpleHeaderConverter && !w.opts.version.listsHeaderConverters() {
				kind = "converter"
			}
			plugins = append(plugins, pluginInfo{class, kind, w.opts.shownVersion})
		}
	}
	return jsonAnswer(http.StatusOK, plugins), nil
}

// configKeyInfo is Connect's description of a config key. Its version decides which field has the order.
type configKeyInfo struct {
	Name          string   `json:"name"`
	Type          string   `json:"type"`
	Required      bool     `json:"required"`
	Default       *string  `json:"default_value"`
	Importance    string   `json:"importance"`
	Documentation string   `json:"documentation"`
	Group         *string  `json:"group"`
	Width         string   `json:"width"`
	DisplayName   string   `json:"display_name"`
	Dependents    []string `json:"dependents"`
	Order         *int     `json:"order,omitempty"`
	OrderInGroup  *int     `json:"order_in_group,omitempty"`
}

func (w *Worker) definition(name string, k configKey) *configKeyInfo {
	d := &configKeyInfo{
		Name: name, Type: k.kind, Required: k.required, Default: k.fallback,
		Importance: k.importance, Width: k.width, DisplayName: k.displayName, Dependents: []string{},
	}
	if k.group != "-" {
		d.Group = &k.group
	}
	if w.opts.version.hasOrderInGroup() {
		d.OrderInGroup = &k.order
	} else {
		d.Order = &k.order
	}
	return d
}

func (w *Worker) getPluginConfig(r *request) (answer, *restError) {
	if !isMirrorSource(r.name()) {
		return answer{}, notFound("Unknown plugin %s.", r.name())
	}
	var definitions []*configKeyInfo
	for _, k := range w.opts.keys {
		definitions = append(definitions, w.definition(k.name, k))
	}
	return jsonAnswer(http.StatusOK, definitions), nil
}

// validatePlugin lists only the defined keys. Unknown keys, and keys that have a
// meaning only through a prefix, are silently omitted.
func (w *Worker) validatePlugin(r *request) (answer, *restError) {
	v, err := w.opts.version.readJSON(r.body)
	if err != nil {
		return answer{}, err
	}
	cfg, err := stringMap(v)
	if err != nil {
		return answer{}, err
	}
	if cfg == nil {
		return answer{}, internalError(`Cannot invoke "java.util.Map.get(Object)" because "connectorConfig" is null`)
	}
	trim := func(s string) string { return strings.TrimSuffix(s, "Connector") }
	class, ok := cfg.get("connector.class")
	switch {
	case ok && !strings.HasSuffix(trim(class), trim(r.name())):
		return answer{}, badRequest("Included connector type %s does not match request type %s", class, r.name())
	case !ok, !isMirrorSource(class):
		// The validation exception reaches the resource wrapped in another exception.
		return answer{}, internalError("org.apache.kafka.connect.runtime.rest.errors.BadRequestException: %s", w.checkConfig(cfg).message)
	}
	return jsonAnswer(http.StatusOK, w.validation(class, w.opts.validateConfig(cfg))), nil
}

// configInfos is the result of a validation.
type configInfos struct {
	Name       string       `json:"name"`
	ErrorCount int          `json:"error_count"`
	Groups     []string     `json:"groups"`
	Configs    []configInfo `json:"configs"`
}

type configInfo struct {
	Definition *configKeyInfo  `json:"definition"`
	Value      configValueInfo `json:"value"`
}

type configValueInfo struct {
	Name        string   `json:"name"`
	Value       *string  `json:"value"`
	Recommended []string `json:"recommended_values"`
	Errors      []string `json:"errors"`
	Visible     bool     `json:"visible"`
}

func (w *Worker) validation(class string, reports []keyReport) configInfos {
	out := configInfos{Name: class, Configs: []configInfo{}}
	for _, rep := range reports {
		out.ErrorCount += len(rep.errors)
		entry := configInfo{Value: configValueInfo{
			Name: rep.name, Value: rep.value, Recommended: []string{}, Errors: append([]string{}, rep.errors...), Visible: true,
		}}
		if rep.key.name != "" {
			entry.Definition = w.definition(rep.name, rep.key)
			if rep.key.group != "-" && !slices.Contains(out.Groups, rep.key.group) {
				out.Groups = append(out.Groups, rep.key.group)
			}
		}
		if rep.key.kind == "PASSWORD" && rep.value != nil {
			entry.Value.Value = new("[hidden]")
		}
		out.Configs = append(out.Configs, entry)
	}
	return out
}

const rootLogger = "root"

// classLoggers represent the loggers of the classes that a worker has loaded.
var classLoggers = []string{
	"org.apache.kafka.connect.mirror.MirrorSourceConnector",
	"org.apache.kafka.connect.runtime.distributed.DistributedHerder",
}

var levelNames = []string{"OFF", "FATAL", "ERROR", "WARN", "INFO", "DEBUG", "TRACE"}

// logLevels are the levels that /admin/loggers shows and sets on one worker. They
// are remembered and do nothing.
type logLevels struct {
	mu  sync.Mutex
	set map[string]loggerLevel
}

// loggerLevel is LoggerLevel. The time is null until the REST API set the level.
type loggerLevel struct {
	Level        string `json:"level"`
	LastModified *int64 `json:"last_modified"`
}

func newLogLevels() *logLevels {
	return &logLevels{set: map[string]loggerLevel{rootLogger: {Level: "INFO"}}}
}

// all returns the loggers that have a level of their own; with classes, those
// that inherit one too.
func (l *logLevels) all(classes bool) map[string]loggerLevel {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := maps.Clone(l.set)
	if classes {
		for _, c := range classLoggers {
			if _, ok := all[c]; !ok {
				all[c] = loggerLevel{Level: all[rootLogger].Level}
			}
		}
	}
	return all
}

// change sets the level of every logger whose name starts with namespace, whether or
// not a dot follows. It returns the names of the changed loggers. Before 4.0, the
// result also includes loggers that already had the level.
func (l *logLevels) change(v version, namespace, level string) []string {
	affected := []string{namespace}
	for name := range l.all(true) {
		if name != namespace && (namespace == rootLogger || strings.HasPrefix(name, namespace)) {
			affected = append(affected, name)
		}
	}
	slices.Sort(affected)
	l.mu.Lock()
	defer l.mu.Unlock()
	if v.hasLog4j2() {
		affected = slices.DeleteFunc(affected, func(name string) bool { return l.set[name].Level == level })
	}
	now := time.Now().UnixMilli()
	for _, name := range affected {
		if l.set[name].Level != level {
			l.set[name] = loggerLevel{level, &now}
		}
	}
	return affected
}

// levelsOf returns the log levels of the worker that received r.
func (w *Worker) levelsOf(r *request) *logLevels {
	if r.follower != nil {
		return r.follower.levels
	}
	return w.levels
}

// shownLevel is a level as the version shows it.
func (w *Worker) shownLevel(l loggerLevel) any {
	if w.opts.version.hasClusterLoggers() {
		return l
	}
	return map[string]string{"level": l.Level}
}

func (w *Worker) listLoggers(r *request) (answer, *restError) {
	shown := make(map[string]any)
	for name, l := range w.levelsOf(r).all(w.opts.version.hasLog4j2()) {
		shown[name] = w.shownLevel(l)
	}
	return jsonAnswer(http.StatusOK, shown), nil
}

func (w *Worker) getLogger(r *request) (answer, *restError) {
	name := loggerName(r)
	l, ok := w.levelsOf(r).all(true)[name]
	if !ok {
		return answer{}, notFound("Logger %s not found.", name)
	}
	return jsonAnswer(http.StatusOK, w.shownLevel(l)), nil
}

// loggerName returns the logger name in the path. The root logger's name is not case sensitive.
func loggerName(r *request) string {
	if strings.EqualFold(r.segments[2], rootLogger) {
		return rootLogger
	}
	return r.segments[2]
}

// setLogger treats every scope except "cluster" as the worker scope. Before 3.7, it
// treats "cluster" that way too (KIP-976).
func (w *Worker) setLogger(r *request) (answer, *restError) {
	read, err := w.opts.version.readJSON(r.body)
	if err != nil {
		return answer{}, err
	}
	m, err := stringMap(read)
	if err != nil {
		return answer{}, err
	}
	if m == nil {
		return answer{}, internalError(`Cannot invoke "java.util.Map.get(Object)" because "levelMap" is null`)
	}
	level, ok := m.get("level")
	if !ok {
		return answer{}, badRequest("Desired 'level' parameter was not specified in request.")
	}
	if !slices.Contains(levelNames, strings.ToUpper(level)) {
		return answer{}, notFound("invalid log level '%s'.", level)
	}
	level = strings.ToUpper(level)
	version, name := w.opts.version, loggerName(r)
	if !version.hasClusterLoggers() || !strings.EqualFold(r.query.Get("scope"), "cluster") {
		return jsonAnswer(http.StatusOK, w.levelsOf(r).change(version, name, level)), nil
	}
	w.levels.change(version, name, level)
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, f := range w.followers {
		f.levels.change(version, name, level)
	}
	return emptyAnswer(http.StatusNoContent), nil
}
