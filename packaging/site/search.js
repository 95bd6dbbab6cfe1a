// SPDX-License-Identifier: BSD-3-Clause
// Replaces the search of MkDocs, which reads the punctuation in options, settings and messages as operators. This one
// lists the sections that contain all the words, in upper or lower case.
"use strict";

// Splits a query into words. A dot separates them too, because the manuals list quorum.device.timeout as timeout,
// under quorum.device. A plural loses its s, so that it also finds the singular.
function splitWords(query) {
    const words = query.match(/[^\s".]+/g) ?? [];
    return words.map((word) => word.replace(/([a-z]{4})s$/, "$1"));
}

// Rates how well an entry of the index matches. The whole phrase counts most, then the title, then repetition.
function rate(entry, query) {
    let score = entry.content.includes(query) ? 100 : 0;
    for (const word of splitWords(query)) {
        if (entry.title.toLowerCase().includes(word)) {
            score += 3;
        }
        score += Math.log(entry.content.split(word).length);
    }
    return score;
}

// Returns the matching entries, best first. The specifications describe upstream, so they come last.
function findEntries(entries, query) {
    const words = splitWords(query);
    if (words.length === 0) {
        return [];
    }
    const matches = entries.filter((entry) => words.every((word) => entry.content.includes(word)));
    const hasMatchingSection = (page) => matches.some((entry) => entry.location.startsWith(`${page.location}#`));
    const isSpecification = (entry) => entry.location.startsWith("docs/spec/");
    return matches
        .filter((entry) => !hasMatchingSection(entry))
        .map((entry) => ({ ...entry, score: rate(entry, query) }))
        .sort((a, b) => isSpecification(a) - isSpecification(b) || b.score - a.score);
}

// Returns a link to the entry, with the text around the first word.
function renderEntry(entry, query) {
    const start = Math.max(0, entry.text.toLowerCase().indexOf(splitWords(query)[0]) - 60);
    const article = document.createElement("article");
    article.innerHTML = "<h3><a></a></h3><p></p>";
    const link = article.querySelector("a");
    link.href = entry.location;
    link.textContent = entry.title === entry.pageTitle ? entry.title : `${entry.pageTitle}: ${entry.title}`;
    article.querySelector("p").textContent = `...${entry.text.slice(start, start + 200)}...`;
    return article;
}

// Loads the index of MkDocs, which has an entry for each page and for each section.
async function loadEntries() {
    const { docs } = await (await fetch("search/search_index.json")).json();
    const titles = new Map(docs.map((entry) => [entry.location, entry.title]));
    return docs.map((entry) => ({
        ...entry,
        pageTitle: titles.get(entry.location.split("#")[0]),
        content: `${entry.title} ${entry.text}`.toLowerCase(),
    }));
}

async function startSearch(input, results) {
    input.value = new URLSearchParams(location.search).get("q") ?? "";
    const entries = await loadEntries();
    const show = () => {
        const query = input.value.trim().toLowerCase();
        results.replaceChildren(...findEntries(entries, query).map((entry) => renderEntry(entry, query)));
        if (!results.hasChildNodes()) {
            results.textContent = "No results found";
        }
    };
    input.addEventListener("input", show);
    show();
}

const searchResults = document.getElementById("mkdocs-search-results");
if (searchResults) {
    startSearch(document.getElementById("mkdocs-search-query"), searchResults);
}
