// SPDX-License-Identifier: BSD-3-Clause
// The theme styles a table, and lets it scroll on a narrow screen, only if it has this class. Nm is a manual's synopsis.
document.querySelectorAll("table:not(.Nm)").forEach((table) => table.classList.add("docutils"));

// A release's front page is at the root of the apt repository, whose address only the browser knows.
if (location.protocol.startsWith("http")) {
    const address = new URL(".", location).href.replace(/\/$/, "");
    for (const code of document.querySelectorAll("pre code")) {
        if (code.textContent.startsWith("URL=ADDRESS_OF_THIS_SITE")) {
            code.textContent = code.textContent.replace("ADDRESS_OF_THIS_SITE", address);
        }
    }
}
