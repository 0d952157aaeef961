// Package docker tests the images of the directory docker: mm2, a MirrorMaker 2 worker, and runbook, the program.
package docker
