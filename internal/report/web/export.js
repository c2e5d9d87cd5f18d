
// cellText puts the small print in parentheses.
const cellText = cell => {
  const plain = nodes => nodes.map(node => node.textContent).join("").replace(/\s+/g, " ").trim();
  const parts = [...cell.childNodes], small = parts.filter(node => node.localName === "small");
  const more = small.map(node => plain([node])).filter(Boolean).join("; ");
  return plain(parts.filter(node => !small.includes(node))) + (more && ` (${more})`);
};

const tableRows = rows => {
  const width = Math.max(...rows.map(row => row.cells.length));
  return rows.filter(row => !row.hidden).map(row => Array.from({length: width}, (_, i) => row.cells[i] ? cellText(row.cells[i]) : ""));
};

// As in package render/cell, no text may become a spreadsheet's formula or Markdown's markup.
const inert = text => /^'*[=+\-@]/.test(text) && !/^'*(-|[+-]\d+(\.\d+)?(e[+-]?\d+)?%?)$/.test(text) ? "'" + text : text;
const csv = rows => rows.map(row => row.map(inert).map(text => /[",]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text).join(",") + "\r\n").join("");
const markdown = rows => {
  const line = row => `| ${row.map(text => text.replace(/[\\|`[\]*~$_<&]/g, "\\$&")).join(" | ")} |\n`;
  return line(rows[0]) + "|" + "---|".repeat(rows[0].length) + "\n" + rows.slice(1).map(line).join("");
};

// svgText is the wide chart in its light colors, without the page's tips and hidden curves.
const svgText = figure => {
  const svg = figure.querySelector("svg.chart").cloneNode(true);
  all(".hit, [display=none]", svg).forEach(e => e.remove());
  return new XMLSerializer().serializeToString(svg);
};

// A PNG has two pixels for each of the chart's, so that it is sharp in a document.
const png = async svg => {
  const image = element("img", {src: "data:image/svg+xml," + encodeURIComponent(svg)});
  await image.decode();
  const canvas = new OffscreenCanvas(2 * image.width, 2 * image.height);
  canvas.getContext("2d").drawImage(image, 0, 0, canvas.width, canvas.height);
  return canvas.convertToBlob();
};

const tool = (label, title, onclick) => element("button", {type: "button", title, ariaLabel: title, onclick}, label);

const downloads = (what, name, formats) => element("div", {className: "tools"}, ...formats.map(([label, extension, make]) =>
  tool(label, `Download the ${what} as ${label}`, async () => {
    const href = URL.createObjectURL(new Blob([await make()]));
    element("a", {href, download: `${main.dataset.view}-${name}.${extension}`}).click();
    setTimeout(() => URL.revokeObjectURL(href), 60e3);
  })));

widgets.push(() => {
  all("figure").forEach((figure, i) => figure.append(downloads("chart", `chart-${i + 1}`, [
    ["SVG", "svg", () => svgText(figure)], ["PNG", "png", () => png(svgText(figure))]])));
  all("table").forEach((table, i) => table.after(downloads("table", `table-${i + 1}`, [
    ["CSV", "csv", () => "\ufeff" + csv(tableRows([...table.rows]))], // without the mark, Excel misreads µs
    ["Markdown", "md", () => markdown(tableRows([...table.rows]))]])));
});

// Rows that are copied as text keep their columns, also where they are cards.
addEventListener("copy", e => {
  const selection = getSelection(), table = all("table").find(t => t.contains(selection.anchorNode) && t.contains(selection.focusNode));
  const rows = [...table?.rows ?? []].filter(row => selection.containsNode(row, true));
  if (rows.length < 2) return;
  const texts = tableRows(rows);
  e.clipboardData.setData("text/plain", texts.map(row => row.map(inert).join("\t") + "\n").join(""));
  e.clipboardData.setData("text/html", element("table", {}, ...texts.map(row => element("tr", {}, ...row.map(text => element("td", {}, inert(text)))))).outerHTML);
  e.preventDefault();
});
