// Keeps these files out of `go test ./...` when Corral is cloned inside another module.
module corral.example/tests

go 1.19
