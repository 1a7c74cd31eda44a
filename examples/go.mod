// Keeps these files out of `go test ./...` when Corral is cloned inside another module.
module corral.example/examples

go 1.19
