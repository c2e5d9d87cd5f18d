package study

import (
	"bytes"
	"regexp"

	"raftrig/internal/option"
	"raftrig/internal/render"
	"raftrig/internal/results"
)

// measureAdviceRE matches the advice to lengthen a run. Verdicts and CSV files are the same for
// every command, so they name the client's option.
var measureAdviceRE = regexp.MustCompile(`\b(use|the|longer) MEASURE\b`)

func windowAdvice(text string) string { return measureAdviceRE.ReplaceAllString(text, "$1 WINDOW") }

// adviseWindow has a result and its error name WINDOW, if that sets the length of the command's runs.
// edge takes both options, and compare with RATES either.
func (c *Command) adviseWindow(result render.Result, err error) (render.Result, error) {
	command := c.Options.Command()
	if !option.WINDOW.Row().AppliesTo(command) || command == "edge" || c.Options.Has(option.RATES) && c.Options.Has(option.MEASURE) {
		return result, err
	}
	if err != nil && measureAdviceRE.MatchString(err.Error()) {
		err = windowError{err}
	}
	if result == nil {
		return nil, err
	}
	advised := render.Append(result)
	advised.Value = windowJSON{result}
	for i, block := range advised.Text {
		switch lines := block.(type) {
		case render.Lines:
			advised.Text[i] = render.Lines(results.Map(lines, windowAdvice))
		case render.Notes:
			advised.Text[i] = render.Notes(results.Map(lines, windowAdvice))
		case render.Styled:
			lines.Rows = results.Map(lines.Rows, func(row []string) []string { return results.Map(row, windowAdvice) })
			advised.Text[i] = lines
		}
	}
	return advised, err
}

type windowError struct{ error }

func (e windowError) Error() string { return windowAdvice(e.error.Error()) }
func (e windowError) Unwrap() error { return e.error }

type windowJSON struct{ value any }

func (j windowJSON) MarshalJSON() ([]byte, error) {
	var b bytes.Buffer
	err := render.JSON(&b, j.value)
	return []byte(windowAdvice(b.String())), err
}
