// SPDX-License-Identifier: Apache-2.0

// Type-checks the packages of the module in the current directory, for sdk.py. Unlike go vet, it
// does not compile the dependencies, and reads only their declarations.
package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"log"
	"os"
	"os/exec"
	"path/filepath"
)

type listed struct {
	ImportPath, Dir string
	GoFiles         []string
	ImportMap       map[string]string
	DepOnly         bool
}

var checked = map[string]*types.Package{"unsafe": types.Unsafe}

func (p *listed) Import(path string) (*types.Package, error) {
	if mapped, ok := p.ImportMap[path]; ok {
		path = mapped
	}
	return checked[path], nil
}

func main() {
	list := exec.Command("go", "list", "-deps", "-json", "./...")
	list.Env, list.Stderr = append(os.Environ(), "CGO_ENABLED=0"), os.Stderr
	out, err := list.Output()
	if err != nil {
		log.Fatal(err)
	}
	positions, exitCode := token.NewFileSet(), 0
	report := func(err error) {
		fmt.Println(err)
		exitCode = 1
	}
	// Each package is listed after those that it imports.
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var p listed
		if err := decoder.Decode(&p); err != nil {
			log.Fatal(err)
		}
		if p.ImportPath == "unsafe" {
			continue
		}
		var files []*ast.File
		for _, name := range p.GoFiles {
			file, err := parser.ParseFile(positions, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
			if err != nil {
				log.Fatal(err)
			}
			files = append(files, file)
		}
		config := types.Config{Importer: &p, IgnoreFuncBodies: p.DepOnly, Error: report}
		checked[p.ImportPath], _ = config.Check(p.ImportPath, positions, files, nil)
	}
	os.Exit(exitCode)
}
