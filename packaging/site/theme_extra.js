// SPDX-License-Identifier: BSD-3-Clause
// The theme styles a table, and lets it scroll on a narrow screen, only if it has this class. Nm is a manual's synopsis.
document.querySelectorAll("table:not(.Nm)").forEach((table) => table.classList.add("docutils"));
