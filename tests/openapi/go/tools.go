//go:build tools

// Keeps the generator, and what its code imports, in go.mod. From v2.1.0 on it does not build with Go 1.19.
package main

import (
	_ "github.com/deepmap/oapi-codegen/v2/cmd/oapi-codegen"
	_ "github.com/oapi-codegen/runtime"
)
