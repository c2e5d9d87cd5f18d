package test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/catalog"
)

// designSection returns the text below a heading of docs/design.md.
func designSection(t *testing.T, heading string) string {
	page, err := os.ReadFile("docs/design.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, found := strings.Cut(string(page), "\n## "+heading+"\n")
	if !found {
		t.Fatalf("docs/design.md has no section %q", heading)
	}
	section, _, _ = strings.Cut(section, "\n## ")
	return section
}

// quotedInTable returns the words in backticks in a section's table, in order.
func quotedInTable(section string) (words []string) {
	for _, row := range regexp.MustCompile(`(?m)^\|.*`).FindAllString(section, -1) {
		for _, m := range regexp.MustCompile("`([^`]+)`").FindAllStringSubmatch(row, -1) {
			words = append(words, m[1])
		}
	}
	return words
}

// entryPoints are the only packages that rank above their folder.
var entryPoints = []string{"loadgen/cli", "loadgen/clustertest"}

// anyProduct stands for each product's folder in the import order.
const anyProduct = "PRODUCT"

// folderOf returns the top-level folder, the folder of internal/ or the entry point that has a package.
func folderOf(pkg string) string {
	top, rest, _ := strings.Cut(pkg, "/")
	switch {
	case slices.Contains(entryPoints, pkg):
		return pkg
	case top == "internal":
		second, _, _ := strings.Cut(rest, "/")
		return top + "/" + second
	}
	return top
}

func isProduct(folder string) bool { return folder == "example" || catalog.Find(folder).Class != "" }

// importOrder lists the folders, lowest first.
type importOrder []string

// rank is negative for a folder that is not listed.
func (o importOrder) rank(folder string) int {
	if isProduct(folder) {
		folder = anyProduct
	}
	return slices.Index(o, folder)
}

func (o importOrder) allows(importer, imported string) bool {
	from, to := folderOf(importer), folderOf(imported)
	return from == to || o.rank(to) >= 0 && o.rank(to) < o.rank(from)
}

func TestImportOrder(t *testing.T) {
	readsRepository(t)
	order := importOrder(quotedInTable(designSection(t, "Import order")))
	for _, pair := range [][2]string{
		{"record", "loadgen"}, {"loadgen/sock", "loadgen/cli"}, {"loadgen", "internal/run"}, {"sweep/ladder", "internal/analysis/zone"},
		{"internal/host/wire", "internal/fault"}, {"etcd", "nats"}, {"etcd/client", "rig"}, {"rig", "internal/study"}, {"cmd/raftrig", "internal/unlisted"},
	} {
		if order.allows(pair[0], pair[1]) {
			t.Errorf("the order lets %s import %s", pair[0], pair[1])
		}
	}
	for _, folder := range order {
		if _, err := os.Stat(folder); folder != anyProduct && (err != nil || folderOf(folder) != folder) {
			t.Errorf("the order lists %s, which is no whole folder", folder)
		}
	}
	imports := 0
	for _, file := range sourceFiles(t) {
		for _, spec := range parseImports(t, file).Imports {
			imported, own := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`)+"/", "raftrig/")
			if !own {
				continue
			}
			imports++
			from, to := path.Dir(file), path.Clean(imported)
			if !order.allows(from, to) {
				t.Errorf("%s imports %s: see Import order in docs/design.md", file, to)
			}
			// The verdict must not depend on a guess at the cause.
			if from == "loadgen" && strings.HasPrefix(imported, "internal/analysis/diagnosis/") {
				t.Errorf("%s imports the diagnosis", file)
			}
		}
	}
	if imports == 0 {
		t.Error("found no imports")
	}
}

// features are the packages that the report page must not depend on. They hand it tables and charts as data.
var features = []string{
	"internal/study", "internal/analysis/predict", "internal/analysis/ratesearch", "internal/analysis/sizing", "internal/analysis/tuning",
}

// The rule covers the packages below internal/report, and whatever they import in turn.
func TestReportImportsNoFeature(t *testing.T) {
	readsRepository(t)
	imports := map[string][]string{}
	for _, file := range sourceFiles(t) {
		for _, spec := range parseImports(t, file).Imports {
			if imported, own := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), "raftrig/"); own {
				imports[path.Dir(file)] = append(imports[path.Dir(file)], imported)
			}
		}
	}
	within := func(dir, folder string) bool { return strings.HasPrefix(dir+"/", folder+"/") }
	visited := map[string]bool{}
	var visit func(chain ...string)
	visit = func(chain ...string) {
		dir := chain[len(chain)-1]
		if slices.ContainsFunc(features, func(feature string) bool { return within(dir, feature) }) {
			t.Errorf("%s: hand the page a saved table or chart instead, or extend report.Features", strings.Join(chain, " imports "))
		} else if !visited[dir] {
			visited[dir] = true
			for _, imported := range imports[dir] {
				visit(append(slices.Clone(chain), imported)...)
			}
		}
	}
	for dir := range imports {
		if within(dir, "internal/report") {
			visit(dir)
		}
	}
	if !visited["internal/results/table"] {
		t.Error("the walk from internal/report did not reach internal/results/table")
	}
}

// inSignatures are public because the listed packages take or return their types.
var inSignatures = []string{"gateway/gatewaypb", "gateway/kv", "record/requests", "loadgen/clienttest", "loadgen/conformance"}

// Another module can import only the packages that the manual lists, and the products.
func TestPublicPackages(t *testing.T) {
	readsRepository(t)
	allowed := slices.Concat(quotedInTable(designSection(t, "Packages for users")), inSignatures, []string{"."})
	public := map[string]bool{}
	for _, file := range sourceFiles(t) {
		dir := path.Dir(file)
		if !slices.Contains(strings.Split(dir, "/"), "internal") && folderOf(dir) != "test" && parseImports(t, file).Name.Name != "main" {
			public[dir] = true
		}
	}
	for dir := range public {
		if !slices.Contains(allowed, dir) && !isProduct(folderOf(dir)) {
			t.Errorf("%s can be imported: move it into an internal folder, or list it in docs/design.md", dir)
		}
	}
	for _, dir := range allowed {
		if !public[dir] {
			t.Errorf("%s is listed, but cannot be imported", dir)
		}
	}
}

func parseImports(t *testing.T, file string) *ast.File {
	source, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ImportsOnly)
	if err != nil {
		t.Fatal(err)
	}
	return source
}

// sourceFiles returns the repository's Go files, without the tests.
func sourceFiles(t *testing.T) (files []string) {
	err := filepath.WalkDir(".", func(file string, entry fs.DirEntry, err error) error {
		if slices.Contains([]string{".git", "bin", "run", "results", "dist"}, file) || entry != nil && slices.Contains([]string{"testdata", "target"}, entry.Name()) {
			if entry != nil && entry.IsDir() {
				return filepath.SkipDir
			}
		}
		if err == nil && strings.HasSuffix(file, ".go") && !strings.HasSuffix(file, "_test.go") {
			files = append(files, file)
		}
		return err
	})
	if err != nil || len(files) == 0 {
		t.Fatalf("%d files: %v", len(files), err)
	}
	return files
}
