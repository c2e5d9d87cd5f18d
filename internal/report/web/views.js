"use strict";
// The address holds the view and its controls, as in #published?conditions=cross-zone. Nothing else has state.

const main = document.querySelector("main");
const all = (selector, root = main) => [...root.querySelectorAll(selector)];
const element = (name, properties, ...children) => {
  const e = Object.assign(document.createElement(name), properties);
  e.append(...children);
  return e;
};

// Each widget prepares a view that has just been opened. It may return a function that shows the address's parameters.
const widgets = [];

const address = () => {
  const [view, query] = location.hash.slice(1).split("?");
  return {view, params: new URLSearchParams(query)};
};

const home = element("template", {innerHTML: main.innerHTML});
Object.assign(home.dataset, main.dataset);
let shows, turn = 0;

const stored = view => [home, ...all("template", document)].find(t => t.dataset.view === view);

const content = async template => {
  if (!("gzip" in template.dataset)) return template.innerHTML;
  const bytes = Uint8Array.from(atob(template.content.textContent), c => c.charCodeAt(0));
  return new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"))).text();
};

const markLinks = () => {
  for (const a of all("nav a, #list a", document)) {
    a.ariaCurrent = a.hash === "#" + (a.closest("nav") ? main.dataset.tab : main.dataset.view) ? "page" : null;
  }
};

const setControls = params => {
  for (const e of all("[name]")) {
    const given = params.getAll(e.name);
    if (e.type === "radio") {
      e.checked = all("[type=radio]").some(radio => given.includes(radio.value)) ? given.includes(e.value) : e.defaultChecked;
    } else if (e.type === "checkbox") {
      e.checked = given.length ? given.includes(e.value) : e.defaultChecked;
    } else if (e.options) {
      e.selectedIndex = Math.max(0, [...e.options].findIndex(o => given.includes(o.value)));
    } else if (e.value !== (given[0] ?? e.defaultValue)) {
      e.value = given[0] ?? e.defaultValue;
    }
  }
};

const route = async () => {
  const {view, params} = address(), mine = ++turn;
  const wanted = view === "results" ? document.querySelector("#list a")?.hash.slice(1) : view;
  const found = wanted ? stored(wanted) : home;
  if (!found && document.readyState === "loading") return addEventListener("DOMContentLoaded", route);
  const template = found ?? home, first = !shows, moved = template.dataset.view !== main.dataset.view;
  if (moved) {
    const html = await content(template);
    if (mine !== turn) return;
    main.innerHTML = html;
    Object.assign(main.dataset, template.dataset);
  }
  document.getElementById("missing")?.remove();
  if (!found) main.prepend(element("p", {id: "missing", className: "notice"}, "This page has no such view. It may be from other results than the link."));
  if (first || moved) {
    shows = widgets.map(widget => widget()).filter(Boolean);
    document.title = main.querySelector("h1").textContent + " · raftrig";
    markLinks();
  }
  setControls(params);
  shows.forEach(show => show(params));
  if (moved && !first) Object.assign(main.querySelector("h1"), {tabIndex: -1}).focus({preventScroll: true});
  if (moved || first) scrollTo(0, history.state ?? 0);
};

// setParameter adds a step for Back, unless the reader is typing.
const setParameter = (name, values, typed) => {
  const {view, params} = address();
  params.delete(name);
  values.forEach(value => params.append(name, value));
  history[typed ? "replaceState" : "pushState"](scrollY, "", `#${view || main.dataset.view}?${params}`);
  route();
};

main.addEventListener("input", ({target: e}) => {
  // An empty value tells "none" from the boxes that the page has ticked.
  const ticked = all(`[name=${e.name}]:checked`).map(box => box.value);
  setParameter(e.name, e.type === "checkbox" && ticked.length ? ticked : [e.type === "checkbox" ? "" : e.value], ["text", "search"].includes(e.type));
});
main.addEventListener("submit", e => e.preventDefault());
history.scrollRestoration = "manual";
addEventListener("scrollend", () => history.replaceState(scrollY, ""));
addEventListener("hashchange", route);

// Print what is folded.
addEventListener("beforeprint", () => all("details").forEach(d => { d.dataset.was = d.open; d.open = true; }));
addEventListener("afterprint", () => all("details").forEach(d => { d.open = d.dataset.was === "true"; }));
