
// search hides the rows that lack one of the words.
const search = (rows, text) => {
  const words = text.toLowerCase().split(/\s+/);
  for (const row of rows) row.hidden = !words.every(word => row.textContent.toLowerCase().includes(word));
};

// The list of results stays beside the view. Where it stands above it, it is folded until the reader needs it.
{
  const list = document.getElementById("list"), narrow = matchMedia("(max-width:1100px)");
  if (list) {
    const fold = () => { list.open = !narrow.matches; };
    list.addEventListener("input", e => search(all("li", list), e.target.value));
    list.querySelector("ol").addEventListener("click", fold);
    narrow.addEventListener("change", fold);
    fold();
    document.getElementById("skip").addEventListener("click", () => Object.assign(main, {tabIndex: -1}).focus());
  }
}

// Where its columns have no room, a table's rows become cards, in which each value has its column's name.
const fitTables = () => {
  const columnWidth = innerWidth > 800 ? 70 : 110, room = main.clientWidth;
  for (const table of all("table")) table.classList.toggle("cards", table.rows[0].cells.length > Math.max(3, room / columnWidth));
};
addEventListener("resize", fitTables);
widgets.push(fitTables);
widgets.push(() => all("table").forEach(table => {
  const heads = [...table.rows[0].cells].map(cellText), rows = all("tbody tr:not(.class)", table);
  heads.forEach((head, i) => {
    const cells = rows.map(row => row.cells[i]).filter(Boolean);
    const words = cells.some(cell => cell.firstChild?.textContent.length > 32);
    for (const cell of cells) cell.dataset.head = head;
    if (words) for (const cell of [table.rows[0].cells[i], ...cells]) cell.classList.add("words");
  });
  for (const row of rows) if (row.cells.length < heads.length) row.lastElementChild.colSpan = 1 + heads.length - row.cells.length;
}));

// Sorting, within each body of a table: sort=TABLE.COLUMN.ORDER. Rows without a value come last in either order.
widgets.push(() => {
  const tables = all("table").map((table, i) => {
    for (const button of all("thead button", table)) {
      const th = button.parentElement;
      button.addEventListener("click", () => {
        const descending = th.ariaSort ? th.ariaSort === "ascending" : "descending" in th.dataset;
        setParameter("sort", [[i, th.cellIndex, descending ? "descending" : "ascending"].join(".")]);
      });
    }
    return {table, bodies: table.querySelector("thead button") ? [...table.tBodies].map(body => [body, all("tr:not(.class)", body)]) : []};
  });
  let shown = null;
  return params => {
    if (shown === params.get("sort")) return;
    shown = params.get("sort");
    const [sorted, column, order] = (shown ?? "").split(".");
    const compare = (r, s) => {
      const [a, b] = [r, s].map(row => row.cells[column]?.dataset.sort);
      return a && b ? (order === "ascending" ? 1 : -1) * (isNaN(a - b) ? a.localeCompare(b) : a - b) : !a - !b;
    };
    tables.forEach(({table, bodies}, i) => {
      for (const th of table.rows[0].cells) th.ariaSort = sorted === String(i) && column === String(th.cellIndex) ? order : null;
      for (const [body, rows] of bodies) body.append(...sorted === String(i) ? rows.toSorted(compare) : rows);
    });
  };
});

// A comparison: a radio button selects the conditions, and a list the settings under them.
widgets.push(() => () => all(".panel").forEach((panel, i) => {
  panel.hidden = !all("[name=conditions]")[i].checked;
  all(".board", panel).forEach((board, j) => { board.hidden = j !== (panel.querySelector("select")?.selectedIndex ?? 0); });
}));

// All runs: the search, and the overlay of the distributions that are ticked.
widgets.push(() => main.querySelector("#runs") && (params => {
  const rows = all("#runs tbody tr"), ticked = all("[name=overlay]:checked").map(box => "r" + box.value);
  search(rows, params.get("search") ?? "");
  main.querySelector("#no-match").hidden = rows.some(row => !row.hidden);
  for (const curve of all(".pick")) curve.setAttribute("display", ticked.some(name => curve.classList.contains(name)) ? "inline" : "none");
  for (const figure of all("#overlay")) figure.hidden = !ticked.length;
}));
