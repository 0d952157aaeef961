// Package prommetrics has the Prometheus metrics that the commands watch, compare and delay serve.
// The alert rules in examples/monitoring use them.
//
//	m := prommetrics.NewComparison(time.Now)
//	http.Handle("GET /metrics", promhttp.HandlerFor(m, promhttp.HandlerOpts{}))
//	options.Progress = m.Running
//	report, err := compare.Run(ctx, options)
//	if report != nil {
//		m.Report(report)
//	}
//
// [Comparison], [Watch] and [Delay] are gatherers with their own registries, and each describes
// one run. [Set] is the gatherer for a directory of migrations.
// No metric contains anything from a record or a config. Package promobserver counts the
// steps of any number of migrations instead.
package prommetrics
